#include "core/node/node_ingress.hpp"

#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include "core/base/mutation.hpp"
#include "core/node/batch_writers.hpp"
#include "core/node/open_answers.hpp"
#include "core/protocol/hub/event_budget.hpp"
#include "core/protocol/messaging/direct_calls.hpp"
#include "core/protocol/topics/publish_gate.hpp"
#include "core/worker/durable/durable_life.hpp"

namespace processhub::runtime {

namespace event = protocol::event;

namespace {

/// The answer to a durable worker's request that waits for a save. Without the save, the request fails.
class HeldAnswer {
 public:
  HeldAnswer(CallbackRunner& callbacks, Answer answer) : callbacks_(callbacks), answer_(std::move(answer)) {}
  HeldAnswer(const HeldAnswer&) = delete;
  HeldAnswer& operator=(const HeldAnswer&) = delete;
  ~HeldAnswer() {
    if (!std::holds_alternative<std::monostate>(answer_))
      OpenAnswers::end(
          callbacks_, std::move(answer_),
          {ErrorCode::stopped, "the durable worker that made this request ended before its state was saved"});
  }
  Answer take() { return std::exchange(answer_, std::monostate()); }

 private:
  CallbackRunner& callbacks_;
  Answer answer_;
};

Error overloaded(const HubConfig& config) {
  return {ErrorCode::overloaded, "the hub's command queue is full (command_queue is " +
                                     std::to_string(config.command_queue) + ", or 128 MiB are queued)"};
}

std::size_t body_size(const protocol::Event& event) {
  if (const auto* publication = get_if<event::PublishTopic>(&event))
    return publication->body.size() + (publication->copies ? publication->copies->body.size() : 0);
  const auto* dispatch = get_if<event::DispatchEvent>(&event);
  return dispatch != nullptr ? dispatch->body.size() : 0;
}

}  // namespace

// -- calls and casts

[[gnu::always_inline]] inline bool NodeIngress::send_directly(NodeProcess::LocalWorker worker,
                                                              OutgoingMessage& message, const TracePtr& trace,
                                                              CallAnswer& answer) {
  const bool is_call = answer != nullptr;
  protocol::PostedMessage posted{message.take(trace)};
  if (is_call)
    direct_calls_.open(
        {message.id, worker.is_durable, node_.process.now(), message.timeout, node_.process.caller_stripe()},
        posted, std::move(answer));
  const auto deadline = posted.until;
  if (node_.probe != nullptr) node_.probe->before_direct(message.id, worker.serial, posted);
  if (node_.workers->deliver(worker.serial, std::move(posted))) {
    if (is_call && deadline < node_.sleeps_until.load()) node_.transport.wake();
    return true;
  }
  // NOLINTBEGIN(bugprone-use-after-move): a refused message is untouched
  message.body = std::move(posted.body);
  if (!is_call) return false;
  answer = direct_calls_.take_back(posted.reply);
  // NOLINTEND(bugprone-use-after-move)
  return answer == nullptr;
}

[[gnu::noinline]] bool NodeIngress::send_by_proxy(NodeProcess::LocalWorker worker, OutgoingMessage& message,
                                                  const TracePtr& trace, CallAnswer& answer) {
  return at_hub_priority(node_.proxy, [&] { return send_directly(worker, message, trace, answer); });
}

[[gnu::always_inline]] inline Result<void> NodeIngress::send(OutgoingMessage& message, CallAnswer& answer) {
  if (home_.left()) return HomeProcess::error();
  auto trace = next_trace();
  if (trace || node_.records_spans || (node_.tap != nullptr && node_.tap->open()))
    node_.process.observe(message, trace, answer);
  const auto hash = node_.process.hash_of(message.id);
  const auto bucket = LoopTraffic::bucket_of(hash);
  // The registry first: the core enters the bucket of a child that moves here before the registry shows it.
  const auto worker =
      message.needs_core() ? NodeProcess::LocalWorker() : node_.process.find_local(message.id, hash);
  PathFacts facts{.is_call = answer != nullptr,
                  .is_traced = trace != nullptr,
                  .is_local = worker.serial != 0 && (worker.is_durable || !message.key),
                  .has_low_priority = node_.process.caller_has_low_priority(),
                  .may_block = mailboxes_block_};
  facts.is_quiet = facts.is_local && node_.traffic.quiet(bucket);
  auto path = choose_path(message, facts);
  if (path == MessagePath::direct) {
    if (facts.has_low_priority ? send_by_proxy(worker, message, trace, answer)
                               : send_directly(worker, message, trace, answer))
      return {};
    facts.is_local = false;
    path = choose_path(message, facts);
  }
  if (path == MessagePath::command)
    return send_as_command(message, std::move(trace), answer, bucket, facts.has_low_priority);
  const auto view = message.view();
  MessageWriter writer(view, answer, node_.traffic, bucket);
  const auto pushed = node_.commands.write(writer, {message.body.size()});
  return pushed == Pushed::ok ? Result<void>() : on_pushed(pushed);
}

Result<void> NodeIngress::send_as_command(OutgoingMessage& message, TracePtr trace, const CallAnswer& answer,
                                          LoopTraffic::Bucket bucket, bool has_low_priority) {
  const QueueCost cost{message.body.size()};
  Command command{event::SendMessage{message.take(std::move(trace)), std::string(message.id), answer,
                                     message.timeout, message.retry, message.to}};
  return push(command, bucket, cost, has_low_priority);
}

void NodeIngress::call(OutgoingMessage&& message, CallAnswer answer) {
  if (auto* life = DurableLife::current()) return hold_call(*life, std::move(message), std::move(answer));
  if (const auto sent = send(message, answer); !sent) refuse(answer, sent.error());
}

/// The end of a call may record a span, or need the callback pool.
[[gnu::noinline]] void NodeIngress::refuse(const CallAnswer& answer, const Error& why) {
  at_hub_priority(node_.proxy, [&] { OpenAnswers::end_call(node_.callbacks, answer, why); });
}

Result<void> NodeIngress::cast(OutgoingMessage&& message) {
  if (auto* life = DurableLife::current()) return hold_cast(*life, std::move(message)), Result<void>();
  CallAnswer none;
  return send(message, none);
}

void NodeIngress::hold_call(DurableLife& life, OutgoingMessage&& message, CallAnswer answer) {
  const auto held = std::make_shared<HeldAnswer>(node_.callbacks, std::move(answer));
  const auto later = [this, held, timeout = message.timeout, named = message.named_reply,
                      retry = message.retry, to = message.to,
                      key = message.key](std::string_view id, std::string_view name, Bytes&& body) {
    call({id, name, std::move(body), timeout, named, retry, to, {}, key}, std::get<CallAnswer>(held->take()));
  };
  life.hold_request(later, message.id, message.message, std::move(message.body));
}

void NodeIngress::hold_cast(DurableLife& life, OutgoingMessage&& message) {
  const auto later = [this, to = message.to](std::string_view id, std::string_view name, Bytes&& body) {
    check_sent(id, name, cast({.id = id, .message = name, .body = std::move(body), .to = to}));
  };
  life.hold(later, message.id, message.message, std::move(message.body));
}

// -- fences

Result<void> NodeIngress::broadcast(std::string_view tag, std::string_view message, Bytes body,
                                    bool everyone) {
  if (auto* life = DurableLife::current()) {
    const auto later = [this, everyone](std::string_view to, std::string_view name, Bytes&& bytes) {
      check_sent(to, name, broadcast(to, name, std::move(bytes), everyone));
    };
    life->hold(later, tag, message, std::move(body));
    return {};
  }
  const QueueCost cost{body.size()};
  Command command{event::Broadcast{std::string(tag), std::string(message), std::move(body), everyone}};
  return push(command, LoopTraffic::kEveryBucket, cost);
}

void NodeIngress::ask(protocol::Token token, protocol::Event event, Answer answer) {
  if (auto* life = DurableLife::current()) {
    const auto held = std::make_shared<HeldAnswer>(node_.callbacks, std::move(answer));
    return life->hold_request(
        [this, token, held](protocol::Event&& later) { ask(token, std::move(later), held->take()); },
        std::move(event));
  }
  // A node that is refused its leave would end without a handover.
  const auto cost = holds_alternative<event::LeaveCluster>(event) ? kUnlimited : QueueCost{};
  Command command{std::move(event), token, std::move(answer)};
  if (const auto pushed = push(command, LoopTraffic::kNone, cost); !pushed)
    OpenAnswers::end(node_.callbacks, std::move(command.answer), pushed.error());
}

Result<void> NodeIngress::tell(protocol::Event event) {
  if (auto* life = DurableLife::current()) {
    life->hold([this](protocol::Event&& later) { check_sent({}, {}, tell(std::move(later))); },
               std::move(event));
    return {};
  }
  const QueueCost cost{body_size(event)};
  Command command{std::move(event)};
  if (holds_alternative<event::DispatchEvent>(command.event)) return push_event(command, cost);
  return push(command, LoopTraffic::kNone, cost);
}

/// A durable worker's publication waits for its save, and cannot be refused then.
Result<void> NodeIngress::publish(event::PublishTopic publication,
                                  processhub::detail::LabelledBody labelled) {
  if (home_.left()) return HomeProcess::error();
  auto copies =
      node_.subscriptions->copies_of(publication.topic, publication.message, publication.body, labelled);
  if (!copies) return copies.error();
  publication.copies = std::move(*copies);
  const bool is_held = DurableLife::current() != nullptr;
  if (const auto* gate = node_.core.publish_gate()) {
    if (auto admitted = is_held ? Result<void>() : gate->admit(publication.reliable); !admitted)
      return admitted;
    if (auto reserved = gate->admit(publication.copies, CopyBudget::kProgram); !reserved) return reserved;
  }
  if (is_held) return publish_accepted(std::move(publication)), Result<void>();
  return tell(std::move(publication));
}

void NodeIngress::publish_from_worker(event::PublishTopic&& publication) {
  if (const auto* gate = node_.core.publish_gate())
    if (const auto reserved = gate->admit(publication.copies, CopyBudget::kWorker); !reserved)
      throw std::runtime_error("publish: " + reserved.error().message);
  publish_accepted(std::move(publication));
}

/// The CopyBudget bounds the publications that have copies, so the queue need not.
void NodeIngress::publish_accepted(protocol::Event&& publication) {
  if (auto* life = DurableLife::current())
    return life->hold([this](protocol::Event&& later) { publish_accepted(std::move(later)); },
                      std::move(publication));
  const auto cost =
      get<event::PublishTopic>(publication).copies ? kUnlimited : QueueCost{body_size(publication)};
  Command command{std::move(publication)};
  const auto pushed = push(command, LoopTraffic::kNone, cost);
  if (pushed) return;
  const auto& dropped = get<event::PublishTopic>(command.event);
  check_sent(dropped.topic, {}, pushed);
  const auto* gate = node_.core.publish_gate();
  if (gate == nullptr || pushed.error().code != ErrorCode::overloaded ||
      !gate->note_dropped(dropped.reliable))
    return;
  Command notice{event::PublicationsDropped{LossPlace::link}};
  [[maybe_unused]] const auto noticed = push(notice, LoopTraffic::kNone, kUnlimited);
}

Result<void> NodeIngress::push_event(Command& command, QueueCost cost) {
  auto* budget = node_.core.event_budget();
  if (budget == nullptr || home_.left()) return push(command, LoopTraffic::kNone, cost);
  auto& event = get<event::DispatchEvent>(command.event);
  if (!budget->reserve(event)) return protocol::EventBudget::refusal();
  event.is_reserved = true;
  const auto bytes = protocol::EventBudget::size_of(event);
  auto pushed = push(command, LoopTraffic::kNone, cost);
  if (!pushed) budget->release(bytes);
  return pushed;
}

// -- from workers

void NodeIngress::report(protocol::Event&& event) {
  // New messages must not pass those that an ended worker returns. Other reports do not wait behind a flood.
  const bool returns_messages =
      holds_alternative<event::WorkerDown>(event) || holds_alternative<event::WorkerFrozen>(event);
  Command command{.event = std::move(event), .place = returns_messages ? Place::fence : Place::express};
  // It is refused only after the node's end.
  [[maybe_unused]] const auto pushed = push(command, LoopTraffic::kNone, kUnlimited);
}

[[gnu::flatten]] void NodeIngress::answer(protocol::ReplyRef to, Result<Bytes>&& result) {
  if (const auto caller = direct_calls_.answered(to, result, [this] { return node_.process.now(); }))
    return OpenAnswers::end_call(node_.callbacks, caller, std::move(result));
  if (node_.inline_answers.take(to, result) || home_.left()) return;
  if (!protocol::AnswerBatch::takes(result) || node_.process.caller_has_low_priority())
    return report(event::WorkerAnswer{to, std::move(result)});
  AnswerWriter writer{to, *result};
  if (node_.commands.write(writer, kUnlimited) == Pushed::wake) node_.transport.wake();
}

void NodeIngress::check_sent(std::string_view to, std::string_view message, const Result<void>& sent) {
  if (!sent && !traits_of(kind_of_message(message)).may_be_lost)
    node_.process.on_lost(to, message, sent.error());
}

// -- the queue

[[gnu::noinline]] Result<void> NodeIngress::push(Command& command, LoopTraffic::Bucket bucket, QueueCost cost,
                                                 bool has_low_priority) {
  if (home_.left()) return HomeProcess::error();
  if (bucket != LoopTraffic::kNone) {
    const auto place = node_.traffic.enter_for_message(bucket);
    if (bucket != LoopTraffic::kEveryBucket) command.place = place;
    command.buckets.push_back(bucket);
  }
  if (command.place == Place::fence && mutated(Mutation::express_passes_fence)) command.place = Place::line;
  const auto place = command.place;
  auto pushed = on_pushed(has_low_priority ? node_.commands.push_unlocked(std::move(command), place, cost)
                                           : node_.commands.push(std::move(command), place, cost));
  if (!pushed) node_.traffic.leave(bucket);
  return pushed;
}

Result<void> NodeIngress::on_pushed(Pushed pushed) {
  if (pushed == Pushed::full) return overloaded(node_.config);
  if (pushed == Pushed::closed) return node_.stopped;
  if (pushed == Pushed::wake) node_.transport.wake();
  return {};
}

}  // namespace processhub::runtime
