// MoveTracker: the children that this node has asked for and that are not here yet, at most
// max_concurrent_moves of them. The others wait for their turn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class MoveTracker {
 public:
  struct Move {
    NodeId from{};
    Time until{};
    Time ask_again{};  ///< unless the source has begun by then
    Time since{};
  };

  MoveTracker(Context& context, Links& links) : ctx_(context), links_(links) {}

  /// Asks `from` for it, again and again until it has `begun` to hand it over. False: there are too many
  /// moves.
  bool ask(Child& child, NodeId from, bool begun);
  /// It came. False: nobody here had asked for it.
  bool arrive(const Uid& uid);
  /// It is not wanted any more. False: it was not before.
  bool forget(const Uid& uid) { return moves_.erase(uid) > 0; }
  bool contains(const Uid& uid) const { return moves_.contains(uid); }
  std::size_t size() const { return moves_.size(); }
  const std::map<Uid, Move>& all() const { return moves_; }

  /// The next one that waits for its turn, or did so; none: no uid.
  Uid next();
  /// Counted, not looked for: tools ask while thousands wait.
  void hold_up(Child& child, bool held_up);
  std::size_t held_up() const { return held_up_; }
  MoveTotals totals() const;

  void on_session_end(NodeId peer);
  /// Ends moves that take too long, or whose source `is_up` no more.
  template <class IsUp>
  void expire(IsUp is_up) {
    std::erase_if(
        moves_, [&](const auto& move) { return ctx_.now >= move.second.until || !is_up(move.second.from); });
  }
  void flush();

 private:
  bool go_on() const { return !moves_.empty() || held_up_ > 0; }

  Context& ctx_;
  Links& links_;
  std::map<Uid, Move> moves_{};
  std::map<NodeId, std::vector<UidEpoch>> asking_{};
  std::deque<Uid> throttled_{};
  std::size_t held_up_ = 0;  ///< of the throttled ones and those that were
  std::uint64_t moved_ = 0;  ///< since first_move_
  Time first_move_{};
  Time last_move_{};
};

}  // namespace processhub::protocol
