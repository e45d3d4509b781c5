// What a turn does differently for a worker in a host: it sends messages in batches, and gives back those
// that a dead host has left unhandled.
#include <utility>

#include "core/api/error_text.hpp"
#include "core/base/check.hpp"
#include "core/base/mutation.hpp"
#include "core/worker/hosted_object.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

/// True if nothing is decided for this message between the mailbox and its handler, or after it.
bool WorkerTurn::may_share_batch(const MailItem& item) const {
  const auto* message = std::get_if<protocol::PostedMessage>(&item.work);
  if (message == nullptr || message->trace || has_system_prefix(message->message)) return false;
  const auto* handler = cell_->worker_class()->find(message->message);
  if (handler == nullptr) return cell_->worker_class()->raw != nullptr;
  return !handler->transactional && (!handler->answers_later || !cell_->is_exclusive(*handler));
}

/// A durable worker's messages go one by one, because each is deduplicated first.
MailQueue WorkerTurn::send_ahead(const MailItem& first) {
  constexpr std::uint32_t kMostWeight = 1'024;  // 64 KiB
  MailQueue ahead;
  if (cell_->durable() != nullptr || cell_->freeze.how != Freeze::no || !may_share_batch(first)) return ahead;
  while (items_ + ahead.size() + 1 < runner_->batch && ahead.weight() < kMostWeight) {
    auto item = cell_->turn().next_item_if([this](const MailItem& next) { return may_share_batch(next); });
    if (!item) break;
    cell_->hosted_object()->send_ahead(std::get<protocol::PostedMessage>(item->work));
    ahead.push_back(std::move(item));
  }
  return ahead;
}

bool WorkerTurn::run_hosted(MailItem& first) {
  auto ahead = send_ahead(first);
  if (ahead.empty()) return run_item(first);
  cell_->setup().has_sent_ahead = true;
  bool fine = run_item(first);
  auto& object = *cell_->hosted_object();
  for (; fine && object.has_run_ahead() && !cell_->given_up(); ++items_) {
    PH_CHECK(!ahead.empty());
    auto item = ahead.pop_front();
    fine = run_item(*item);
    MailStock::empty(*item);
    used_.push_back(std::move(item));
  }
  while (fine && object.has_run_ahead()) fine = guarded({"a handler"}, [&] { object.ignore_next(); });
  // A message is handled at most once, so these must not reach the next activation.
  auto begun = object.end_batch();
  PH_CHECK(begun <= ahead.size() && (begun == 0 || !fine));
  if (mutated(Mutation::repeats_host_step)) begun = 0;
  for (; begun > 0; --begun)
    engine_.discard(cell_->id(), std::get<protocol::PostedMessage>(ahead.pop_front()->work),
                    {ErrorCode::worker_crashed, cell_->describe() + kCrashedBecause + why_});
  if (!cell_->given_up()) cell_->turn().put_back(std::exchange(ahead, {}));
  cell_->setup().has_sent_ahead = false;
  if (!cell_->given_up()) return fine;
  ahead.append(cell_->turn().unload_batch());  // it may have been given up just before they were put back
  for (auto& message : ahead.take_messages())
    engine_.drop_message(*cell_, message,
                         {ErrorCode::unknown, cell_->describe() + " was stopped in a long handler"});
  return fine;
}

/// The workers of a host share its thread, so one slow handler ends the turn if another worker waits.
/// Otherwise several handlers share the save at the end of a turn.
bool WorkerTurn::has_had_its_share(std::uint32_t items) {
  constexpr std::uint32_t kSharedBySave = 16;
  return items > 0 && took_long(engine_.executor().now()) &&
         (runner_->others_wait->load(std::memory_order_relaxed) || items >= kSharedBySave);
}

/// True: the host has died through no fault of this message, and the next activation gets it.
bool WorkerTurn::give_back(protocol::PostedMessage& message, CallerReply* answer) {
  const auto& loss = cell_->setup().host_loss;
  auto* const durable = cell_->durable();
  if (!loss || loss->is_own_exception()) return false;
  if (loss->had_begun && durable == nullptr && !mutated(Mutation::repeats_host_step)) return false;
  if (answer != nullptr && answer->done()) return false;
  PH_CHECK(!unhandled_);
  if (answer != nullptr) answer->abandon();
  if (durable != nullptr)
    durable->keep_unhandled(std::move(message));
  else
    unhandled_ = std::make_unique<protocol::PostedMessage>(std::move(message));
  return true;
}

}  // namespace processhub::runtime
