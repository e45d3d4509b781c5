// Inbox: the sent messages of one activation, a page at a time. A message is taken when its handler has
// ended, and deleted by the next save. One whose handler fails stays at the head, and the inbox pauses. Turns
// of the worker only.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/store/store.hpp"
#include "core/worker/durable/saves.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class Inbox {
 public:
  struct Rules {
    std::uint32_t attempts = 1;
    Duration backoff{};
    /// Reports a failed attempt, with the name of the message.
    std::function<void(const store::Postpone&, const std::string& message)> on_failure{};

    /// `failures`: at least 1.
    Duration pause_after(std::uint32_t failures) const;
  };
  struct Attempt {
    store::TakenMessage message{};
    std::string name{};
    std::uint32_t failed_before = 0;
  };
  Inbox(Saves& saves, const Rules& rules) : saves_(saves), rules_(rules) {}

  /// The store may have more. `was_edited`: an operator has changed messages that may be in the page.
  void ring(bool was_edited = false) {
    is_stale_ = true;
    was_edited_ = was_edited_ || was_edited;
  }
  /// The previous activation ended with its node, which the first message may have caused.
  void suspect_first() { suspects_first_ = true; }
  /// Every message that was stored before this time, by this node's clock, has been taken.
  std::uint64_t taken_until() const { return taken_until_; }
  /// When this activation has first asked for messages, by the same clock.
  std::uint64_t first_read_at() const { return first_read_at_; }
  /// Calls `then` once when that has reached `time`, which has passed. It replaces an earlier request.
  void await(std::uint64_t time, std::function<void()> then);
  /// From this time on, the messages that were stored before it go ahead of calls and casts. Nothing: never.
  void set_cutoff(std::optional<std::uint64_t> time) { cutoff_ = time.value_or(UINT64_MAX); }
  /// The cutoff has passed, and messages from before it may still wait.
  bool is_behind_cutoff() const { return cutoff_ <= saves_.now && taken_until_ < cutoff_; }
  /// The same, and only the next page can tell.
  bool awaits_page_for_cutoff() const { return is_behind_cutoff() && page_.empty(); }
  /// Asks the store whether it has a message for this receiver, also one that is not due yet. It is ignored
  /// while an earlier question is open.
  void look_for_any(std::function<void(bool has_any)> then);
  /// False: it needs none, or cannot have one now. Otherwise read_page() must follow.
  bool begin_read();
  void read_page();

  /// The head. Null: there is none, or it has to wait.
  store::Message* next();
  /// Also while it is in its handler.
  Attempt head() const;
  /// When the head may be tried again; nothing: it does not wait for that.
  std::optional<std::uint64_t> retry_at() const;
  /// How far the store's clock is ahead of this node's, in µs. It is `assumed`, unless the read of this page
  /// contradicts that.
  std::int64_t clock_lead(std::int64_t assumed = 0) const;
  /// A message of this page has failed before. Each is saved before the next, so that blame is exact.
  bool goes_one_by_one() const { return one_by_one_; }

  /// The head goes to its handler. One of the next four follows.
  void begin(std::uint64_t run);
  void take();
  /// Counts a failed attempt.
  void fail(const std::string& why);
  /// Makes it a dead letter at once, after so many more attempts.
  void give_up(const std::string& why, std::uint32_t attempts = 1);
  /// It waits for another version of the class, and no attempt is counted.
  void pause(const std::string& why);

  /// The activation crashes. Each counts a failed attempt, and returns false if no such message is unsaved.
  bool blame_run(std::uint64_t run, const std::string& why);
  bool blame_taken(const std::string& why);
  bool blame_last_save(const std::string& why);

  /// Of the message that is in its handler, or 0. Any thread.
  std::uint64_t open_number() const { return open_number_; }
  /// Makes that message of an earlier activation a dead letter, if it is still there.
  void give_up_interrupted(std::uint64_t number);

  bool is_reading() const { return is_reading_; }
  bool is_postponing() const { return is_postponing_; }
  bool is_idle() const { return page_.empty() && !is_stale_ && !is_reading_ && !is_postponing_; }
  bool has_taken() const { return !taken_.empty(); }
  std::vector<store::TakenMessage> take_for_save();

  /// By tag: the errors of the reminders that pass through this inbox to become dead letters.
  std::map<std::string, std::string> reminder_errors{};

 private:
  bool is_paused() const { return page_.front().retry_at > saves_.now; }
  void on_page(const store::ReadInbox::Answer& answer);
  void note_progress();
  void count_failure(const Attempt& attempt, const std::string& why, bool is_certain);
  void postpone(const store::Postpone& request);

  Saves& saves_;
  const Rules& rules_;
  std::list<store::Message> page_{};
  std::vector<store::TakenMessage> taken_{};                         ///< since the last save began
  Attempt first_taken_{};                                            ///< of these
  std::unique_ptr<std::pair<Attempt, std::size_t>> in_last_save_{};  ///< the first, and how many
  Attempt last_begun_{};
  std::uint64_t last_run_ = 0;  ///< of that attempt
  // The page was read at `store_time_`, and by this node's clock between the other two.
  std::uint64_t store_time_ = 0;
  std::uint64_t asked_at_ = 0;
  std::uint64_t answered_at_ = 0;
  bool page_was_last_ = false;
  std::uint64_t first_read_at_ = 0;
  std::uint64_t taken_until_ = 0;
  std::uint64_t awaited_ = 0;
  std::uint64_t cutoff_ = UINT64_MAX;
  std::function<void()> on_taken_{};
  std::atomic<std::uint64_t> open_number_{0};
  bool is_stale_ = false;
  bool was_edited_ = false;
  bool is_reading_ = false;
  bool is_postponing_ = false;
  bool is_looking_ = false;
  bool suspects_first_ = false;
  bool one_by_one_ = false;
};

}  // namespace processhub::runtime
