// SeedSearch: which seeds have led to another node. They are tried again and again; and while this node
// joins, it waits for what they know.
#pragma once

#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/links/seeds.hpp"
#include "core/protocol/membership/agreed_view.hpp"
#include "core/protocol/membership/member_table.hpp"

namespace processhub::protocol {

struct Concern;

class SeedSearch {
 public:
  SeedSearch(Context& context, Links& links, Seeds& seeds, const MemberTable& members, const AgreedView& view,
             MembershipEvents& events)
      : ctx_(context), links_(links), seeds_(seeds), members_(members), view_(view), events_(events) {}

  void start();
  /// This node has children from its `registry_file`. Others may know that they were stopped, and a node that
  /// is itself the seed meets them only when they next try it.
  void await_former_members() { awaits_former_members_ = !ctx_.identity.router_endpoint.empty(); }
  /// Another node has been up.
  void on_met() { met_ = true; }
  /// False: it is a numeric address, which a join by hand takes for this node's own.
  bool on_own_endpoint(const std::string& endpoint);
  void on_seed_down(const std::string& endpoint, bool barred, bool joined);

  /// True once in each discover_interval.
  bool take_turn();
  void try_seeds();
  /// Somebody has not told what it knows, or a seed may still lead to somebody.
  bool awaits_anybody();
  void warn_if_alone();

  /// None of its seeds has ever led to another node.
  bool is_lost() const { return !met_ && !seeds_.others().empty(); }
  void list(std::vector<Concern>& out, bool joined) const;
  Time next_deadline(bool joined) const;

 private:
  NodeId behind(const Seed& seed) const;
  bool met_a_cluster() const;
  bool awaits_seeds();

  Context& ctx_;
  Links& links_;
  Seeds& seeds_;
  const MemberTable& members_;
  const AgreedView& view_;
  MembershipEvents& events_;
  bool met_ = false;
  bool awaits_former_members_ = false;
  Duration own_again_{};  ///< until a seed that led to this node is retried
  Time due_{};
  Time started_{};
  NodeId awaited_{};  ///< while joining: the member whose snapshot was missing at the last look
  bool warned_alone_ = false;
};

}  // namespace processhub::protocol
