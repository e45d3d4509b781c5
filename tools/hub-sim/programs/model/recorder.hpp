// Recorder: writes the History of one program, and knows the ids, specs and messages of its workers. Any
// thread.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>

#include "processhub/processhub.hpp"
#include "tools/hub-sim/programs/model/history.hpp"

namespace processhub::programs {

/// Makes its receiver run the script of that action.
struct Order {
  Number action = 0;
  PROCESSHUB_FIELDS(action)
};
/// Its receiver reads it as an Order.
struct PaddedOrder {
  Number action = 0;
  Bytes padding{};
  PROCESSHUB_FIELDS(action, padding)
};
struct Receipt {
  Number run = 0;
  PROCESSHUB_FIELDS(run)
};
struct WorkerArgs {
  Number child = 0;
  PROCESSHUB_FIELDS(child)
};

inline constexpr std::chrono::seconds kRequestTimeout{10};
inline constexpr std::chrono::seconds kCallTimeout{20};
inline constexpr const char* kTag = "tagged";
inline constexpr const char* kTopic = "news";
inline constexpr const char* kFloodTopic = "flood";  ///< only clients subscribe to it
/// No child has this id, so the second copies of routed messages stay in the store for the auditor.
inline constexpr const char* kCopiesReceiver = "copies";
/// A save is rejected if it has a message for this id, or a state of this size.
inline constexpr const char* kRejectedReceiver = "rejected";
inline constexpr std::size_t kMaxState = 256 * 1024;

/// The form and the mark of the handler that gets the message of this step.
std::string form_of(const Step& message);
std::string mark_of(const Step& message);
std::string handler_name(const std::string& form, const std::string& mark);
std::chrono::milliseconds timeout_of(const Step& step);

/// The message of an action.
struct Envelope {
  std::string id{};
  std::string name{};
  Bytes body{};
  std::string key{};
  std::string node{};  ///< whose instance a call asks; the options of the call point to it
  const Step* step = nullptr;
  std::string topic{};  ///< of a `send` that a durable subscription carries; else empty

  CallOptions call_options() const;
  SendOptions send_options() const;
  ConfirmOptions confirm_options() const;
};

class Recorder {
 public:
  explicit Recorder(const Program& played)
      : program(played), workers(played.declared("worker")), workflows(played.declared("workflow")) {}

  const Program& program;
  const std::vector<const Step*> workers;
  const std::vector<const Step*> workflows;
  std::atomic<bool> is_deployed{false};  ///< later replays have the code in their `patch` steps
  std::function<Moment()> clock{};
  /// A simulated host that has been killed still runs to the end of its step.
  std::function<bool()> is_in_dead_host = [] { return false; };
  std::function<bool(std::string_view node)> lacks_store = [](std::string_view) { return false; };
  /// Also a node without a store.
  std::function<bool(std::string_view node)> lacks_subscriptions = [](std::string_view) { return false; };
  /// How much longer than in the simulator a change may take to reach all nodes. Only the player's thread.
  Moment slack{};
  /// The program has ended: hooks run no script any more.
  std::atomic<bool> is_closed{false};
  /// All nodes restart once more: the reports of that takeover change no state.
  std::atomic<bool> is_audited{false};

  std::string type_of(int worker) const { return "w" + std::to_string(worker % workers.size()); }
  std::string id_of(int worker) const { return type_of(worker) + (is_entity(worker) ? "/1" : ""); }
  bool is_entity(int worker) const { return workers.at(worker)->has("entity"); }
  std::optional<std::chrono::milliseconds> expiry_of(int worker) const;
  /// -1: it has none.
  int parent_of(int worker) const;
  int target_of(const Step& step) const { return static_cast<int>(step.number("to") % workers.size()); }
  bool starts_durable(const Action& start) const;
  std::vector<ChildSpec> specs_of(const Action& start) const;
  static StartOptions options_of(const Action& start);
  Envelope envelope_of(const Action& action) const;
  /// It is a `send` that is published instead, for a durable subscription.
  bool is_routed(const Action& action) const;
  /// Some node of the program may lack the durable subscriptions.
  bool has_unsubscribed_node() const;
  /// Of every node that has them.
  std::vector<DurableSubscription> subscriptions() const;

  /// Counts an execution of the step. False: it is left out this time. The limit makes every program end.
  bool admit(const Step& step);
  Action& begin(const Step& step, const Segment* origin, int worker, std::string node);
  void end(Action& action, const Result<Receipt>& answer);
  void end(Action& action, const Result<void>& answer = {});
  /// Of a start or a stop.
  template <class Outcome>
  void end_children(Action& action, const Outcome& outcome) {
    const bool is_own = action.step->has("by") || !outcome ||
                        (outcome.first() != nullptr && outcome.first()->id == id_of(action.worker));
    expect(is_own, "own_answer", describe(action) + " has the answer for another child");
    end(action, outcome ? Result<void>() : outcome.error());
  }
  void expect(bool holds, const std::string& rule, const std::string& what);

  /// Calls edit(History&, Moment) under the lock. Records stay in place, and what they have at their creation
  /// can be read without the lock.
  template <class Edit>
  decltype(auto) write(Edit edit) {
    const std::lock_guard lock(mutex_);
    last_ = std::max(last_ + Moment(1), clock());
    return edit(history_, last_);
  }
  template <class Look>
  decltype(auto) read(Look look) const {
    const std::lock_guard lock(mutex_);
    return look(history_);
  }
  const Action& action(Number number) const {
    return *read([&](const History& history) { return &history.action(number); });
  }

 private:
  mutable std::mutex mutex_{};
  History history_{};
  Moment last_{};
  std::map<const Step*, int> executions_{};
  std::map<const Step*, Number> keyed_{};
};

template <class Record>
Record& add_numbered(std::deque<Record>& all, Record record) {
  record.number = static_cast<Number>(all.size() + 1);
  return all.emplace_back(std::move(record));
}

}  // namespace processhub::programs
