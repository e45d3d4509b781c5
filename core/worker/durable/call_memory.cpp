#include "core/worker/durable/call_memory.hpp"

#include <algorithm>
#include <utility>

#include "core/api/error_text.hpp"
#include "core/base/mutation.hpp"
#include "core/store/store.hpp"

namespace processhub::runtime {

void CallMemory::drop_first(Caller& caller) {
  --calls_;
  bytes_ -= caller.calls.begin()->second.body.size();
  caller.calls.erase(caller.calls.begin());
}

/// Clocks differ by less than store::kRetention, so a number further ahead is from before a correction.
void CallMemory::on_time(std::uint64_t now) {
  now_ = now;
  if (forgotten_ > now + store::kRetention) forgotten_ = now - std::min(now, store::kRetention);
}

/// If the caller's clock agrees with ours that the forgotten calls lie in the future, its first attempt is
/// new.
bool CallMemory::may_be_forgotten(const protocol::CallNumber& call) const {
  if (call.number > forgotten_) return false;
  const bool is_corrected = now_ != 0 && forgotten_ > now_ + store::kClockSlack &&
                            call.number < now_ + store::kClockSlack && call.number + store::kRetention > now_;
  return call.again || !is_corrected;
}

/// A first attempt can arrive after its retry, so it is checked like one.
CallMemory::Seen CallMemory::deduplicate(const protocol::CallNumber& call, Time deadline) {
  const bool deduplicates = !mutated(Mutation::handles_repeated_calls);
  const bool too_old =
      deduplicates && may_be_forgotten(call) && (call.again || !mutated(Mutation::trusts_first_attempts));
  if (too_old && !callers_.contains(call.caller)) return Seen::too_old;
  auto& caller = callers_[call.caller];
  caller.settled = std::max(caller.settled, call.settled);
  while (!caller.calls.empty() && caller.calls.begin()->first < caller.settled) drop_first(caller);
  if (const auto known = caller.calls.find(call.number); known != caller.calls.end() && deduplicates) {
    known->second.deadline = std::max(known->second.deadline, deadline);
    return known->second.state;
  }
  if (deduplicates && call.number < caller.settled) return Seen::lost;
  if (too_old) return Seen::too_old;
  if (caller.calls.emplace(call.number, Call{.deadline = deadline}).second) ++calls_;
  while (bytes_ > limits_.bytes) drop_oldest_answer();
  while (calls_ > limits_.calls || callers_.size() > limits_.callers) forget_oldest();
  return Seen::never;
}

CallMemory::Seen CallMemory::look_up(const protocol::CallNumber& call) const {
  if (const auto caller = callers_.find(call.caller); caller != callers_.end()) {
    const auto& calls = caller->second.calls;
    if (const auto known = calls.find(call.number); known != calls.end()) return known->second.state;
    if (call.number < caller->second.settled) return Seen::lost;
  }
  return may_be_forgotten(call) ? Seen::too_old : Seen::never;
}

bool CallMemory::reopen(const protocol::CallNumber& call, bool even_if_ended) {
  const auto caller = callers_.find(call.caller);
  if (caller == callers_.end()) return false;
  const auto known = caller->second.calls.find(call.number);
  if (known == caller->second.calls.end() || known->second.state != Seen::lost) return false;
  if (known->second.code == ErrorCode::unknown && !even_if_ended) return false;
  known->second.state = Seen::open;
  return true;
}

void CallMemory::drop_answer(Call& call) {
  bytes_ -= call.body.size();
  call = {.state = Seen::lost, .code = ErrorCode::unknown};
}

void CallMemory::drop_oldest_answer() {
  std::pair<const std::uint64_t, Call>* oldest = nullptr;
  for (auto& [name, caller] : callers_) {
    const auto first =
        std::ranges::find_if(caller.calls, [](const auto& one) { return !one.second.body.empty(); });
    if (first != caller.calls.end() && (oldest == nullptr || first->first < oldest->first)) oldest = &*first;
  }
  drop_answer(oldest->second);
}

void CallMemory::expire(Time now) {
  using namespace std::chrono_literals;
  constexpr std::size_t kNegligible = 4'096;
  constexpr std::size_t kSmallAnswer = 16;
  constexpr Duration kRetryOnItsWay = 2s;
  constexpr Duration kWithoutDeadline = 10min;
  if (bytes_ <= kNegligible || now < next_expiry_) return;
  next_expiry_ = now + 1s;
  for (auto& [name, caller] : callers_) {
    for (auto& [number, call] : caller.calls) {
      if (call.deadline == Time{}) call.deadline = now + kWithoutDeadline;
      if (call.body.size() > kSmallAnswer && now - kRetryOnItsWay > call.deadline) drop_answer(call);
    }
  }
}

Result<Bytes> CallMemory::answer_to(const protocol::CallNumber& call) const {
  const auto& known = callers_.at(call.caller).calls.at(call.number);
  if (known.code == ErrorCode{}) return known.body;
  return error_from_text(known.code, known.body, true);
}

void CallMemory::answer(const protocol::CallNumber& call, const Result<Bytes>& answer) {
  const auto caller = callers_.find(call.caller);
  if (caller == callers_.end()) return;
  const auto known = caller->second.calls.find(call.number);
  if (known == caller->second.calls.end()) return;  // its caller waits no more, or it is forgotten
  bytes_ -= known->second.body.size();
  known->second = {Seen::answered, answer ? ErrorCode{} : answer.error().code,
                   answer ? *answer : error_text(answer.error()), known->second.deadline};
  bytes_ += known->second.body.size();
}

/// Numbers are about times, so those of different callers can be compared. A caller is forgotten only if
/// there are too many, because that concerns all callers: see Seen::too_old.
void CallMemory::forget_oldest() {
  const bool whole_caller = callers_.size() > limits_.callers;
  const auto oldest = std::ranges::min_element(callers_, {}, [&](const auto& one) {
    const auto& calls = one.second.calls;
    if (whole_caller) return one.second.newest();
    return calls.empty() ? ~std::uint64_t{0} : calls.begin()->first;
  });
  auto& caller = oldest->second;
  if (!whole_caller) {
    caller.settled = caller.calls.begin()->first + 1;
    return drop_first(caller);
  }
  forget(oldest);
}

void CallMemory::forget(std::map<std::uint64_t, Caller>::iterator caller) {
  forgotten_ = std::max(forgotten_, caller->second.newest());
  while (!caller->second.calls.empty()) drop_first(caller->second);
  callers_.erase(caller);
}

void CallMemory::forget_callers_before(std::uint64_t number) {
  const auto is_open = [](const auto& call) { return call.second.state == Seen::open; };
  for (auto next = callers_.begin(); next != callers_.end();) {
    const auto caller = next++;
    if (caller->second.newest() < number && std::ranges::none_of(caller->second.calls, is_open))
      forget(caller);
  }
}

std::uint64_t CallMemory::newest() const {
  auto newest = forgotten_;
  for (const auto& [name, caller] : callers_) newest = std::max(newest, caller.newest());
  return newest;
}

void CallMemory::load(const Record& record) {
  forgotten_ = record.forgotten;
  if (now_ != 0) on_time(now_);
  for (const auto& from : record.callers) {
    auto& caller = callers_[from.caller];
    caller.settled = from.settled;
    for (const auto& call : from.calls) {
      const auto state = call.ended ? Seen::answered : Seen::lost;
      if (!caller.calls.emplace(call.number, Call{state, call.code, call.body}).second) continue;
      ++calls_;
      bytes_ += call.body.size();
    }
  }
}

void CallMemory::put(protocol::Writer& w) const {
  using protocol::detail::put_fields;
  w.array(callers_.size());
  for (const auto& [name, caller] : callers_) {
    w.array(3);  // the fields of KnownCaller
    w.uint(name);
    w.uint(caller.settled);
    w.array(caller.calls.size());
    for (const auto& [number, call] : caller.calls)
      put_fields(w, number, call.state == Seen::answered, call.code, call.body);
  }
  w.uint(forgotten_);
}

std::size_t CallMemory::encoded_size() const {
  constexpr std::size_t kOfACall = 24;
  constexpr std::size_t kOfACaller = 32;
  return bytes_ + calls_ * kOfACall + (callers_.size() + 1) * kOfACaller;
}

}  // namespace processhub::runtime
