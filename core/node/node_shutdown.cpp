#include "core/node/node_shutdown.hpp"

#include <utility>

#include "core/protocol/messaging/direct_calls.hpp"

namespace processhub::runtime {

namespace event = protocol::event;

NodeShutdown::NodeShutdown(Parts parts, StopWorkers how, const std::vector<ChildInfo>& children)
    : node_(parts.node),
      taken_(parts.taken),
      answers_(parts.answers),
      performer_(parts.performer),
      output_(parts.output),
      how_(how) {
  if (performer_.terminated()) {
    node_.stopped.message = "the hub ended: " + performer_.why_terminated();
    node_.process.log(
        {LogPart::hub, LogLevel::error, "this node is terminating: " + performer_.why_terminated()});
  }
  answers_.end_all(in_flight());  // only the core could answer them
  if (how == StopWorkers::with_state)
    save_workers(children);
  else if (how == StopWorkers::gracefully || performer_.terminated())
    stop_workers();
  else
    close();
}

void NodeShutdown::advance(Time now) {
  drop_commands();
  expire_calls(now);
  if (phase_ == Phase::saving && (legacy_.all_saved() || now >= deadline_)) {
    for (const auto& id : legacy_.unsaved())
      node_.process.log({LogPart::workers, LogLevel::warn, "'" + id + "' did not save its state in time"});
    stop_workers();
  }
  if (phase_ == Phase::stopping && (performer_.running().empty() || now >= deadline_)) close();
}

void NodeShutdown::expire_calls(Time now) {
  next_timeout_ = node_.core.expire_calls(now, effects_);
  complete_calls();
}

/// The node sends nothing any more, so only callers in this process are notified.
void NodeShutdown::complete_calls() {
  for (auto& effect : effects_)
    if (auto* call = get_if<protocol::effect::CompleteCall>(&effect))
      OpenAnswers::end_call(node_.callbacks, call->answer, std::move(call->result));
  effects_.clear();
}

/// The extra second lets the executor give up a hanging worker first, and report it.
void NodeShutdown::enter(Phase phase) {
  phase_ = phase;
  deadline_ = node_.process.now() + Duration(node_.config.shutdown_timeout) + std::chrono::seconds(1);
}

/// A worker that misses the deadline restarts from its args.
void NodeShutdown::save_workers(const std::vector<ChildInfo>& children) {
  for (const auto& child : children)
    for (const auto& instance : child.instances) legacy_.know(instance.ref.serial, child.spec.id);
  performer_.running().for_each([&](std::uint64_t serial) {
    legacy_.await(serial);
    node_.workers->freeze({serial, true, true});
  });
  enter(Phase::saving);
}

void NodeShutdown::stop_workers() {
  const auto planned = how_ == StopWorkers::with_state ? StopReason::move : StopReason::shutdown;
  const auto reason = performer_.terminated() ? StopReason::conflict : planned;
  performer_.running().for_each([&](std::uint64_t serial) { node_.workers->stop(serial, reason); });
  enter(Phase::stopping);
}

void NodeShutdown::close() {
  node_.workers->close_gates();
  node_.commands.close();
  drop_commands();
  node_.core.end_events(effects_);
  notify_program();
  for (const auto& answer : node_.core.abandon_calls())
    OpenAnswers::end_call(node_.callbacks, answer, in_flight());
  node_.transport.close();
  phase_ = Phase::done;
}

/// Takes what is in the queue; only the ends of workers, the answers to direct calls, and what the program's
/// own handlers are owed still count.
void NodeShutdown::drop_commands() {
  taken_.drop_all([&](Command& command) { drop(command); });
}

void NodeShutdown::drop(Command& command) {
  OpenAnswers::end(node_.callbacks, std::move(command.answer), node_.stopped);
  for (const auto bucket : command.buckets) node_.traffic.leave(bucket);
  if (command.place == Place::fence) node_.commands.passed_fence();
  if (auto* down = get_if<event::WorkerDown>(&command.event)) {
    performer_.worker_is_down(down->serial);
    end_direct_calls(down->leftovers);
    legacy_.take_from(*down);
  } else if (auto* frozen = get_if<event::WorkerFrozen>(&command.event)) {
    end_direct_calls(frozen->leftovers);
    legacy_.take_from(*frozen);
  } else if (auto* answer = get_if<event::WorkerAnswer>(&command.event)) {
    end_direct_call(answer->to, std::move(answer->answer));
  } else if (const auto* answers = get_if<event::SendAnswers>(&command.event)) {
    end_direct_calls(answers->batch);
  } else if (holds_alternative<event::DispatchEvent>(command.event) ||
             holds_alternative<event::PublishTopic>(command.event) ||
             holds_alternative<event::PublicationsDropped>(command.event)) {
    node_.core.step_at_end(std::move(command.event), effects_);
    notify_program();
  } else {
    drop_message(command.event);
  }
}

/// The program's handlers outlive the node. Its workers and peers get nothing any more.
void NodeShutdown::notify_program() {
  namespace effect = protocol::effect;
  for (auto& one : effects_)
    if (holds_alternative<effect::UserEvent>(one) || holds_alternative<effect::RunHook>(one) ||
        holds_alternative<effect::TopicDelivery>(one) || holds_alternative<effect::TopicLoss>(one))
      output_.notify(std::move(one));
  effects_.clear();
}

void NodeShutdown::drop_message(protocol::Event& event) {
  const auto drop = [this](event::SendMessage&& message) {
    if (message.answer) return OpenAnswers::end_call(node_.callbacks, message.answer, node_.stopped);
    if (how_ == StopWorkers::with_state) legacy_.keep(std::move(message));
  };
  if (auto* message = get_if<event::SendMessage>(&event)) drop(std::move(*message));
  if (auto* messages = get_if<event::SendMessages>(&event))
    messages->batch.each([&](const protocol::CallView& message, std::string_view, const CallAnswer& answer) {
      drop(event::message_of(message, answer));
    });
}

/// Their handlers have not run, so they need not end as `unknown`. A numbered call may be a retry.
void NodeShutdown::end_direct_calls(const std::vector<protocol::PostedMessage>& left) {
  for (const auto& message : left)
    if (!message.number) end_direct_call(message.reply, node_.stopped);
}

void NodeShutdown::end_direct_calls(const protocol::AnswerBatch& answers) {
  answers.each_run([this](NodeId origin, std::string_view parts) {
    protocol::each_reply(parts, [&](const protocol::ReplyView& reply) {
      end_direct_call({origin, reply.token}, Bytes(reply.body));
    });
  });
}

/// The loop has adopted the call if its deadline is near.
void NodeShutdown::end_direct_call(protocol::ReplyRef call, Result<Bytes>&& result) {
  if (const auto answer =
          node_.core.direct_calls().answered(call, result, [this] { return node_.process.now(); }))
    return OpenAnswers::end_call(node_.callbacks, answer, std::move(result));
  node_.core.end_adopted_call(call, std::move(result), effects_);
  complete_calls();
}

}  // namespace processhub::runtime
