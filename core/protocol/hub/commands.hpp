// Commands: what users ask of this node, and the locks over it. A command waits in the event queue while its
// level is too high, and is refused where nobody would carry it out. The users' events leave the queue in
// slices, and only as fast as their handlers take them. Loop thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "core/protocol/context.hpp"
#include "core/protocol/hub/event_budget.hpp"
#include "core/protocol/hub/event_queue.hpp"
#include "core/protocol/hub/settlement.hpp"
#include "core/protocol/quorum/quorum.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class Commands {
 public:
  using Holder = EventQueue::Holder;

  Commands(Context& context, const Quorum& quorum, Settlement& settlement)
      : ctx_(context), quorum_(quorum), settlement_(settlement) {}

  /// Others never wait.
  static bool is_command(const Event& event);
  /// A node that boots takes commands, and carries them out once it has joined.
  void start();
  void end_joining();
  void take(Event&& event);
  void refuse(Event& event, const Error& error);
  /// Those that wait and could wait for ever.
  void refuse_without_quorum();
  void refuse_all(const Error& error);
  /// Once in each turn, before next(). `events`: how many of them this turn may pass on.
  void begin_slice(std::size_t events);
  /// The next one to carry out, with the time that is left of its limit.
  std::optional<Event> next();
  bool has_ready() const { return queue_.peek(ready_kinds()) != nullptr; }

  // -- the users' events
  EventBudget& event_budget() { return budget_; }
  void pass_to_handler(event::DispatchEvent& event);
  /// Makes a dead letter of an event.
  void count_lost(std::string name, const Error& why);
  bool has_unlocked_event(Time came_until) const { return queue_.has_unlocked_event(came_until); }
  /// The node has ended. Its handlers outlive it, so they get the events that no lock holds back.
  void end_events(bool has_peers);

  void on(event::LockQueue& e);
  void on(event::UnlockQueue& e);
  /// A lock of the node itself, one of each kind. Who takes or frees it then notes the level.
  void lock(Holder holder, std::string reason);
  void unlock(Holder holder);
  int level() const { return queue_.level(); }
  void note_level(int before);

  void tick();
  Time next_deadline() const { return queue_.next_deadline(ctx_.config.deadlock_recovery_timeout); }
  void measure();
  void list(Report& report) const { queue_.list(ctx_.now, report); }

 private:
  EventQueue::Kinds ready_kinds() const {
    return event_room_ != 0 ? EventQueue::Kinds::all : EventQueue::Kinds::requests;
  }
  void release(event::DispatchEvent& event);

  Context& ctx_;
  const Quorum& quorum_;
  Settlement& settlement_;
  EventQueue queue_{};
  EventBudget budget_{};
  std::size_t events_left_ = 0;           ///< of this slice
  std::size_t event_room_ = SIZE_MAX;     ///< bytes that the handlers still take in this turn
  std::array<std::uint64_t, 3> locks_{};  ///< tokens of the node's own, by holder; 0: none
};

/// From the moment the owners are to be found again until they are known, commands wait, and
/// hooks tell which node was the cause.
class Redistribution {
 public:
  Redistribution(Context& context, Commands& commands) : ctx_(context), commands_(commands) {}

  /// The latest is the cause of what follows. `joined`: it came, or takes children again.
  void note_cause(NodeId node, bool joined) {
    cause_ = node;
    cause_joined_ = joined;
  }
  void begin();
  void end();

 private:
  Context& ctx_;
  Commands& commands_;
  std::optional<NodeId> cause_{};
  bool cause_joined_ = false;
  hook::PostRedistribution open_{};  ///< closes what the pre-hook reported, whatever came since
};

}  // namespace processhub::protocol
