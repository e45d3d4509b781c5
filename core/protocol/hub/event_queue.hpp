// EventQueue: user commands by priority, and the lock over them. The level is 0, or the highest of all lock
// holders'; an event below the level waits in order until the level falls. Everything that keeps the cluster
// going never enters here. The users' events may also wait for their handlers; then requests pass them.
#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/event.hpp"
#include "core/protocol/meters.hpp"
#include "core/protocol/report.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

inline constexpr int kLockedLevel = 10;

class EventQueue {
 public:
  enum class Holder : std::uint8_t { joining, quorum, redistribution, user };

  /// The commands that a function considers.
  enum class Kinds : std::uint8_t { all, requests };

  /// `deadline`: it is of no use later.
  void push(int priority, Event event, Time now, Time deadline = kNever);
  /// The next command at or above the level, with the time it came.
  std::optional<std::pair<Event, Time>> pop(Kinds kinds = Kinds::all);
  /// What pop() would return. Null: nothing.
  const Event* peek(Kinds kinds = Kinds::all) const;
  /// Whether a user's event that came up to that time is at or above the level.
  bool has_unlocked_event(Time came_until) const;
  std::size_t size() const;
  /// Takes out what waited beyond its deadline.
  std::vector<Event> take_overdue(Time now);
  std::vector<Event> take_if(const std::function<bool(const Event&)>& wanted);
  /// Takes out everything, for answering it when the hub ends.
  std::vector<Event> drain();

  std::uint64_t lock(Holder holder, std::string reason, int level, Time now, bool discard = false);
  struct Ended {
    std::string reason{};
    Time since{};
  };
  /// None: no such lock, or it was freed before.
  std::optional<Ended> unlock(std::uint64_t token);
  int level() const;
  /// A holder wants events of this priority refused, not kept.
  bool discards(int priority) const;
  /// Frees redistribution and user holders older than `timeout`; their reasons.
  std::vector<std::string> free_overdue(Time now, Duration timeout);
  Time next_deadline(Duration timeout) const;
  std::size_t holders() const { return holders_.size(); }
  /// Writes down who holds it.
  void measure(Time now, Gauges& out) const;
  void list(Time now, Report& report) const;

 private:
  struct Item {
    Event event{};
    Time since{};
    Time deadline{kNever};
    std::uint64_t number = 0;  ///< of its arrival
  };
  struct Line {
    int rank = 0;  ///< the negative priority, so the most urgent line is the first
    bool of_events = false;
    friend auto operator<=>(const Line&, const Line&) = default;
  };
  struct Held {
    /// Somebody may have forgotten it.
    bool may_be_freed() const { return holder == Holder::redistribution || holder == Holder::user; }
    Holder holder = Holder::user;
    std::string reason{};
    int level = kLockedLevel;
    Time since{};
    bool discard = false;
  };
  std::optional<Line> next_line(Kinds kinds) const;

  std::map<Line, std::deque<Item>> waiting_{};
  std::uint64_t last_number_ = 0;
  Time earliest_{kNever};  ///< no deadline is before it; one that is gone already may have set it
  std::map<std::uint64_t, Held> holders_{};
  std::uint64_t last_token_ = 0;
};

}  // namespace processhub::protocol
