#include "core/protocol/topics/copy_backlog.hpp"

#include <algorithm>

#include "core/api/sending.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

constexpr Duration kCopyPatience = std::chrono::hours(1);  // as for the send of a worker that is not durable
constexpr std::size_t kMostOpenCopies = 50'000;            // half of what Sends takes
constexpr std::uint64_t kMostOpenCopyBytes = 128U << 20;
constexpr std::size_t kCopiesPerTurn = 1'024;
constexpr Duration kFirstCopyPause = std::chrono::milliseconds(20);
constexpr Duration kLongestCopyPause = std::chrono::seconds(1);

Error stopped_before_store() { return {ErrorCode::stopped, "the hub has stopped"}; }

}  // namespace

CallRequest send_of_copy(NodeId self, const DurableCopies& copies, const std::string& receiver) {
  return {{std::string(kSendMessage), encode(SendEnvelope{copies.message, copies.body})}, self, 0, receiver};
}

void CopyBacklog::add(CopiesPtr copies, CallerPtr caller, std::function<void()> on_ended) {
  const auto count = copies->receivers.size();
  const auto publication = std::make_shared<Publication>(Publication{
      std::move(copies), std::move(caller), ctx_.now + kCopyPatience, count, std::move(on_ended)});
  unended_ += count;
  for (std::size_t index = 0; index < count; ++index) {
    Copy copy{publication, index, ++last_number_};
    if (has_ended_)
      end(copy, stopped_before_store());
    else if (queued_.empty() && has_room())
      pass_on(std::move(copy));
    else
      queued_.push_back(std::move(copy));
  }
}

bool CopyBacklog::has_room() const { return open_ < kMostOpenCopies && open_bytes_ < kMostOpenCopyBytes; }

void CopyBacklog::pass_on(Copy copy) {
  const auto refused = retries_.find(copy.receiver());
  if (refused == retries_.end()) return store(copy, false);
  const auto number = copy.number;
  refused->second.waiting.emplace(number, std::move(copy));
}

void CopyBacklog::store(const Copy& copy, bool is_retry) {
  ++open_;
  open_bytes_ += copy.bytes();
  if (copy.of->until <= ctx_.now)
    return on_answer(copy, is_retry, Error{ErrorCode::timeout, "the store has not taken it within an hour"});
  auto request = send_of_copy(ctx_.self(), *copy.of->copies, copy.receiver());
  request.caller = copy.of->caller;
  calls_.call_own(std::move(request), copy.of->until,
                  [this, copy, is_retry](const Result<Bytes>& stored) { on_answer(copy, is_retry, stored); });
}

/// After `overloaded` the store does not have the copy, so the retry is a new send.
void CopyBacklog::on_answer(const Copy& copy, bool is_retry, const Result<Bytes>& stored) {
  --open_;
  open_bytes_ -= copy.bytes();
  if (has_ended_) return end(copy, stored);
  const auto& receiver = copy.receiver();
  if (stored || stored.error().code != ErrorCode::overloaded) {
    end(copy, stored);
  } else {
    const auto [refused, is_new] = retries_.try_emplace(receiver);
    refused->second.waiting.emplace(copy.number, copy);
    if (is_retry) refused->second.was_refused = true;
    if (is_new) {
      budget_.set_full(receiver, true);
      end_attempt(receiver);
    }
  }
  if (is_retry && --retries_.at(receiver).open == 0) end_attempt(receiver);
}

/// The batch doubles while the store takes it, so a full inbox costs one attempt for each pause.
void CopyBacklog::end_attempt(const std::string& receiver) {
  auto& retries = retries_.at(receiver);
  if (retries.waiting.empty()) {
    retries_.erase(receiver);
    return budget_.set_full(receiver, false);
  }
  const bool was_refused = std::exchange(retries.was_refused, false);
  retries.batch = was_refused ? 1 : std::min(2 * retries.batch, kCopiesPerTurn);
  retries.pause =
      was_refused ? std::clamp(2 * retries.pause, kFirstCopyPause, kLongestCopyPause) : Duration();
  due_.emplace(ctx_.now + retries.pause, receiver);
}

std::size_t CopyBacklog::retry(const std::string& receiver) {
  auto& retries = retries_.at(receiver);
  ++retries.open;  // so that an immediate answer does not end the attempt
  std::size_t count = 0;
  for (; count < retries.batch && !retries.waiting.empty() && has_room() && !retries.was_refused; ++count) {
    ++retries.open;
    const auto copy = std::move(retries.waiting.extract(retries.waiting.begin()).mapped());
    store(copy, true);
  }
  if (--retries.open == 0) end_attempt(receiver);
  return count;
}

void CopyBacklog::end(const Copy& copy, const Result<Bytes>& stored) {
  if (!stored) lose(copy.receiver(), copy.of->copies->message, stored.error());
  --unended_;
  if (last_awaited_ && copy.number <= *last_awaited_) --awaited_;
  if (--copy.of->open == 0 && copy.of->on_ended) copy.of->on_ended();
}

void CopyBacklog::lose(const std::string& receiver, const std::string& message, const Error& why) {
  meter_.count(LossPlace::store, 1, receiver);
  ctx_.count_dead_letter(why.code);
  ctx_.hook(hook::DeadLetter{receiver, message, why.message});
}

bool CopyBacklog::has_ended_earlier_copies() {
  if (!last_awaited_) {
    last_awaited_ = last_number_;
    awaited_ = unended_;
  }
  return awaited_ == 0;
}

void CopyBacklog::tick() {
  std::size_t count = 0;
  while (count < kCopiesPerTurn && has_room() && !due_.empty() && due_.begin()->first <= ctx_.now)
    count += retry(due_.extract(due_.begin()).value().second);
  for (; count < kCopiesPerTurn && has_room() && !queued_.empty(); ++count) {
    auto copy = std::move(queued_.front());
    queued_.pop_front();
    pass_on(std::move(copy));
  }
}

Time CopyBacklog::next_deadline() const {
  if (!has_room()) return kNever;
  if (!queued_.empty()) return Time::zero();
  return due_.empty() ? kNever : due_.begin()->first;
}

void CopyBacklog::on_end() {
  has_ended_ = true;
  due_.clear();
  for (const auto& [receiver, retries] : std::exchange(retries_, {}))
    for (const auto& [number, copy] : retries.waiting) end(copy, stopped_before_store());
  for (const auto& copy : std::exchange(queued_, {})) end(copy, stopped_before_store());
}

}  // namespace processhub::protocol
