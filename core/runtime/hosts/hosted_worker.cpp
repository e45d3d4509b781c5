#include "core/runtime/hosts/hosted_worker.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/text/strings.hpp"
#include "core/runtime/hosts/host_requests.hpp"
#include "core/worker/exclusive_handlers.hpp"
#include "processhub/detail/table_storage.hpp"

namespace processhub::runtime {

HostedWorker::HostedWorker(WorkerCell& cell, std::shared_ptr<HostSession> session, const Bytes& args)
    : cell_(cell), session_(std::move(session)), object_(session_->add_object(cell)) {
  cell.setup().host_loss.reset();  // a worker that is being passivated outlives the death of its host
  try {
    step("create", cell.id(), cell.worker_class()->type, host::Binary{args}, cell.recovered(),
         cell.durable() != nullptr);
  } catch (...) {
    session_->remove_object(object_);
    throw;
  }
}

HostedWorker::~HostedWorker() {
  try {
    if (session_->is_usable()) step("destroy");
  } catch (const std::exception& e) {
    cell_.engine().report(protocol::LogLevel::warn,
                          cell_.describe() + " failed in its destructor: " + e.what());
  }
  if (session_->is_usable()) session_->remove_object(object_);
  for (const auto& [number, open] : open_handlers_)
    open.reply->finish({ErrorCode::no_reply, "the handler dropped its Reply"});
}

void HostedWorker::on_notice(std::uint64_t object) {
  auto* self = static_cast<HostedWorker*>(static_cast<WorkerCell*>(running_code.turn)->hosted_object());
  if (self == nullptr || self->object_ != object) return;
  if (self->session_->is_usable()) self->session_->clear_wake(object);
  self->resume();
}

/// Only the host knows whose work has ended. It keeps that of other handlers until the transaction is over.
void HostedWorker::resume() {
  const auto* transaction = cell_.durable() != nullptr ? cell_.durable()->open_transaction() : nullptr;
  if (transaction == nullptr || !transaction->isolates) return step("resume");
  if (!std::exchange(has_deferred_resume_, true)) {
    auto later = std::make_unique<MailItem>();
    later->work = Posted{nullptr, [this] {
                           has_deferred_resume_ = false;
                           if (session_->is_usable()) session_->allow_extra_wake(object_);
                           resume();
                         }};
    cell_.exclusive_handlers().deferred.push_back(std::move(later));
  }
  const auto open =
      std::ranges::find(open_handlers_, transaction->run, [](const auto& one) { return one.second.run; });
  step("resume", open != open_handlers_.end() ? open->first : 0, !transaction->is_marked);
}

bool HostedWorker::has_tables() { return processhub::detail::current_table_storage() != nullptr; }

Bytes HostedWorker::save(bool for_store) {
  const bool is_last = !for_store && (cell_.freeze.how != Freeze::no || cell_.stopping);
  const bool with_view =
      for_store && cell_.durable() != nullptr && cell_.worker_class()->view.encode != nullptr;
  step("save", for_store, is_last, has_tables(), with_view);
  return std::move(state_);
}

/// Right after a save it usually needs no step.
Bytes HostedWorker::view() {
  if (!view_) step("view");
  return std::exchange(view_, std::nullopt).value_or(Bytes());
}

bool HostedWorker::may_move() const {
  if (has_may_move()) const_cast<HostedWorker*>(this)->step("may_move");
  return !has_may_move() || (flags_ & host::kDefersMove) == 0;
}

bool HostedWorker::is_waiting() const {
  return (flags_ & host::kHandlerWaits) != 0 || (awaits_spawned_ && (flags_ & host::kSpawnedWaits) != 0) ||
         session_->is_woken(object_);
}

bool HostedWorker::has_background_work() const {
  return (flags_ & (host::kHandlerWaits | host::kSpawnedWaits | host::kHasBackgroundWork)) != 0;
}

// -- messages

void HostedWorker::send_ahead(const protocol::PostedMessage& message) {
  PH_CHECK(cell_.durable() == nullptr && !has_run_ahead());
  if (batch_.messages.empty()) batch_.messages.emplace_back();
  const bool is_call = !message.shared && wants_answer(message);
  const auto* handler = is_call ? nullptr : cell_.worker_class()->find(message.message);
  const bool outcome_only = handler != nullptr && handler->answers_later;
  batch_.messages.push_back(
      {message.message, {message.content()}, is_call || outcome_only, message.named_reply, outcome_only});
}

std::uint32_t HostedWorker::end_batch() {
  PH_CHECK(batch_.next <= batch_.end);
  const auto& death = session_->death();
  const auto end =
      death ? std::clamp(std::min(death->last_step, batch_.end) + 1, batch_.next, batch_.end) : batch_.next;
  const auto begun = end - batch_.next;
  batch_.messages.clear();
  batch_.next = batch_.end = 0;
  return static_cast<std::uint32_t>(begun);
}

void HostedWorker::ignore_next() {
  PH_CHECK(has_run_ahead());
  Delivery nobody{};
  await(batch_.next++, &nobody);
  if ((flags_ & host::kSkipsRest) != 0) batch_.end = batch_.next;
}

void HostedWorker::handle(Delivery& delivery) {
  if (!has_run_ahead()) {
    auto& messages = batch_.messages;
    const auto count = std::max<std::size_t>(messages.size(), 1);
    const auto first = begin_steps(count);
    messages.resize(count);
    messages.front() = {delivery.message,
                        {delivery.body},
                        delivery.reply != nullptr,
                        delivery.named_reply,
                        delivery.outcome_only};
    host::append_frame(session_->connection().out(), "messages", first, object_, messages);
    messages.clear();
    batch_.next = first;
    batch_.end = first + count;
  }
  const auto number = batch_.next++;
  const auto run = running_code.handler;
  await(number, &delivery);
  if ((flags_ & host::kSkipsRest) != 0) batch_.end = batch_.next;
  if (!delivery.reply) return;
  const auto* handler = cell_.worker_class()->find(delivery.message);
  if (handler != nullptr && handler->answers_later)
    open_handlers_.emplace(number, OpenHandler{std::move(delivery.reply), &handler->name, run});
}

// -- steps

std::uint64_t HostedWorker::begin_steps(std::uint64_t count) {
  if (!session_->is_usable()) lose(host::Progress::kNobody);
  PH_CHECK(!has_run_ahead());  // the host's next frames belong to the rest of the batch
  if (const auto& trace = present_trace()) host::append_trace(session_->connection().out(), trace);
  return session_->number_steps(count);
}

void HostedWorker::await(std::uint64_t number, Delivery* delivery, bool loads) {
  view_.reset();
  std::optional<std::string> thrown;
  try {
    session_->connection().begin_step(loads);
    thrown = serve_until_end(number, delivery);
  } catch (const std::exception& fault) {
    session_->fail(fault, number, object_);
    lose(number);
  }
  if (!thrown) return;
  batch_.end = batch_.next;
  throw std::runtime_error(*thrown);
}

/// Returns what the worker has thrown.
std::optional<std::string> HostedWorker::serve_until_end(std::uint64_t number, Delivery* delivery) {
  Requests requests(*this, number, delivery);
  for (;;) {
    auto frame = session_->read();
    const auto oversize = session_->connection().oversize();
    if (frame.kind() == "done") {
      const auto before = std::exchange(flags_, frame.next<std::uint32_t>());
      if (((before ^ flags_) & host::kHandlerWaits) != 0)
        session_->set_handler_waits(object_, (flags_ & host::kHandlerWaits) != 0);
      if (!oversize.empty() && delivery == nullptr) return "its state " + oversize + " (max_state)";
      state_ = frame.text();
      view_ = frame.next<std::optional<Bytes>>();
      if ((flags_ & host::kSpawnedWaits) == 0) awaits_spawned_ = true;
      return requests.failure();
    }
    if (frame.kind() == "threw") {
      if (!oversize.empty()) return "an exception whose text " + oversize;
      auto why = shortened(frame.text(), kLongestError);
      const auto stack = frame.text();
      if (!stack.empty()) cell_.engine().report(protocol::LogLevel::warn, cell_.describe() + " has thrown:");
      session_->log_stack(stack, protocol::LogLevel::warn);
      return why;
    }
    oversize.empty() ? requests.serve(frame) : requests.refuse_oversize(frame, oversize);
  }
}

void HostedWorker::lose(std::uint64_t step) {
  PH_CHECK(session_->death());
  const auto& death = *session_->death();
  const bool is_suspect = death.suspect == object_;
  const bool had_begun = step != host::Progress::kNobody && death.last_step >= step;
  // One handler must fail, or a durable worker would repeat all of them for ever.
  if (is_suspect && death.counts && !had_begun && !open_handlers_.empty())
    running_code.handler = open_handlers_.begin()->second.run;
  cell_.setup().host_loss = HostLoss{is_suspect, is_suspect && death.counts, had_begun};
  throw std::runtime_error("its host " + death.cause);
}

}  // namespace processhub::runtime
