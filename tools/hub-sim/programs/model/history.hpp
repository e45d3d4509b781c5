// History: what the code of a program has done and seen, as plain data. The interpreter and the player write
// it through a Recorder, and the auditor reads it.
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/topic.hpp"
#include "tools/hub-sim/programs/model/program.hpp"

namespace processhub::programs {

/// No two events have the same moment, so moments also give their order.
using Moment = std::chrono::nanoseconds;
inline constexpr Moment kNotYet = std::chrono::hours(10'000);

/// Objects, runs, segments and actions are each numbered from 1.
using Number = std::uint32_t;

/// A worker object, from its on_start on.
struct Object {
  Number number = 0;
  int worker = 0;
  Number child = 0;  ///< the action that has started its child; 0 for an entity
  bool is_durable = false;
  std::string node{};
  Role role = Role::active;  ///< at its start
  Generation generation{};
  StartReason reason = StartReason::first;
  std::vector<Number> loaded{};  ///< the segments in its state at its start
  bool is_new = false;           ///< the version of its class
  std::optional<StopReason> stop_reason{};
  Moment began = kNotYet;
  Moment notified = kNotYet;  ///< of an entity: its first report of missed publications
  Moment stopped = kNotYet;   ///< its on_stop
  Moment ended = kNotYet;     ///< its destructor
};

enum class Ending : std::uint8_t { none, returned, error, dropped, threw };

/// One attempt of a handler, or one run of a hook or callback.
struct Run {
  Number number = 0;
  const Step* script = nullptr;
  const Object* object = nullptr;
  Number cause = 0;  ///< the action that has sent its message or set its callback; 0 for a hook
  bool is_handler = false;
  Ending ending = Ending::none;
  Moment began = kNotYet;
  Moment ended = kNotYet;
  std::vector<Number> segments{};
};

/// A stretch of a run without a suspension. Unless it only reads, it adds its number to the worker's state.
/// So a state says exactly which segments have taken effect.
struct Segment {
  Number number = 0;
  const Run* run = nullptr;
  Moment at{};
  bool writes = false;
  Number follows = 0;  ///< the last segment in the state before
  Role role = Role::active;
  std::string user{};
  std::string call_id{};
};

/// One execution of a step.
struct Action {
  Number number = 0;
  const Step* step = nullptr;
  const Segment* origin = nullptr;  ///< null: it comes from outside
  int worker = 0;                   ///< that it concerns
  Number message = 0;               ///< its own number, or that of the first action with its idempotency key
  std::string node{};               ///< where it has entered, or that it concerns
  Moment issued{};
  Moment ended = kNotYet;  ///< its answer, its cancellation, or the run of its blocking function
  std::optional<Error> error{};
  Number answered_by = 0;  ///< a run
  std::string detail{};    ///< the target of a move, or the last state that a monitor has reported

  bool is_done() const { return ended != kNotYet; }
  bool has_succeeded() const { return is_done() && !error; }
};

/// A worker has handled a Missed.
struct LossReport {
  Missed loss{};
  const Segment* segment = nullptr;
};

/// What a subscription of a node's program, or of a client, has received by the end.
struct Listener {
  const Action* action = nullptr;
  std::vector<TopicMessage> messages{};
  std::vector<Missed> missed{};
  bool is_connected = true;
};

/// A node has logged that it erases a worker's durable data.
struct Erasure {
  int worker = 0;
  std::string line{};
  Moment logged{};
};

/// What the function of a workflow has seen at one of its steps.
struct Sight {
  std::string text{};  ///< such as "12 receive signal 7", or "12.2 sleep ok" at the second visit of line 12
  Moment seen{};
  const Step* step = nullptr;
  std::size_t opened = 0;  ///< the length of the path when the step was created
  Moment due{};            ///< the end of its sleep or timeout
  bool is_in_race = false;
};

/// The path of one replay so far.
struct Replay {
  int workflow = 0;
  std::string incarnation{};
  Moment began{};
  Moment ended = kNotYet;
  std::vector<Sight> path{};
};

/// One execution of the work of a `run`.
struct Work {
  int workflow = 0;
  std::string incarnation{};
  std::string key{};
  std::vector<std::string> path{};  ///< before it
  bool has_returned = false;
};

/// A workflow from its start to its end. After `keep`, its id can have another.
struct Incarnation {
  std::vector<std::string> path{};    ///< its output
  std::vector<std::string> posted{};  ///< the labels that its ledger has got
  PROCESSHUB_FIELDS(path, posted)
};
/// By a random name, which is empty for a workflow without `keep`.
using Incarnations = std::map<std::string, Incarnation>;

/// What is left of a workflow.
struct Outcome {
  Incarnations incarnations{};
  std::size_t dead_signals = 0;
  bool has_dead_input = false;
};

/// A broken rule.
struct Finding {
  std::string rule{};
  std::string what{};
};

struct History {
  std::deque<Object> objects{};
  std::deque<Run> runs{};
  std::deque<Segment> segments{};
  std::deque<Action> actions{};
  std::deque<LossReport> reports{};
  std::vector<Listener> listeners{};
  std::optional<std::vector<Number>> copies{};  ///< as World::copies()
  std::deque<Replay> replays{};
  std::deque<Work> works{};
  std::map<std::string, Moment> first_reached{};   ///< by incarnation and label of a workflow's step
  std::optional<std::vector<Erasure>> erasures{};  ///< nothing: the world does not read the logs
  std::vector<Finding> findings{};                 ///< that the worker's own code has noticed

  const Run& run(Number number) const { return runs.at(number - 1); }
  const Segment& segment(Number number) const { return segments.at(number - 1); }
  const Action& action(Number number) const { return actions.at(number - 1); }
  /// One line for each event, in order.
  std::string str() const;
};

/// What is left of a worker when the program has ended.
struct Remainder {
  bool exists = false;
  Number child = 0;
  bool is_durable = false;
  std::vector<Number> segments{};
  std::set<Number> table{};  ///< the actions `put`
  std::optional<std::size_t> view{};
  std::string metadata{};
  std::vector<std::string> dead_letters{};  ///< their tags
  std::size_t waiting_messages = 0;

  bool operator==(const Remainder&) const = default;
};

std::string describe(const Action& action);
std::string describe(const Run& run);
std::string describe(const Object& object);

}  // namespace processhub::programs
