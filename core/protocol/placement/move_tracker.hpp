// MoveTracker: the children that this node has asked for and that are not here yet, at most
// max_concurrent_moves of them. The others wait for their turn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

/// The children that others asked for before this node knew the new view. Whoever sees a view a
/// moment earlier asks a moment too early, in as many messages as it takes.
class EarlyRequests {
 public:
  bool empty() const { return asked_.empty(); }
  /// What is asked for again is kept once.
  void keep(NodeId from, const UidEpoch& item) { asked_[from][item.uid] = item; }
  void forget(NodeId from) { asked_.erase(from); }

  /// At most so many children, all for one node. Not while empty().
  std::pair<NodeId, MoveRequest> take(std::size_t most) {
    const auto from = asked_.begin()->first;
    auto& items = asked_.begin()->second;
    MoveRequest request;
    for (; !items.empty() && request.items.size() < most; items.erase(items.begin()))
      request.items.push_back(items.begin()->second);
    if (items.empty()) forget(from);
    return {from, std::move(request)};
  }

 private:
  std::map<NodeId, std::map<Uid, UidEpoch>> asked_{};
};

/// What hooks report of children that change their node, collected so that many are reported together.
class MoveNews {
 public:
  /// Told at once, before the act.
  static void before(Context& ctx, NodeId from, NodeId to, std::vector<std::string> ids) {
    if (!ids.empty()) ctx.hook(hook::PreChildrenRedistribution{from, to, std::move(ids)});
  }

  /// This node lets it go to `to`; whether it did, ended() will tell.
  void leaving(const Uid& uid, NodeId to) { leaving_[uid] = to; }
  /// Its worker here has ended. `migrated`: it lives on.
  void ended(const Uid& uid, const std::string& id, bool migrated) {
    auto it = leaving_.find(uid);
    if (it == leaving_.end()) return;
    if (migrated) migrated_[it->second].push_back(id);
    leaving_.erase(uid);
  }
  /// It did not go after all.
  void stays(const Uid& uid) { leaving_.erase(uid); }
  /// It runs here now, and ran on `from` before.
  void arrived(const std::string& id, NodeId from) { arrived_[from].push_back(id); }
  /// It came here, but belongs to `to`.
  void forwarded(const std::string& id, NodeId to) { forwarded_[to].push_back(id); }

  void flush(Context& ctx) {
    for (auto& [to, ids] : migrated_) ctx.hook(hook::ChildrenMigrated{to, std::move(ids)});
    for (auto& [to, ids] : forwarded_) ctx.hook(hook::ForwardedMigration{to, std::move(ids)});
    for (auto& [from, ids] : arrived_) ctx.emit(effect::ChildrenArrived{{from, std::move(ids)}});
    arrived_.clear();
    migrated_.clear();
    forwarded_.clear();
  }

 private:
  using ByNode = std::map<NodeId, std::vector<std::string>>;
  std::map<Uid, NodeId> leaving_{};
  ByNode migrated_{};
  ByNode forwarded_{};
  ByNode arrived_{};
};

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
  bool has_asked(const Uid& uid, NodeId from) const {
    const auto found = moves_.find(uid);
    return found != moves_.end() && found->second.from == from;
  }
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
