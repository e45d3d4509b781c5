// Membership: who this node believes up (the view), how it came to believe it, and whether all members of the
// view agree. Every node judges for itself: silence or a refused connection makes a suspect, probes (direct
// and through others) decide.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/links/seeds.hpp"
#include "core/protocol/membership/absences.hpp"
#include "core/protocol/membership/agreed_view.hpp"
#include "core/protocol/membership/join_requests.hpp"
#include "core/protocol/membership/member_table.hpp"
#include "core/protocol/membership/offer_table.hpp"
#include "core/protocol/membership/seed_search.hpp"
#include "core/protocol/membership/suspicions.hpp"
#include "core/protocol/node_map.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/strategy/view.hpp"

namespace processhub::protocol {

struct Concern;

class Membership final : private SuspicionEvents {
 public:
  Membership(Context& context, Links& links, MembershipEvents& events);

  void start();
  /// As SeedSearch::await_former_members(), before start().
  void await_former_members() { search_.await_former_members(); }
  /// Hashes of the ids of this node's static children, before start().
  void declare(std::vector<std::uint64_t> ids) { self_.declares = std::move(ids); }
  LinkEvents::Admission on_hello(const Hello& hello);
  void on_own_endpoint(const std::string& endpoint);
  void on_seed_down(const std::string& seed, bool barred) {
    search_.on_seed_down(seed, barred, joined());
    check_joined();
  }
  void on_session_up(NodeId node);
  void on_session_end(NodeId node);
  /// Over the session, directly.
  void on_heard(NodeId node) { suspicions_.on_heard(node); }
  /// Its publications arrive: it lives, but the way to it may be blocked.
  void on_published(NodeId node) { suspicions_.on_published(node); }
  void on_heard_through(NodeId node) { suspicions_.on_heard_through(node); }
  void on_link_lost(NodeId node, bool refused) { suspicions_.on_link_lost(node, refused); }
  void on_stranger_gone(NodeId node);
  void on_refused(const Refusal& refusal, const std::string& seed);
  void on_seed_answered(const std::string& seed, NodeId node);
  /// The address is a seed from now on. Answered when both clusters agree who they are; if that fails, it is
  /// none.
  void join(const event::JoinCluster& join) { joins_.join(join, self_); }
  void on(NodeId from, const Heartbeat& heartbeat);
  void on(NodeId from, const MemberNews& news);
  void on(NodeId from, const Members& members);
  void on(NodeId from, const Leaving& leaving);
  void on(NodeId from, const Probe& probe) { suspicions_.on(from, probe); }
  void on(NodeId from, const ProbeReply& reply);
  void on(NodeId from, Declares& declares);
  void tick();
  Time next_deadline() const;

  /// After a stall nothing heard so far counts; silence is measured from now.
  void forgive_silence() { suspicions_.forgive(); }
  void set_status(MemberStatus status);
  /// Other cluster-wide ones count here now: the view is agreed when all members have them.
  void set_options(std::uint64_t digest) {
    options_ = digest;
    refresh_digest();
  }
  /// Owners of durable children may differ by that.
  void set_store_reach(StoreReach reach);
  /// Whether this node has a working host for the type with this hash. Owners may differ by that.
  void set_host_ready(std::uint64_t type, bool is_ready);
  MemberStatus status() const { return self_.status; }
  bool joined() const { return self_.status != MemberStatus::joining; }
  MemberRecord self_record() const { return self_; }
  void say_leave(std::uint64_t table_version);
  bool has_said_leave() const { return has_said_leave_; }
  /// Every node that is up is told. Should it come back all the same, it joins like any other. `invalid`: no
  /// node of this name is down.
  Result<void> forget(std::string_view name);
  /// JOINING ends when every seed has told what it knows, or is silent for join_timeout.
  void check_joined();

