// NodeIngress: how messages, requests and answers enter a node, from the program and from its workers. After
// the node's end, and in a forked process, it answers everything with `stopped`. Any thread.
//
// Whatever a durable worker submits during its turn is held back until the worker's state is saved.
#pragma once

#include <cstddef>
#include <string_view>

#include "core/base/home_process.hpp"
#include "core/node/message_path.hpp"
#include "core/node/node_context.hpp"

namespace processhub::runtime {

class NodeIngress {
 public:
  explicit NodeIngress(NodeContext& node) : node_(node), direct_calls_(node.core.direct_calls()) {}

  /// `answer` is completed exactly once.
  void call(OutgoingMessage&& message, CallAnswer answer);
  Result<void> cast(OutgoingMessage&& message);
  Result<void> broadcast(std::string_view tag, std::string_view message, Bytes body, bool everyone = false);
  /// A request. `event` carries `token`, and `answer` is completed exactly once.
  void ask(protocol::Token token, protocol::Event event, Answer answer);
  /// An event that gets no answer.
  Result<void> tell(protocol::Event event);
  /// For the program, which can be refused while another node or the store is behind.
  Result<void> publish(protocol::event::PublishTopic publication,
                       processhub::detail::LabelledBody labelled = {});
  /// Throws std::runtime_error if too many copies for durable subscriptions wait for the store.
  void publish_from_worker(protocol::event::PublishTopic&& publication);

  // No limit applies to these two, because the core must receive them.
  /// From a worker's life cycle, from the store, or from the hub itself.
  void report(protocol::Event&& event);
  void answer(protocol::ReplyRef to, Result<Bytes>&& result);

  /// Makes a dead letter of a worker's message if it was refused.
  void check_sent(std::string_view to, std::string_view message, const Result<void>& sent);

 private:
  /// `answer`: null for a cast. If this fails, the caller has to complete it.
  Result<void> send(OutgoingMessage& message, CallAnswer& answer);
  /// False, and `message` and `answer` are untouched: the worker does not take it.
  bool send_directly(NodeProcess::LocalWorker worker, OutgoingMessage& message, const TracePtr& trace,
                     CallAnswer& answer);
  bool send_by_proxy(NodeProcess::LocalWorker worker, OutgoingMessage& message, const TracePtr& trace,
                     CallAnswer& answer);
  void refuse(const CallAnswer& answer, const Error& why);
  Result<void> send_as_command(OutgoingMessage& message, TracePtr trace, const CallAnswer& answer,
                               LoopTraffic::Bucket bucket, bool has_low_priority);
  void hold_call(DurableLife& life, OutgoingMessage&& message, CallAnswer answer);
  void hold_cast(DurableLife& life, OutgoingMessage&& message);
  /// For a publisher that cannot be refused any more. The subscribers get a report if it is dropped.
  void publish_accepted(protocol::Event&& publication);
  /// `command` is untouched if this fails.
  Result<void> push(Command& command, LoopTraffic::Bucket bucket, QueueCost cost, bool has_low_priority);
  Result<void> push(Command& command, LoopTraffic::Bucket bucket, QueueCost cost) {
    return push(command, bucket, cost, node_.process.caller_has_low_priority());
  }
  /// A user's event also needs room in the event queue.
  Result<void> push_event(Command& command, QueueCost cost);
  Result<void> on_pushed(Pushed pushed);

  const HomeProcess home_{};
  NodeContext& node_;
  protocol::DirectCalls& direct_calls_;
  const bool mailboxes_block_ = node_.config.mailbox_policy == "block";
};

}  // namespace processhub::runtime
