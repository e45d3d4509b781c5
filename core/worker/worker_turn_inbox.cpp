// What a turn does with the messages that come from the store: sent messages, and reminders.
#include <string>
#include <utility>

#include "core/api/sending.hpp"
#include "core/base/text/strings.hpp"
#include "core/worker/exclusive_handlers.hpp"
#include "core/worker/worker_turn.hpp"
#include "processhub/message.hpp"

namespace processhub::runtime {

/// A delayed message that is due goes to the end of the inbox, whose rules then apply to it.
bool WorkerTurn::run_reminders() {
  return cell_->run_reminders([this](protocol::PostedMessage& reminder) {
    auto delayed = reminder.message == kSendMessage ? decode<SendEnvelope>(reminder.body) : Error{};
    if (!delayed) return handle(reminder, nullptr, "a reminder");
    cell_->send_with_save(
        {cell_->id(), 0, std::move(delayed->tag), std::move(delayed->message), std::move(delayed->body)});
    return true;
  });
}

/// Before the mailbox, and for a limited time, so that neither starves the other.
WorkerTurn::Step WorkerTurn::run_inbox(DurableTransactions& transactions) {
  constexpr std::chrono::milliseconds kShare{1};
  auto& inbox = transactions.inbox;
  if (inbox.is_idle()) return Step::done;
  transactions.now = cell_->wall_clock();
  const auto until = engine_.executor().steady_now() + kShare;
  for (std::uint32_t count = 0; count < engine_.limits().turn_batch; ++count) {
    auto* message = cell_->takes_sent_messages() && !engine_.closing() ? inbox.next() : nullptr;
    if (message == nullptr || !engine_.gate().may_run() || engine_.executor().steady_now() > until) break;
    if (take_without_handler(inbox, *message)) continue;
    const auto* handler = cell_->worker_class()->find(message->name);
    if (!inbox.may_begin(handler != nullptr && handler->answers_later)) break;
    if (const auto step = handle_sent(inbox, *message, handler); step != Step::done) return step;
  }
  return Step::done;
}

/// True: the message is delayed, or the class has no handler for it.
bool WorkerTurn::take_without_handler(Inbox& inbox, store::Message& message) {
  if (message.delay != 0) {
    const SendEnvelope delayed{std::move(message.name), std::move(message.body), 0, message.tag};
    // Reminders that are due at once run in the order of their names.
    const auto number = std::to_string(message.number);
    const auto name =
        std::string(kSendMessage) + '/' + std::string(20 - number.size(), '0') + number + '/' + message.tag;
    cell_->durable()->reminders().set(
        {name, message.sent + message.delay, std::string(kSendMessage), encode(delayed)});
    return inbox.take(), true;
  }
  const auto& type = *cell_->worker_class();
  if (type.raw != nullptr || type.find(message.name) != nullptr) return false;
  inbox.refuse("the class has no handler for it; it has: " +
               listed(type.handlers, std::mem_fn(&HandlerEntry::name)));
  return true;
}

WorkerTurn::Step WorkerTurn::handle_sent(Inbox& inbox, store::Message& sent, const HandlerEntry* handler) {
  protocol::PostedMessage message{sent.name, std::move(sent.body)};
  if (const auto trace = trace_in_tag(sent.tag)) message.trace = std::make_shared<const Trace>(trace);
  auto measured = measure(message, handler);
  if (const auto now = cell_->durable()->transactions().now; measured.timing && now > sent.sent)
    measured.timing->queued = measured.timing->began - Duration(now - sent.sent);
  const TraceScope scope(measured.timing ? measured.timing->trace : Trace());
  Delivery delivery{message.message, message.body, false, inbox.begin(handler)};
  note_handled(message);
  ++handled_;
  const auto step = user_code("a handler", [&] {
    const InPlace here({"a handler", handler != nullptr ? &handler->name : &message.message});
    if (handler != nullptr) cell_->turn().show(running_code.place, cell_->turn().running().since);
    if (const auto& before = engine_.options().before_handler) before(*cell_, message);
    if (handler == nullptr) return cell_->worker_class()->raw(cell_->worker(), delivery);
    if (!handler->answers_later) return handler->invoke(cell_->worker(), delivery);
    cell_->exclusive_handlers().run(*handler, message, delivery);
  });
  if (step == Step::given_up) return step;
  if (step == Step::done) inbox.on_returned();
  end_cast(measured, step == Step::done && inbox.failure().empty(), std::nullopt);
  return step;
}

/// A handler that has returned an error is undone like one that has thrown.
void WorkerTurn::end_turn_of_inbox(DurableLife& durable, Inbox& inbox) {
  const auto* ending = cell_->ending();
  if (ending != nullptr && ending->exit == protocol::WorkerExit::crashed) return;
  if (!inbox.failure().empty()) return cell_->end_with(protocol::WorkerExit::crashed, inbox.failure());
  if (ending != nullptr && inbox.is_open())
    return cell_->end_with(protocol::WorkerExit::crashed,
                           "the worker ended itself before the handler had ended");
  if (cell_->takes_sent_messages() && inbox.next() != nullptr)
    DurableLife::Handle(durable).post([](DurableLife&) {});
}

/// Null: the message is no stop of this entity.
const HandlerEntry* WorkerTurn::stop_handler(const protocol::PostedMessage& message) const {
  if (!cell_->setup().entity || message.message != kStopEntity || !wants_answer(message)) return nullptr;
  static const auto& stop = *new HandlerEntry{// never destroyed: a worker may run while the program exits
                                              std::string(kStopEntity), [](Worker&, Delivery& delivery) {
                                                running_code.turn->stop_self();
                                                processhub::detail::answer(delivery, Result<void>());
                                              }};
  return &stop;
}

}  // namespace processhub::runtime