  const NodeMap<Member>& members() const { return members_.all(); }
  /// In the view (self included).
  bool is_up(NodeId node) const { return members_.is_up(node); }
  static bool is_up(const Member& member) { return protocol::is_up(member); }
  /// Left, or a newer life of its name was met.
  bool has_left(NodeId node) const { return members_.has_left(node); }
  /// By itself, and no later life is known.
  bool said_leave(NodeId node) const { return members_.said_leave(node); }
  /// Of another node, by its last record: it may have left by now.
  bool is_leaving(NodeId node) const {
    const auto* member = members_.find(node);
    return member != nullptr && member->record.status == MemberStatus::leaving;
  }
  /// Whether an absent node may return.
  const Absences& absences() const { return absences_; }
  /// Something that is stored refers to this node, so an operator can forget it although it is no member.
  void expect(NodeId node, bool has_left = false) {
    has_left ? absences_.on_left(node) : absences_.expect(node);
  }
  /// The incarnation of this name that is up, other than this node; null: there is none.
  const Member* up_life_of(NodeId node) const { return members_.up_life_of(node); }
  /// Drops earlier lives of names that nothing refers to any more; which they were.
  std::vector<NodeId> forget_superseded(const std::function<bool(NodeId)>& needed) {
    if (absences_.purge()) events_.on_suspicion();  // only what is shown changes
    return members_.forget_superseded(needed);
  }
  /// The view without self, ordered.
  std::vector<NodeId> up_peers() const { return members_.up_peers(); }
  /// A member of the view has this address, perhaps in the place of one that is gone.
  bool publishes(const std::string& pub) const { return members_.publishes(pub); }
  /// Those whose subscriptions may not have taken effect yet.
  std::vector<NodeId> fresh_peers() const { return members_.fresh_peers(); }
  std::size_t up_count() const { return view_.size(); }
  /// It has joined alone, and none of its seeds has ever led to another node.
  bool is_lost() const { return joined() && search_.is_lost(); }
  /// Some node may be running out of this node's sight. O(members).
  bool misses_a_member() const {
    return is_lost() ||
           std::ranges::any_of(infos(), [](const NodeInfo& node) { return node.state == NodeState::down; });
  }
  void list(std::vector<Concern>& out) const { search_.list(out, joined()); }
  /// Somebody is joining, or the last other member went so recently that it may be on its way back: a rolling
  /// restart that does not wait between two nodes.
  bool newcomer_expected() const;
  std::uint64_t view_digest() const { return view_.digest(); }
  /// Moves with every heartbeat and every change of the view.
  std::uint64_t changes() const { return changes_; }
  /// All members of the view announced this very view.
  bool agreed() const { return view_.agreed(); }
  HubView eligible_view() const;
  const OfferTable& offers() const { return offers_; }
  std::optional<NodeId> find_hash(std::uint64_t node_hash) const { return members_.find_hash(node_hash); }
  std::vector<NodeInfo> infos() const;

 private:
  // -- SuspicionEvents
  void on_gone(Member& member, bool left, const std::string& why) override;
  void on_told(NodeId node, const Heartbeat& heartbeat) override { on(node, heartbeat); }

  struct Challenge {
    NodeId newcomer{};
    std::uint64_t probe =
        0;                  ///< sent because of the newcomer: only its answer proves that the old life lives
    bool answered = false;  ///< the old life has proved itself since
  };
  LinkEvents::Admission challenge(const Member& old, const Hello& hello);
  Refusal refusal(NodeId to, std::string why) const;
  Refusal outlived_by(NodeId newer, NodeId to) const;
  void end_other_lives(NodeId node);
  void supersede_at_addresses();
  void report_given_up();
  void make_up(Member& member);
  void tell_members(NodeId peer);
  void refresh_digest();
  void learn(const MemberRecord& record);
  void discover();

  Context& ctx_;
  Links& links_;
  MembershipEvents& events_;
  MemberRecord self_{};
  bool has_said_leave_ = false;
  MemberTable members_;
  Absences absences_{ctx_, members_};
  OfferTable offers_{self_, members_};
  AgreedView view_{};
  std::uint32_t agreed_size_ = 1;  ///< of the last view that was agreed
  Suspicions suspicions_;
  Seeds seeds_{};  ///< configured, without our own address
  SeedSearch search_;
  JoinRequests joins_;
  std::map<NodeId, Challenge> challengers_{};  ///< old life -> newcomer that waits for the verdict on it
  std::uint64_t options_ = 0;                  ///< as in AgreedView::refresh
  std::uint64_t changes_ = 0;
  Time heartbeat_due_{};
  std::set<std::string> refusals_{};  ///< told already
};

/// This node leaves before it has joined, so it may know nothing of the cluster.
inline bool has_cut_join_short(const Membership& membership) {
  return membership.status() == MemberStatus::leaving && membership.self_record().joined == 0;
}

}  // namespace processhub::protocol
