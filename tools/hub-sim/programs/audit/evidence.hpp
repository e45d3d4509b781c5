// Evidence: the questions that several rules ask of a history.
#pragma once

#include <algorithm>

#include "tools/hub-sim/programs/model/recorder.hpp"

namespace processhub::programs {

/// Whether the store has ever had a segment. After an erasure, nothing may be left to show that.
enum class Saved : std::uint8_t { no, unknown, yes };

class Evidence {
 public:
  Evidence(const Recorder& played, const History& recorded, const std::vector<Remainder>& left);

  const Recorder& recorder;
  const History& history;
  const std::vector<Remainder>& remainders;
  const bool is_calm;
  const bool is_replicated;
  const bool is_hot;

  const Step& worker(int number) const { return *recorder.workers.at(number); }
  /// For a rule that relies on something taking no longer than this in the simulator.
  Moment with_slack(Moment time) const { return time + recorder.slack; }
  std::vector<const Action*> actions(std::string_view verbs) const;
  template <class Fits>
  bool any(std::string_view verbs, Fits fits) const {
    return std::ranges::any_of(history.actions,
                               [&](const Action& one) { return one.step->is(verbs) && fits(one); });
  }
  /// The attempts to handle its message, or the runs of its callback. -1: in any worker.
  std::vector<const Run*> runs_of(const Action& action, int worker = -1) const;
  /// The run that has set this callback; null for a handler or hook.
  const Run* owner_of(const Run& run) const;
  /// It is that run, or one of its callbacks at any depth.
  bool belongs_to(const Run& run, const Run& handler) const;

  static bool is_marked(const Run& run) { return run.is_handler && mark_of(*run.script) == "transactional"; }
  static bool is_transaction(const Run& run) {
    return is_marked(run) || (run.is_handler && run.script->is("send ask"));
  }
  /// It has ended in a way that undoes a transaction.
  static bool has_failed(const Run& run);

  Saved saved(const Segment& segment) const;
  /// It has ended without a failure that undoes it, and its last segment is saved.
  Saved applied(const Run& run) const;
  /// Whether the action was to take effect: its sender was confirmed, is not durable, or has saved it.
  Saved released(const Action& action) const;

  /// A node has died, or was paused or isolated. Lost frames do not count.
  bool has_node_fault() const;
  /// The manual has a cause to remove the child, or to erase the entity, at some time after this moment.
  bool may_be_removed(int worker, Moment after, bool is_durable, bool is_ancestor = false) const;
  /// The entity can have expired after a change at this moment.
  bool may_expire(int worker, Moment after) const;
  bool may_lose_state(int worker, Moment after) const {
    return may_be_removed(worker, after, true) || may_expire(worker, after);
  }
  /// How often its message may count as new: once, unless its idempotency key can have expired.
  std::ptrdiff_t most_effects(const Action& message) const;
  /// It, or one of its callbacks, has made a save fail.
  bool spoils(const Run& run) const;
  bool may_have_crashed(int worker, Moment after) const;
  /// It may have ended in a way that leaves its durable children alive.
  bool may_end_without_erase(int number) const;
  bool may_be_failed(int worker) const;
  /// From this moment on it exists, and is not failed.
  bool is_steady(int worker, Moment from) const;
  bool selects(const Action& stop, int worker) const;
  /// Its node was leaving while it was open.
  bool meets_leave(const Action& action) const;
  /// It is routed, and its node may have sent no copy because it lacks the subscription.
  bool may_miss_subscription(const Action& send) const;

 private:
  bool acts_after(const Action& action, Moment after) const;
  bool awaits_message(int worker, Moment from, Moment until) const;

  std::set<Number> seen_{};  ///< the segments of all durable states that were loaded or read
};

/// Throws a Finding. The parts of its text are strings, or records to describe.
template <class... Parts>
void require(bool holds, const char* rule, const Parts&... parts) {
  if (holds) return;
  const auto text = [](const auto& part) {
    if constexpr (requires { describe(part); })
      return describe(part);
    else
      return std::string(part);
  };
  throw Finding{rule, (text(parts) + ...)};
}

void audit_handlers(const Evidence& e);
void audit_messages(const Evidence& e);
void audit_topics(const Evidence& e);
void audit_subscriptions(const Evidence& e);
void audit_children(const Evidence& e);
void audit_erasures(const Evidence& e);

}  // namespace processhub::programs
