#include "core/worker/durable/idempotency_keys.hpp"

#include "core/api/error_text.hpp"
#include "core/base/check.hpp"
#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::runtime {

store::Key key_with_answer(const CallKey& key, const Result<Bytes>& answer, Duration retention) {
  store::Key stored{*key.name, key.request, static_cast<std::uint64_t>(retention.count()),
                    answer ? ErrorCode{} : answer.error().code,
                    answer ? *answer : error_text(answer.error())};
  if (stored.answer.size() <= kMaxKeptAnswer) return stored;
  // An error is shortened instead, because `no_reply` would look like a success.
  stored.answer =
      answer ? "the call with this idempotency key was handled, and its answer of over 64 KiB was not kept"
             : shortened(stored.answer, kLongestError);
  if (answer) stored.outcome = ErrorCode::no_reply;
  return stored;
}

Result<Bytes> IdempotencyKeys::Known::answer_to(const CallKey& key) const {
  if (key.request != stored.request) return key_reused();
  if (stored.outcome == ErrorCode{}) return stored.answer;
  return error_from_text(stored.outcome, stored.answer, true);
}

void IdempotencyKeys::look_up(const std::vector<KeyPtr>& keys) {
  PH_CHECK(!is_reading_);
  std::erase_if(keys_, [this](const auto& one) { return !one.second || !is_needed(*one.second); });
  store::ReadKeys read{saves_.claim.id, {}, filter_.limit_for_next_read()};
  for (const auto& key : keys)
    if (keys_.try_emplace(*key).second) read.names.push_back(*key);
  is_reading_ = true;
  saves_.ask(std::move(read), [this](const store::ReadKeys::Answer& answer) {
    is_reading_ = false;
    if (mutated(Mutation::forgets_keys)) return;
    if (answer.hashes) filter_.load(*answer.hashes);
    for (const auto& row : answer.keys) keys_.at(row.key.name) = Known{row.key};
  });
}

const IdempotencyKeys::Known* IdempotencyKeys::find(const KeyName& key) const {
  const auto found = keys_.find(key);
  return found != keys_.end() && found->second ? &*found->second : nullptr;
}

void IdempotencyKeys::begin(const CallKey& key, Call call) {
  const auto [found, is_new] = keys_.try_emplace(*key.name);
  PH_CHECK(!is_reading_ && (is_new ? filter_.lacks(*key.name) : !found->second) && saves_.has_changes());
  filter_.add(*key.name);
  found->second = Known{{.request = key.request}, call, saves_.due()};
}

void IdempotencyKeys::answer(const CallKey& key, const Result<Bytes>& answer) {
  PH_CHECK(saves_.has_changes());
  keys_.at(*key.name) = Known{key_with_answer(key, answer, retention_), {}, saves_.due()};
}

std::vector<store::Key> IdempotencyKeys::unsaved() const {
  constexpr const char* kLost =
      "the call with this idempotency key was begun, and its worker moved or ended before it answered";
  std::vector<store::Key> all;
  for (const auto& [name, known] : keys_) {
    if (!known || known->revision <= saves_.begun()) continue;
    all.push_back(known->open ? key_with_answer({boxed(name), known->stored.request},
                                                Error{ErrorCode::unknown, kLost}, retention_)
                              : known->stored);
  }
  return all;
}

/// Keys that were only read stay for the calls in the mailbox, until the next read.
void IdempotencyKeys::forget_saved() {
  std::erase_if(keys_, [this](const auto& one) {
    return one.second && one.second->revision != 0 && !is_needed(*one.second);
  });
}

}  // namespace processhub::runtime
