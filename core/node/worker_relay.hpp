// WorkerRelay: the part of WorkerEvents that passes what workers send and report to their node. Any thread.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "core/node/node_ingress.hpp"
#include "core/worker/event_port.hpp"

namespace processhub::runtime {

class WorkerRelay : public WorkerEvents {
 public:
  /// `node` is first used when a worker runs.
  explicit WorkerRelay(NodeIngress* node) : to_(node) {}

  void on_event(protocol::Event&& event) override {
    auto* publication = get_if<protocol::event::PublishTopic>(&event);
    publication != nullptr ? to_->publish_from_worker(std::move(*publication))
                           : to_->report(std::move(event));
  }
  void on_answer(protocol::ReplyRef to, Result<Bytes>&& answer) final { to_->answer(to, std::move(answer)); }
  void cast_from_worker(std::string_view id, std::string_view message, Bytes&& body, const To& to) final {
    to_->check_sent(
        id, message,
        to_->cast({.id = id, .message = message, .body = std::move(body), .to = protocol::target_of(to)}));
  }
  void broadcast_from_worker(std::string_view tag, std::string_view message, Bytes body,
                             bool everyone) final {
    to_->check_sent(tag, message, to_->broadcast(tag, message, std::move(body), everyone));
  }
  void call_from_worker(std::string_view to, std::string_view message, Bytes body, const CallOptions& options,
                        std::function<void(Result<Bytes>)> done) final {
    to_->call(outgoing_call(to, message, std::move(body), options, false),
              std::make_shared<CallTo>(std::move(done)));
  }
  void call_for_named_answer(std::string_view to, std::string_view message, Bytes body,
                             const CallOptions& options, std::function<void(Result<Bytes>)> done) final {
    to_->call(outgoing_call(to, message, std::move(body), options, true),
              std::make_shared<CallTo>(std::move(done)));
  }

 private:
  NodeIngress* const to_;
};

}  // namespace processhub::runtime
