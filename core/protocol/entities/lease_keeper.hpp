// LeaseKeeper: this node's lease in the store, under which it holds durable entities. It also ends the leases
// of nodes that are down, once for each time that they go down: a network partition must not make two sides
// displace each other for ever. It vouches for the members that are up and still own entities, so that
// their leases outlast an outage of the store. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/membership/membership.hpp"

namespace processhub::protocol {

class LeaseKeeper {
 public:
  LeaseKeeper(Context& context, const Membership& membership) : ctx_(context), membership_(membership) {}

  /// 0: it has none.
  std::uint64_t lease() const { return lease_; }
  /// From now on it takes one, and renews it.
  void start();
  /// It ends its own, and takes another.
  void drop();
  void on_member_up(NodeId node) { ended_.erase(node); }
  void on_member_gone() { end_leases_of_lost_nodes(); }
  /// True: it has another lease than before.
  bool on(const store::KeepLease& asked, const store::KeepLease::Answer& answer);
  void tick();
  Time next_deadline() const { return due_; }

 private:
  bool is_lost(NodeId node) const;
  void end_leases_of_lost_nodes();

  Context& ctx_;
  const Membership& membership_;
  bool started_ = false;
  std::uint64_t lease_ = 0;
  Time due_ = kNever;  ///< kNever also while it waits for an answer
  bool hurries_ = false;
  std::vector<store::Lease> known_{};
  std::set<std::uint64_t> to_end_{};
  std::map<NodeId, Time>
      ended_{};  ///< whose lease it has ended, and when the store last listed one of theirs
};

}  // namespace processhub::protocol
