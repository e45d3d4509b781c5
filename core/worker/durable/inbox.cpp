#include "core/worker/durable/inbox.hpp"

#include <algorithm>

#include "core/api/sending.hpp"
#include "core/base/check.hpp"

namespace processhub::runtime {

namespace {

constexpr const char* kAwaitsOtherVersion = "it waits for a node that can handle it: ";

}  // namespace

// -- pages

/// The store carries out the read after every save that has taken a message, so it returns none of those.
/// It always starts at the head, because numbers are committed out of order.
bool Inbox::begin_read() {
  is_stale_ = is_stale_ || (awaits_page_for_cutoff() && !is_reading_);
  const bool has_work = !page_.empty() && !is_paused() && !was_edited_;
  if (!is_stale_ || is_reading_ || is_postponing_ || open_number_ != 0 || has_work || !taken_.empty())
    return false;
  is_stale_ = was_edited_ = false;
  asked_at_ = saves_.now;
  if (first_read_at_ == 0) first_read_at_ = asked_at_;
  return is_reading_ = true;
}

void Inbox::read_page() {
  saves_.ask(store::ReadInbox{saves_.claim.id}, [this](const auto& answer) { on_page(answer); });
}

void Inbox::on_page(const store::ReadInbox::Answer& answer) {
  is_reading_ = false;
  store_time_ = answer.now;
  answered_at_ = saves_.now;
  is_stale_ = is_stale_ || answer.more;
  page_.assign(answer.messages.begin(), answer.messages.end());
  // No pause is so long: the clock has been set back since.
  const auto latest = saves_.now + rules_.pause_after(UINT32_MAX).count() + store::kClockSlack;
  for (auto& message : page_)
    if (message.retry_at > latest) message.retry_at = 0;
  one_by_one_ = std::ranges::any_of(page_, [](const auto& message) { return message.attempts != 0; });
  page_was_last_ = !answer.more;
  note_progress();
  if (!std::exchange(suspects_first_, false) || page_.empty() || is_paused()) return;
  if (page_.front().error.starts_with(kAwaitsOtherVersion)) return;  // no handler has seen it
  count_failure(head(), "its receiver's node was lost", false);
}

/// The least lead that is possible makes no message early.
std::int64_t Inbox::clock_lead(std::int64_t assumed) const {
  constexpr std::int64_t kTolerance = 100'000;
  const auto least = static_cast<std::int64_t>(store_time_ - answered_at_);
  const auto most = static_cast<std::int64_t>(store_time_ - asked_at_);
  return assumed >= least - kTolerance && assumed <= most ? assumed : least;
}

// -- the head

Inbox::Attempt Inbox::head() const {
  PH_CHECK(!page_.empty());
  const auto& message = page_.front();
  return {{message.number, message.tag}, message.name, message.attempts};
}

store::Message* Inbox::next() {
  return page_.empty() || is_reading_ || open_number_ != 0 || was_edited_ || is_paused() ? nullptr
                                                                                         : &page_.front();
}

std::optional<std::uint64_t> Inbox::retry_at() const {
  if (page_.empty() || !is_paused()) return std::nullopt;
  return page_.front().retry_at;
}

void Inbox::begin(std::uint64_t run) {
  last_begun_ = head();
  last_run_ = run;
  open_number_ = last_begun_.message.number;
}

void Inbox::take() {
  saves_.change();
  open_number_ = 0;
  if (taken_.empty()) first_taken_ = head();
  taken_.push_back({page_.front().number, std::move(page_.front().tag)});
  page_.pop_front();
  note_progress();
}

std::vector<store::TakenMessage> Inbox::take_for_save() {
  in_last_save_ = taken_.empty() ? nullptr
                                 : std::make_unique<std::pair<Attempt, std::size_t>>(std::move(first_taken_),
                                                                                     taken_.size());
  return std::exchange(taken_, {});
}

void Inbox::await(std::uint64_t time, std::function<void()> then) {
  awaited_ = time;
  on_taken_ = std::move(then);
  is_stale_ = is_stale_ || !is_reading_;
}

void Inbox::look_for_any(std::function<void(bool)> then) {
  if (std::exchange(is_looking_, true)) return;
  saves_.ask(store::ListMessages{.after_receiver = saves_.claim.id, .most = 1},
             [this, then = std::move(then)](const store::ListMessages::Answer& answer) {
               is_looking_ = false;
               if (answer.outcome == store::Outcome::done)
                 then(!answer.messages.empty() && answer.messages.front().receiver == saves_.claim.id);
             });
}

/// A page says nothing about what was stored after it was asked for.
void Inbox::note_progress() {
  if (!page_.empty())
    taken_until_ =
        std::max(taken_until_, std::min<std::uint64_t>(asked_at_, page_.front().sent - clock_lead()));
  else if (page_was_last_)
    taken_until_ = std::max(taken_until_, asked_at_);
  if (!on_taken_) return;
  if (taken_until_ >= awaited_) return std::exchange(on_taken_, nullptr)();
  is_stale_ = is_stale_ || asked_at_ < awaited_;
}

// -- failures

Duration Inbox::Rules::pause_after(std::uint32_t failures) const {
  constexpr Duration kLongestBackoff = std::chrono::minutes(1);
  return std::min<Duration>(std::min(backoff, kLongestBackoff) * (1 << std::min(failures - 1, 20U)),
                            std::max(kLongestBackoff, backoff));
}

void Inbox::fail(const std::string& why) { count_failure(head(), why, true); }

void Inbox::give_up(const std::string& why, std::uint32_t attempts) {
  const auto attempt = head();
  const store::Postpone dead{
      saves_.claim.id, attempt.message, attempt.failed_before + attempts, 0, storable_text(why), true};
  rules_.on_failure(dead, attempt.name);
  postpone(dead);
}

void Inbox::give_up_interrupted(std::uint64_t number) {
  const auto found = std::ranges::find(page_, number, &store::Message::number);
  if (found == page_.end()) return;
  page_.erase(page_.begin(), found);
  give_up(kInterruptedByStop);
}

void Inbox::pause(const std::string& why) {
  constexpr std::uint64_t kPause = 3'000'000;
  const auto attempt = head();
  postpone({saves_.claim.id, attempt.message, attempt.failed_before, saves_.now + kPause,
            storable_text(kAwaitsOtherVersion + why)});
}

bool Inbox::blame_run(std::uint64_t run, const std::string& why) {
  if (run == 0 || run != last_run_) return false;
  count_failure(last_begun_, why, true);
  return true;
}

bool Inbox::blame_taken(const std::string& why) {
  if (taken_.empty()) return false;
  count_failure(first_taken_, why, taken_.size() == 1);
  return true;
}

bool Inbox::blame_last_save(const std::string& why) {
  if (in_last_save_) count_failure(in_last_save_->first, why, in_last_save_->second == 1);
  return in_last_save_ != nullptr;
}

/// `is_certain`: this message has failed. Otherwise it may be innocent, so it is tried again at once, and
/// alone.
void Inbox::count_failure(const Attempt& attempt, const std::string& why, bool is_certain) {
  constexpr std::uint32_t kFewestIfUncertain = 3;
  const auto attempts = attempt.failed_before + 1;
  const auto pause = rules_.pause_after(attempts);
  const store::Postpone failed{
      saves_.claim.id,    attempt.message,
      attempts,           is_certain ? saves_.now + static_cast<std::uint64_t>(pause.count()) : 0,
      storable_text(why), attempts >= std::max(rules_.attempts, is_certain ? 1 : kFewestIfUncertain)};
  if (is_certain || failed.dead) rules_.on_failure(failed, attempt.name);
  postpone(failed);
}

void Inbox::postpone(const store::Postpone& request) {
  page_.clear();
  open_number_ = 0;
  last_run_ = 0;
  is_stale_ = is_postponing_ = true;
  saves_.ask(request, [this](store::Status) { is_postponing_ = false; });
}

}  // namespace processhub::runtime
