#include "core/worker/durable/deduplication.hpp"

#include <algorithm>

#include "core/api/error_text.hpp"
#include "core/base/check.hpp"

namespace processhub::runtime {

namespace {

const protocol::CallNumber* callers_number(const HandlerRun& run) {
  const auto& number = run.message->number;
  return run.reply && number && !number->of_a_life ? number.get() : nullptr;
}

/// Only such a handler can be lost half done.
bool may_run_again(const protocol::CallNumber& call, const HandlerEntry* handler) {
  return handler != nullptr && (call.idempotent || handler->of_workflow) && handler->answers_later &&
         !handler->transactional;
}

/// The handler's effects stay, so no repeat can get another answer. Its code must not invite one.
Result<Bytes> kept_error(const Error& error) {
  if (!error.answered || !is_passing(error)) return processhub::detail::as_answer(error);
  auto kept = as_final(error);
  kept.code = ErrorCode::invalid;
  return processhub::detail::as_answer(std::move(kept));
}

}  // namespace

bool Deduplication::admit(HandlerRun& run) {
  const auto* call = callers_number(run);
  if (call != nullptr && run.answers_later() && memory.look_up(*call) == CallMemory::Seen::open) {
    memory.deduplicate(*call, run.message->until);
    retries_[{call->caller, call->number}].push_back(run.reply);
    return false;
  }
  const bool has_key =
      call != nullptr && run.message->key && !run.reads && !ignores_keys(run.handler) && !saves_.is_passive();
  if (has_key) run.key = run.message->call_key();
  if (has_key && answers_by_key(run, *call)) return false;
  auto known = !run.reads        ? enter(run)
               : call != nullptr ? known_answer(*call, {}, run.handler)
                                 : std::nullopt;
  if (!known && has_key) {
    run.key_use = KeyUse::first;
    keys->begin(run.key, {call->caller, call->number});
  }
  if (!known) return true;
  if (run.reply) output_.answer(run.reply, std::move(*known));
  return false;
}

/// The library's own retry is answered from the memory of calls, which also has exceptions and large answers.
bool Deduplication::answers_by_key(HandlerRun& run, const protocol::CallNumber& call) {
  PH_CHECK(keys && keys->is_looked_up(*run.key.name));
  const auto* known = keys->find(*run.key.name);
  if (known == nullptr || memory.look_up(call) == CallMemory::Seen::answered) return false;
  run.key_use = known->stored.request == run.key.request ? KeyUse::repeated : KeyUse::reused;
  if (known->open && run.key_use == KeyUse::repeated)
    retries_[*known->open].push_back(run.reply);
  else
    output_.answer(run.reply, known->answer_to(run.key));
  return true;
}

bool Deduplication::admit_effect(HandlerRun& run) {
  if (std::exchange(run.reads, false)) run.known_answer = enter(run);
  return !run.known_answer;
}

std::optional<Result<Bytes>> Deduplication::enter(HandlerRun& run) {
  if (saves_.is_passive())
    return Error{ErrorCode::refused, "this instance of '" + saves_.claim.id +
                                         "' is passive and runs const handlers only; call the active one"};
  auto& message = *run.message;
  if (!seen.is_new_publication(message) || !seen.number(message))
    return Error{ErrorCode::unknown, "the call was handled, but its answer is lost"};
  saves_.change();
  const auto* call = callers_number(run);
  if (call == nullptr) return std::nullopt;
  const auto state = memory.deduplicate(*call, message.until);
  if (state != CallMemory::Seen::never &&
      !(may_run_again(*call, run.handler) && memory.reopen(*call, run.handler->of_workflow)))
    return answer_to_retry(*call, state);
  run.call = message.number;
  run.is_repeat = state != CallMemory::Seen::never;
  return std::nullopt;
}

std::optional<Result<Bytes>> Deduplication::known_answer(const protocol::CallNumber& call, const CallKey& key,
                                                         const HandlerEntry* handler) const {
  using enum CallMemory::Seen;
  const auto state = call.of_a_life ? never : memory.look_up(call);
  const bool reads = handler != nullptr && handler->reads;
  if (const auto* known = key.name && keys && !reads && state != answered ? keys->find(*key.name) : nullptr)
    if (!known->open) return known->answer_to(key);
  if (state == never || state == open || (state != answered && reads)) return std::nullopt;
  return answer_to_retry(call, state);
}

Result<Bytes> Deduplication::answer_to_retry(const protocol::CallNumber& call, CallMemory::Seen state) const {
  if (state == CallMemory::Seen::answered) return memory.answer_to(call);
  return Error{ErrorCode::unknown,
               state == CallMemory::Seen::too_old
                   ? "the call may have been handled: the child has forgotten callers that called later. "
                     "If this repeats, check the caller's clock"
                   : "the call was begun, and its worker moved or ended before it answered",
               true};
}

void Deduplication::answer(HandlerRun& run, Result<Bytes>&& result) {
  if (run.call) {
    saves_.change();
    if (run.key_use == KeyUse::first) {
      result ? keys->answer(run.key, result) : keys->answer(run.key, kept_error(result.error()));
      if (!result) result = processhub::detail::as_answer(result.error());  // as each repeat gets it
    }
    memory.answer(*run.call, result);
    if (auto waiting = retries_.extract({run.call->caller, run.call->number}))
      for (auto& retry : waiting.mapped()) output_.answer(std::move(retry), Result<Bytes>(result));
    while (auto joined = joined_.extract({run.call->caller, run.call->number}))
      unsaved_.emplace_back(std::move(joined.mapped())).revision = saves_.due();
  }
  output_.answer(run.reply, std::move(run.known_answer ? *run.known_answer : result));
}

void Deduplication::keep(const HandlerRun& run) {
  const auto* call = run.is_of_workflow() ? callers_number(run) : nullptr;
  if (call != nullptr && memory.look_up(*call) == CallMemory::Seen::open)
    joined_.emplace(std::pair(call->caller, call->number),
                    UnsavedMessage{saves_.due(), std::move(*run.message), run.reply, run.number});
  else if (saves_.due() > saves_.done())
    unsaved_.push_back(
        {saves_.due(), std::move(*run.message), run.reply, run.reads || run.known_answer ? 0 : run.number});
}

void Deduplication::forget_saved() {
  if (keys) keys->forget_saved();
  PH_CHECK_COSTLY(std::ranges::is_sorted(unsaved_, {}, &UnsavedMessage::revision));
  unsaved_.erase(unsaved_.begin(),
                 std::ranges::upper_bound(unsaved_, saves_.done(), {}, &UnsavedMessage::revision));
}

bool Deduplication::spare_messages(std::uint64_t revision, bool has_other_work) {
  std::vector<UnsavedMessage*> in_save;
  const auto collect = [&](UnsavedMessage& one) {
    if (one.revision == revision && one.run != 0) in_save.push_back(&one);
  };
  std::ranges::for_each(unsaved_, collect);
  for (auto& [call, one] : joined_) collect(one);
  const bool is_shared = has_other_work || in_save.size() > 1;
  bool has_spared = false;
  for (auto* one : in_save) {
    if (!one->message.number || one->message.is_suspect() || (one->reply && !is_shared)) continue;
    protocol::CallNumber number = *one->message.number;
    number.is_suspect = has_spared = true;
    one->message.number = boxed(number);
    one->run = 0;
  }
  return has_spared;
}

std::vector<UnsavedMessage> Deduplication::take_unsaved(
    const std::function<bool(const UnsavedMessage&)>& wanted) {
  std::vector<UnsavedMessage> taken;
  for (auto& one : std::exchange(unsaved_, {})) (wanted(one) ? taken : unsaved_).push_back(std::move(one));
  for (auto& [call, one] : std::exchange(joined_, {}))
    wanted(one) ? taken.push_back(std::move(one)) : static_cast<void>(joined_.emplace(call, std::move(one)));
  return taken;
}

}  // namespace processhub::runtime
