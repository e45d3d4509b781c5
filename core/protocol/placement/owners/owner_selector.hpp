// OwnerSelector: which nodes may run a child, best first. The distribution ranks the members of the view;
// worker types, roles and zones narrow that down. Which members may own children at all says
// Membership::eligible_view.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/containers.hpp"
#include "core/base/hash.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/owners/balancer.hpp"
#include "core/protocol/placement/owners/zone_spread.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/wire/type_offers.hpp"
#include "processhub/strategy_catalog.hpp"

namespace processhub::protocol {

/// What the distribution may look at.
ChildKey key_of(const Child& child);
/// Of one that nobody has edited or placed.
ChildKey key_of(std::string_view id, std::uint64_t id_hash, const ChildSpec& kind);

class OwnerSelector {
 public:
  OwnerSelector(Context& context, const Membership& membership, Balancer& balancer, StrategySet& strategies);

  void set_view(HubView view);
  /// Another distribution, or redundancy.
  void on_strategies_changed();
  const HubView& view() const { return view_; }
  bool has_eligible() const { return !view_.members.empty(); }
  std::size_t replicas() const { return replicas_; }  ///< how many owners a child has …
  /// … and such a one.
  std::size_t replicas(const ChildSpec& kind) const {
    if (!kind.durable || replicas_ == 1) return replicas_;
    const bool has_table = offers_.somebody_lists(trait_offer(hash64(kind.type), TypeTrait::has_table));
    return has_table || !strategies_.redundancy->one_active() ? 1 : replicas_;
  }

  /// Under the current view. `anew`: those that it has may be wrong even if they are still members.
  void find(const Child& child, bool anew, std::vector<NodeId>& out) const;
  void find(const ChildKey& key, const ChildSpec& kind, std::vector<NodeId>& out) const;
  /// Asks who knows best where so many new children go; the answer, if it comes, is a LoadBoard.
  bool ask_for_places(std::uint64_t number, std::size_t count) { return balancer_.ask(number, count); }
  /// For a child that is about to be; with LoadRules they count as given. Valid until the next call.
  std::span<const NodeId> find_new(const ChildSpec& spec);
  /// A distribution that keeps data of its own hears of every child. True: the owners of others change by
  /// that.
  bool note(const Child& child, ChildEvent event);
  /// The owners of all children have been found under this view.
  void on_all_found();

  /// Whether such a child can be started, as the distribution sees it.
  Result<void> check(const ChildSpec& spec) const;
  /// The member of this name, if it may run such a child; else why not.
  Result<NodeId> target(std::string_view name, const Child& child) const;
  /// The node leaves such children to others, because it has no working host.
  bool has_withdrawn(NodeId node, const ChildSpec& kind) const;
  /// What the nodes lack that would be needed to run it.
  std::string nobody_has(const ChildSpec& spec) const;
  /// Who may run it in which order, and who may not and why.
  void explain(const Child& child, ChildReport& out) const;

 private:
  template <class Ask>
  void ask(std::string_view child, Ask ask) const;
  void note_newcomers(const HubView& view);
  bool renew(const Child& child, std::vector<NodeId>& out) const;
  void find_able(const ChildKey& key, const ChildSpec& kind, std::vector<NodeId>& out) const;
  bool spreads(const ChildSpec& kind) const { return replicas(kind) > 1 && zones_.matters(); }
  bool has_role(NodeId node, const std::string& role) const;
  bool is_able(NodeId node, const ChildSpec& kind) const;
  bool is_foreign(const ChildSpec& kind) const;
  bool has_store(NodeId node) const;
  std::string unable(NodeId node, const ChildSpec& kind) const;
  void explain_zones(const ChildSpec& kind, const std::vector<NodeId>& able,
                     std::vector<CandidateInfo>& candidates) const;

  Context& ctx_;
  const Membership& membership_;
  Balancer& balancer_;
  StrategySet& strategies_;
  HubView view_{};
  TypeOffers offers_{};
  ZoneSpread zones_{};
  bool alike_ = true;  ///< all members offer the same types
  std::size_t replicas_ = 1;
  std::vector<NodeId> found_new_{};
  // Since the last time that all owners were known:
  HashSet<NodeId> in_view_{};
  std::vector<NodeId> newcomers_{};
  bool only_members_changed_ = false;  ///< nobody but newcomers can come before an owner that is still there
};

}  // namespace processhub::protocol
