#include "core/worker/durable/inbox.hpp"

#include <algorithm>
#include <atomic>
#include <exception>
#include <utility>

#include "core/api/sending.hpp"
#include "core/worker/durable/durable_life.hpp"

namespace processhub::runtime {

class Inbox::End final : public ReplySink {
 public:
  End(DurableLife& life, bool of_coroutine) : life_(life), of_coroutine_(of_coroutine) {}

  void finish(Result<Bytes> how) override {
    const bool is_dropped = !how && !how.error().answered && how.error().code == ErrorCode::no_reply;
    if (is_dropped && (of_coroutine_ || std::uncaught_exceptions() > 0)) return;  // the activation ends
    if (is_dropped) how = Bytes();  // nobody waits for the answer, so a handler need not give one
    if (done_.exchange(true)) return;
    if (auto* life = life_.in_turn()) return life->transactions().inbox.end(how);
    life_.post([how = std::move(how)](DurableLife& life) { life.transactions().inbox.end(how); });
  }

 private:
  const DurableLife::Handle life_;
  const bool of_coroutine_;
  std::atomic<bool> done_{false};
};

// -- pages

/// The store carries out the read after every save that has taken a message, so it returns none of those.
/// It always starts at the head, because numbers are committed out of order.
bool Inbox::begin_read() {
  const bool has_work = !page_.empty() && !is_paused();
  if (!is_stale_ || is_reading_ || is_postponing_ || is_open_ || has_work || !taken_.empty()) return false;
  is_stale_ = false;
  return is_reading_ = true;
}

void Inbox::read_page() {
  life_.ask(store::ReadInbox{life_.claim_.id}, [this](const store::Answer& answer) { on_page(answer); });
}

void Inbox::on_page(const store::Answer& answer) {
  is_reading_ = false;
  is_stale_ = is_stale_ || answer.more;
  page_.assign(answer.messages.begin(), answer.messages.end());
  one_by_one_ = std::ranges::any_of(page_, [](const auto& message) { return message.attempts != 0; });
  if (!std::exchange(suspects_first_, false) || page_.empty() || is_paused()) return;
  postpone(head(), "its receiver's node was lost", false);
}

// -- the head

Inbox::Attempt Inbox::head() const {
  const auto& message = page_.front();
  return {{message.number, message.tag}, message.name, message.attempts};
}

bool Inbox::is_paused() const { return page_.front().retry_at > life_.transactions().now; }

store::Message* Inbox::next() {
  if (page_.empty() || is_reading_ || is_open_ || !failure_.empty() || is_paused()) return nullptr;
  return waits_for_save_ && !life_.is_saved() ? nullptr : &page_.front();
}

std::optional<std::uint64_t> Inbox::retry_at() const {
  if (page_.empty() || !is_paused()) return std::nullopt;
  return page_.front().retry_at;
}

/// The calls of a handler that waits leave at once, so they must not depend on anything unsaved.
bool Inbox::may_begin(bool answers_later) {
  waits_for_save_ = (answers_later || one_by_one_) && !life_.is_saved();
  return !waits_for_save_;
}

std::shared_ptr<ReplySink> Inbox::begin(const HandlerEntry* handler) {
  life_.change();
  suspect_ = head();
  handler_ = handler;
  is_open_ = true;
  has_returned_ = false;
  return std::make_shared<End>(life_, handler != nullptr && handler->is_coroutine);
}

void Inbox::on_returned() {
  has_returned_ = true;
  if (!is_open_ && failure_.empty()) suspect_.reset();
}

bool Inbox::in_handler() const {
  return is_open_ && handler_ != nullptr && handler_->answers_later &&
         rules_.running_handler() == &handler_->name;
}

void Inbox::end(const Result<Bytes>& how) {
  is_open_ = false;
  if (how) {
    take();
  } else if (const auto& error = how.error(); handler_ != nullptr && !error.answered) {
    refuse(error.message);  // its body does not fit
  } else {
    failure_ =
        "its handler returned an error: " + (error.reason.empty() ? "" : error.reason + ": ") + error.message;
  }
  if (has_returned_) on_returned();
}

void Inbox::take() {
  life_.change();
  if (taken_.empty()) first_taken_ = head();
  taken_.push_back({page_.front().number, std::move(page_.front().tag)});
  page_.pop_front();
}

std::vector<store::TakenMessage> Inbox::take_for_save() { return std::exchange(taken_, {}); }

// -- failures

void Inbox::refuse(const std::string& why) { postpone(head(), why, true); }

bool Inbox::on_crash(const std::string& why, bool in_save) {
  if (suspect_) {
    postpone(*suspect_, why, true);
  } else if (in_save && first_taken_ && !taken_.empty()) {
    postpone(*first_taken_, why, taken_.size() == 1);
  } else {
    return false;
  }
  return true;
}

/// `is_certain`: this message has failed. Otherwise it may be innocent, so it is tried again at once, and
/// alone.
void Inbox::postpone(const Attempt& attempt, const std::string& why, bool is_certain) {
  constexpr Duration kLongestBackoff = std::chrono::minutes(1);
  constexpr std::uint32_t kFewestIfUncertain = 3;
  const auto attempts = attempt.failed_before + 1;
  const auto pause =
      std::min<Duration>(std::min(rules_.backoff, kLongestBackoff) * (1 << std::min(attempts - 1, 20U)),
                         std::max(kLongestBackoff, rules_.backoff));
  const store::Postpone failed{
      life_.claim_.id,
      attempt.message,
      attempts,
      is_certain ? life_.transactions().now + static_cast<std::uint64_t>(pause.count()) : 0,
      storable_text(why),
      attempts >= std::max(rules_.attempts, is_certain ? 1 : kFewestIfUncertain)};
  if (is_certain || failed.dead) rules_.on_failure(failed, attempt.name);
  page_.clear();
  waits_for_save_ = false;
  is_stale_ = is_postponing_ = true;
  life_.ask(failed, [this](const store::Answer&) { is_postponing_ = false; });
}

}  // namespace processhub::runtime
