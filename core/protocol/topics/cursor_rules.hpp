// The states of a subscribed child, and what they decide, as pure functions. docs/internals/messaging.md has
// the diagram.
#pragma once

#include <cstdint>

namespace processhub::protocol {

/// The child's worker on this node.
enum class ReaderState : std::uint8_t {
  none,
  starting,  ///< it takes no messages yet, or it is frozen
  resuming,  ///< it takes messages, but has not received what the cursor holds
  live,      ///< publications go straight to its mailbox, so the cursor holds none
};

enum class CursorState : std::uint8_t {
  here,     ///< it has been offered every publication that this node has passed on
  awaited,  ///< another node is expected to send the child's cursor
  behind,   ///< it has to catch up from the history
  sent,     ///< the child's next node has a copy
};

struct SubscriberState {
  ReaderState worker = ReaderState::none;
  CursorState cursor = CursorState::here;

  constexpr bool is_up() const { return worker >= ReaderState::resuming; }
  constexpr bool is_live() const { return worker == ReaderState::live; }
  constexpr bool is_awaited() const { return cursor == CursorState::awaited; }
  constexpr bool is_sent() const { return cursor == CursorState::sent; }
  /// The cursor's own orders say where it continues.
  constexpr bool lags() const { return cursor != CursorState::here; }
  constexpr bool is_possible() const { return !(is_live() && lags()) && !(is_up() && is_sent()); }
};

constexpr bool may_follow(ReaderState before, ReaderState after) {
  using enum ReaderState;
  if (after == before || after == starting) return true;
  return after == live ? before == resuming : before == starting;
}

/// Only a cursor that has just been created is awaited while it is `here`.
constexpr bool may_follow(CursorState before, CursorState after) {
  using enum CursorState;
  if (after == before || after == behind) return true;
  return before == behind ? after != awaited : before == here;
}

constexpr bool may_follow(SubscriberState before, SubscriberState after) {
  return after.is_possible() && may_follow(before.worker, after.worker) &&
         may_follow(before.cursor, after.cursor);
}

enum class Offer : std::uint8_t { deliver, hold, skip };

/// A cursor that lags finds the reliable publications in the history.
constexpr Offer offer_to(SubscriberState state, bool is_in_history) {
  if (state.is_sent() || (state.lags() && is_in_history)) return Offer::skip;
  return state.is_live() ? Offer::deliver : Offer::hold;
}

/// The active instance of a child on this node.
enum class ChildPresence : std::uint8_t { absent, present, stopping };
enum class Arrival : std::uint8_t { adopt, replace, ignore };

/// What a cursor from another node does to the subscription that this node has for its child. While the child
/// is here, that cursor is a repeat or another instance's, unless the worker has handed over and is ending.
constexpr Arrival arrival_at(CursorState own, ChildPresence child) {
  if (own == CursorState::awaited) return Arrival::adopt;
  const bool has_handed_over = own == CursorState::sent && child == ChildPresence::stopping;
  return child == ChildPresence::absent || has_handed_over ? Arrival::replace : Arrival::ignore;
}

}  // namespace processhub::protocol
