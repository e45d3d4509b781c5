// MoveDeferrals: the children of this node that another node asks for, and whose workers may defer that with
// may_move(). Each request for such a child becomes a question to its worker, until the time is up. Loop
// thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"

namespace processhub::protocol {

class MoveDeferrals {
 public:
  explicit MoveDeferrals(Context& context) : ctx_(context) {}

  /// `to` asks for the child. False: its worker has to consent first.
  bool lets_go(LocalChild& child, NodeId to);
  /// Returns the node whose request can be granted now; none if the worker defers, or nobody asks.
  NodeId on_answer(const LocalChild& child, bool consents);
  /// A node that exits cannot wait longer than half of its drain_timeout: the moves need the rest.
  void set_exiting(bool exiting);
  bool contains(const Uid& uid) const { return !asked_.empty() && asked_.contains(uid); }
  /// It has left, or belongs here again.
  void forget(const Uid& uid) { asked_.erase(uid); }
  /// For operators; empty if the child does not defer.
  std::string describe(const Uid& uid) const;

 private:
  struct Asked {
    NodeId to{};
    Time since{};
    bool consents = false;  ///< until the next request uses it
    bool defers = false;    ///< it has said no at least once, and the time is not up
  };
  Time limit_of(const Asked& asked) const;

  Context& ctx_;
  std::map<Uid, Asked> asked_{};
  Time exit_limit_ = kNever;
};

}  // namespace processhub::protocol
