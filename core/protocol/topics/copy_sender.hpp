// CopySender: sends the copies that durable subscriptions get of a publication, for publishers without a save
// of their own. It also confirms publications. Each copy is a call ph.send of this node. Loop thread.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "core/protocol/messaging/call_router.hpp"
#include "core/protocol/topics/cluster_subscriptions.hpp"
#include "core/protocol/topics/copy_backlog.hpp"
#include "core/protocol/topics/publish_gate.hpp"

namespace processhub::protocol {

class CopySender {
 public:
  struct Parts {
    Context& ctx;
    const Membership& membership;
    CallRouter& calls;
    const ClusterSubscriptions& subscriptions;
    const PublishGate& gate;
    LossMeter& meter;
  };
  /// `publish` passes a confirmed publication to the ordinary subscribers.
  CopySender(Parts parts, std::function<void(event::PublishTopic&&)> publish)
      : parts_(parts), publish_(std::move(publish)) {}

  /// For the copies of a plain publication.
  CopyBacklog& backlog() { return backlog_; }
  /// The call ph.publish. It is answered when all copies are stored.
  void confirm(CallRequest&& request, Time until);
  void tick();
  Time next_deadline() const { return backlog_.next_deadline(); }
  void on_end() { backlog_.on_end(); }

 private:
  struct Confirmation {
    ReplyRef caller{};
    event::PublishTopic publication{};
    std::size_t open = 0;        ///< copies that the store has not answered
    bool may_be_stored = false;  ///< one of the copies
    std::optional<Error> failure{};
  };

  bool knows_subscriptions() const { return parts_.membership.joined() && !parts_.subscriptions.is_behind(); }
  Result<event::PublishTopic> admit(const CallRequest& request);
  void on_copy_ended(Confirmation& confirmation, const Result<Bytes>& stored);
  void finish(Confirmation& confirmation);

  const Parts parts_;
  const std::function<void(event::PublishTopic&&)> publish_;
  std::vector<std::pair<CallRequest, Time>> waiting_{};
  std::uint64_t waiting_bytes_ = 0;
  CopyBacklog backlog_{parts_.ctx, parts_.calls, parts_.gate.copy_budget(), parts_.meter};
};

}  // namespace processhub::protocol
