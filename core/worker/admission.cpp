#include "core/worker/admission.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/mutation.hpp"
#include "core/worker/exclusive_handlers.hpp"
#include "core/worker/transitions.hpp"
#include "core/worker/worker_engine.hpp"
#include "core/worker/worker_turn.hpp"

namespace processhub::runtime {

namespace {

constexpr std::uint32_t kPilingUp = 64;  // items in the mailbox of a worker that has not had its turn yet
constexpr int kMaxInlineDepth = 4;       // inline handlers that deliver to inline handlers; deeper ones queue
constexpr std::size_t kSmallBody = 64 * 1024;

/// The handler to run on the delivering thread, if the gate allows it.
const HandlerEntry* inline_handler(const WorkerCell& cell, const protocol::PostedMessage& message) {
  if (!cell.setup().has_inline_handlers || cell.state != CellState::idle || cell.durable() != nullptr ||
      !cell.begun.up || cell.passivated() || !cell.inlines.allowed())
    return nullptr;
  const auto* handler = cell.worker_class()->find(message.message);
  if (handler == nullptr || !handler->run_inline || (handler->answers_later && cell.is_exclusive(*handler)))
    return nullptr;
  return turn_depth() < kMaxInlineDepth ? handler : nullptr;
}

[[gnu::always_inline]] inline std::unique_ptr<MailItem> item_of(const WorkerTable::Locked& shard,
                                                                protocol::PostedMessage& message,
                                                                const WorkerEngine& engine) {
  const bool is_timed = shard->sampler.is_due() || message.trace;
  auto item = shard->stock.take(message);
  const auto& clock = engine.executor();
  item->queued = {(is_timed ? shard->sampler.note(clock.now()) : clock.rough_now()).count(), is_timed};
  return item;
}

/// A doorbell neither waits behind calls nor delays them. True: it has rung, and the lock is released.
bool rings_past_mailbox(WorkerTable::Locked& shard, const CellPtr& cell,
                        const protocol::PostedMessage& message) {
  if (!is_doorbell(message) || !cell->begun.up || cell->passivated()) return false;
  const auto kept = CellPtr(cell.get());  // the table may release it
  shard.unlock();
  auto* const durable = kept->durable();
  durable->post([durable, was_edited = message.body == kInboxEdited] { durable->on_doorbell(was_edited); });
  return true;
}

/// Only deliver() knows what to do with those.
bool is_own_message(const WorkerCell& cell, const protocol::PostedMessage& message) {
  return (cell.durable() != nullptr && is_doorbell(message)) || (cell.setup().entity && is_stop(message));
}

void reverse(MailQueue& queue) {
  MailQueue reversed;
  while (auto item = queue.pop_front()) reversed.prepend(MailQueue(std::move(item)));
  queue = std::move(reversed);
}

}  // namespace

Admission::Admission(WorkerEngine& engine, const HubConfig& config)
    : engine_(engine),
      most_messages_(std::max(1U, config.mailbox_limit)),
      most_bytes_(config.mailbox_bytes),
      policy_(config.mailbox_policy == "block"         ? Policy::block
              : config.mailbox_policy == "drop_oldest" ? Policy::drop_oldest
                                                       : Policy::reject),
      full_{ErrorCode::overloaded, "the worker's mailbox is full (mailbox_limit is " +
                                       std::to_string(most_messages_) + ", mailbox_bytes " +
                                       std::to_string(most_bytes_) + ")"} {}

bool Admission::deliver(std::uint64_t serial, protocol::PostedMessage& message, Path path,
                        EffectsLeft& left) {
  auto shard = engine_.table().lock(serial);
  for (;;) {
    const auto* found = shard->find(serial);
    if (found == nullptr || !accepts(**found, path)) return false;
    if ((*found)->durable() != nullptr && rings_past_mailbox(shard, *found, message)) return true;
    if ((*found)->setup().entity && is_stop(message)) watch_stop(**found);
    // A subscription posts only a few reports at a time, and needs them most when its mailbox is full.
    if (!full(**found, message) || message.is_loss_report()) {
      admit(shard, *found, message, left);
      return true;
    }
    if (policy_ == Policy::block && may_wait(**found, path)) {
      shard.wait_for_room();
      continue;
    }
    const CellPtr cell = *found;
    if (policy_ != Policy::drop_oldest) {
      shard.unlock();
      engine_.drop_message(*cell, message, full_);
      return true;
    }
    auto dropped = make_room(*cell, message);
    admit(shard, cell, message, left);
    for (auto& oldest : dropped.take_messages()) engine_.drop_message(*cell, oldest, full_);
    return true;
  }
}

bool Admission::accepts(const WorkerCell& cell, Path path) const {
  if (engine_.closing() || cell.state == CellState::frozen) return false;
  return path == Path::loop || (cell.direct && !engine_.gate().closed());
}

/// The last message may exceed the bytes, and small messages have some room behind large ones.
bool Admission::full(const WorkerCell& cell, const protocol::PostedMessage& message) const {
  const auto* activity = cell.activity();
  // Decided without reading what the turn writes.
  if (activity == nullptr || (!activity->large_batch && !half_full(activity->inbox))) return false;
  if (cell.messages() >= most_messages_) return true;
  return cell.mailbox_bytes() >= most_bytes_ + (message.content().size() <= kSmallBody ? most_bytes_ / 8 : 0);
}

/// A durable worker may take nothing for as long as its store is unavailable.
bool Admission::may_wait(const WorkerCell& cell, Path path) const {
  return path == Path::direct && cell.durable() == nullptr && turn_depth() == 0 && !engine_.on_loop_thread();
}

/// Returns the oldest messages, which it has taken out.
MailQueue Admission::make_room(WorkerCell& cell, const protocol::PostedMessage& message) const {
  const auto may_drop = [](const protocol::PostedMessage& one) { return !one.is_loss_report(); };
  MailQueue dropped;
  while (full(cell, message)) {
    auto oldest = cell.turn().pop_message_if(may_drop);
    if (!oldest) oldest = cell.activity()->inbox.pop_message_if(may_drop);
    if (!oldest) break;  // the running turn has it
    dropped.push_back(std::move(oldest));
  }
  return dropped;
}

/// An exclusive handler waits, so only a probe is due. Releases the lock.
void Admission::hold_back(WorkerTable::Locked& shard, const CellPtr& cell, protocol::PostedMessage& message) {
  const bool is_probe = is_cycle_probe(message, *cell->worker_class());
  auto& activity = *cell->activity();
  (is_probe ? activity.overtaking : activity.inbox).push_back(item_of(shard, message, engine_));
  shard->note_mail(*cell);
  if (is_probe && cell->state == CellState::idle) return engine_.queue(shard, cell);
  shard.unlock();
}

/// Releases the lock.
void Admission::admit(WorkerTable::Locked& shard, const CellPtr& cell, protocol::PostedMessage& message,
                      EffectsLeft& left) {
  auto& inbox = cell->activity_from(shard->activities).inbox;
  if (cell->activity()->is_exclusive()) [[unlikely]]
    return hold_back(shard, cell, message);
  if (const auto* handler = inline_handler(*cell, message)) {
    if (const auto now = engine_.executor().now(); engine_.gate().may_run(now)) {
      cell->state = CellState::running;
      WorkerTurn turn(engine_, cell, nullptr);
      shard.unlock();
      if (left.ready() != nullptr) left.ready()->schedule();  // the handler may take long
      if (!turn.run_inline(message, *handler, now, left)) throw LoopTenure::Revoked();
      return;
    }
  }
  const bool will_answer = wants_answer(message) && cell->durable() == nullptr;
  inbox.push_back(item_of(shard, message, engine_));
  if (mutated(Mutation::mail_jumps_the_queue)) reverse(inbox);
  for (auto taken = 1U; taken < engine_.limits().turn_batch && !left.empty(); ++taken, left.pop_post()) {
    auto* next = left.next_to(cell->serial());
    if (next == nullptr || full(*cell, *next) || is_own_message(*cell, *next)) break;
    inbox.push_back(item_of(shard, *next, engine_));
  }
  shard->note_mail(*cell);
  if (cell->state == CellState::idle) {
    if (left.ready() == nullptr || inbox.size() >= kPilingUp) return engine_.queue(shard, cell);
    cell->state = CellState::queued;
    CellPtr ready = cell;
    shard.unlock();
    return left.ready()->add(std::move(ready), will_answer);
  }
  const bool is_queued = cell->state == CellState::queued;
  const bool piles_up = is_queued && inbox.size() == kPilingUp;
  shard.unlock();
  // A worker with several messages must not wait while the rest of the frame fills its mailbox.
  if (left.ready() != nullptr && is_queued) left.ready()->schedule();
  if (piles_up) engine_.executor().on_mail_piling_up();
}

}  // namespace processhub::runtime
