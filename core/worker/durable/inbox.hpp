// Inbox: the sent messages of one activation, a page at a time. A message is taken when its handler has
// ended, and deleted by the next save. One whose handler fails stays at the head, and the inbox pauses. Turns
// of the worker only.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/store/store.hpp"
#include "processhub/handlers.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class DurableLife;

class Inbox {
 public:
  struct Rules {
    std::uint32_t attempts = 1;
    Duration backoff{};
    /// Reports a failed attempt, with the name of the message.
    std::function<void(const store::Postpone&, const std::string& message)> on_failure{};
    /// The name in the HandlerEntry whose code the calling thread runs.
    const std::string* (*running_handler)() = nullptr;
  };

  Inbox(DurableLife& life, const Rules& rules) : life_(life), rules_(rules) {}

  /// The store may have more.
  void ring() { is_stale_ = true; }
  /// The previous activation ended with its node, which the first message may have caused.
  void suspect_first() { suspects_first_ = true; }
  /// False: it needs none, or cannot have one now. Otherwise read_page() must follow.
  bool begin_read();
  void read_page();

  /// Null: there is none, or it has to wait.
  store::Message* next();
  /// When the head may be tried again; nothing: it does not wait for that.
  std::optional<std::uint64_t> retry_at() const;
  /// Whether the head may begin now. If not, the worker takes no mail until all is saved.
  bool may_begin(bool answers_later);
  /// The head goes to its handler, which is null if it is a raw one. Returns what that answers to.
  std::shared_ptr<ReplySink> begin(const HandlerEntry* handler);
  /// The handler has returned or is suspended.
  void on_returned();
  /// The head needs no handler.
  void take();
  /// No code of the worker has seen the head.
  void refuse(const std::string& why);

  /// A handler has begun and not ended. Nothing is saved meanwhile.
  bool is_open() const { return is_open_; }
  /// The code that runs now is that handler's.
  bool in_handler() const;
  std::string tag() const { return suspect_ ? suspect_->message.tag : std::string(); }
  /// The error that a handler has returned: the activation must end, to undo it. Empty: there is none.
  const std::string& failure() const { return failure_; }
  bool waits_for_save() const { return waits_for_save_; }
  bool is_postponing() const { return is_postponing_; }
  bool is_idle() const { return page_.empty() && !is_stale_ && !is_reading_ && !is_postponing_; }
  bool has_taken() const { return !taken_.empty(); }
  std::vector<store::TakenMessage> take_for_save();
  /// The activation ends with an exception. `in_save`: its state could not be saved. True: a sent message is
  /// to blame.
  bool on_crash(const std::string& why, bool in_save);

 private:
  class End;
  struct Attempt {
    store::TakenMessage message{};
    std::string name{};
    std::uint32_t failed_before = 0;
  };

  Attempt head() const;
  bool is_paused() const;
  void on_page(const store::Answer& answer);
  void end(const Result<Bytes>& how);
  void postpone(const Attempt& attempt, const std::string& why, bool is_certain);

  DurableLife& life_;
  const Rules& rules_;
  std::list<store::Message> page_{};
  std::vector<store::TakenMessage> taken_{};  ///< since the last save began
  std::optional<Attempt> first_taken_{};      ///< of these
  std::optional<Attempt> suspect_{};          ///< while its handler runs
  const HandlerEntry* handler_ = nullptr;
  std::string failure_{};
  bool is_stale_ = false;
  bool is_reading_ = false;
  bool is_postponing_ = false;
  bool is_open_ = false;
  bool has_returned_ = false;
  bool suspects_first_ = false;
  bool one_by_one_ = false;  ///< each message of this page is saved before the next, so that blame is exact
  bool waits_for_save_ = false;
};

}  // namespace processhub::runtime
