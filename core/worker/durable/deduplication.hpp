// Deduplication: makes one durable activation handle each call, cast and publication once. It also keeps the
// messages that no stored save covers, which the next activation handles again. Turns of the worker only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/worker/durable/call_memory.hpp"
#include "core/worker/durable/handler_runs.hpp"
#include "core/worker/durable/held_output.hpp"
#include "core/worker/durable/idempotency_keys.hpp"
#include "core/worker/durable/seen_messages.hpp"

namespace processhub::runtime {

/// A message that has been handled, until that is stored.
struct UnsavedMessage {
  std::uint64_t revision = 0;
  protocol::PostedMessage message{};
  std::shared_ptr<OpenReply> reply{};
  std::uint64_t run = 0;  ///< 0: it has changed nothing
};

/// The id of a workflow is the idempotency key of its start.
inline bool ignores_keys(const HandlerEntry* handler) {
  return handler != nullptr && handler->of_workflow && handler->answers_later;
}

class Deduplication {
 public:
  /// `activation`: identifies it in the whole cluster.
  Deduplication(Saves& saves, HeldOutput& output, const CallMemory::Limits& limits, std::uint64_t activation)
      : memory(limits), seen(activation), saves_(saves), output_(output) {}

  // Both are part of the record.
  CallMemory memory;
  SeenMessages seen;
  std::unique_ptr<IdempotencyKeys> keys{};  ///< null until the first call with a key

  /// False: the handler must not run, and a caller gets its answer from here.
  bool admit(HandlerRun& run);
  /// A const handler is about to have a stored effect, so its message is no read. False: drop the effect.
  bool admit_effect(HandlerRun& run);
  /// What a retry is answered with. Nothing: the call is new, still open, or may run again.
  std::optional<Result<Bytes>> known_answer(const protocol::CallNumber& call, const CallKey& key,
                                            const HandlerEntry* handler) const;
  /// The handler of an admitted call has ended.
  void answer(HandlerRun& run, Result<Bytes>&& result);

  /// Takes the message of a run whose handler has returned, thrown or been skipped.
  void keep(const HandlerRun& run);
  /// The host has died through no fault of this message. No save covers it.
  void keep_unhandled(protocol::PostedMessage&& message) {
    unsaved_.push_back({saves_.begun() + 1, std::move(message)});
  }
  std::size_t unsaved() const { return unsaved_.size(); }
  void forget_saved();
  /// This save has failed, and any of its messages may be innocent. So each is handled again, with a save of
  /// its own. A call that was the only work of the save is not spared. False: no message is spared.
  bool spare_messages(std::uint64_t revision, bool has_other_work);
  std::vector<UnsavedMessage> take_unsaved(const std::function<bool(const UnsavedMessage&)>& wanted);

 private:
  bool answers_by_key(HandlerRun& run, const protocol::CallNumber& call);
  /// Enters a message that changes the state. An answer: it is a duplicate, or cannot be handled here.
  std::optional<Result<Bytes>> enter(HandlerRun& run);
  Result<Bytes> answer_to_retry(const protocol::CallNumber& call, CallMemory::Seen state) const;

  Saves& saves_;
  HeldOutput& output_;
  /// The retries of open calls, by caller and number.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<std::shared_ptr<OpenReply>>> retries_{};
  std::vector<UnsavedMessage> unsaved_{};  ///< in order
  /// The calls that wait for the end of a workflow. Whatever is saved, the next activation gets them again.
  std::multimap<std::pair<std::uint64_t, std::uint64_t>, UnsavedMessage> joined_{};
};

}  // namespace processhub::runtime
