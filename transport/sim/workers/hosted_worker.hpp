// HostedWorker: one instance of a user's class on a simulated node, with its mailbox.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/protocol/effect.hpp"
#include "core/runtime/workers/worker_object.hpp"
#include "processhub/worker.hpp"
#include "transport/sim/workers/hosted_hub.hpp"

namespace processhub::sim {

class HostedWorkers;

/// The way of an answer out of a node; shut when the process is gone, for a Reply may outlive it.
struct ReplyPort {
  std::function<void(protocol::Event)> deliver{};
  bool open = true;

  void answer(protocol::ReplyRef to, Result<Bytes> result) {
    if (open && to) deliver(protocol::event::WorkerAnswer{to, std::move(result)});
  }
};

/// Answers a caller, once.
class HostedReply final : public runtime::OpenReply {
 public:
  HostedReply(std::shared_ptr<ReplyPort> port, protocol::ReplyRef to) : port_(std::move(port)), to_(to) {}
  void finish(Result<Bytes> answer) override;
  bool done() const override { return done_; }
  void abandon() override { done_ = true; }

 private:
  std::shared_ptr<ReplyPort> port_;
  protocol::ReplyRef to_;
  bool done_ = false;
};

class HostedWorker final : public runtime::WorkerObject {
 public:
  HostedWorker(HostedWorkers& host, const protocol::effect::StartWorker& start,
               std::shared_ptr<const WorkerClass> worker_class);
  ~HostedWorker() override;

  // WorkerContext
  NodeId node() const override;
  Generation generation() const override { return generation_; }
  Role role() const override { return role_; }
  const std::string& hub_id() const override;
  void finish() override;
  void stop_self() override {
    if (may_end()) ending = protocol::WorkerExit::stop_self;
  }
  std::chrono::system_clock::time_point now() const override;

  /// The answer to a request of the hub.
  struct Answered {
    std::function<void(protocol::Effect&)> then{};
    protocol::Effect answer{};
  };
  using Item =
      std::variant<protocol::PostedMessage, runtime::TimerFired, runtime::CallAnswered,
                   protocol::effect::SetRole, protocol::effect::MergeState, runtime::MonitorNews, Answered>;
  enum class State : std::uint8_t { starting, up, frozen, prepared, stopping };

  Worker* object() { return constructed() ? &worker() : nullptr; }
  std::size_t waiting_messages() const;
  /// Takes the oldest message out of the mailbox; there must be one.
  protocol::PostedMessage drop_oldest();

  const WorkerClass* worker_class() const override { return class_.get(); }
  void construct() { WorkerObject::construct(std::move(kept_), state_refused); }
  /// The object goes; the next one loads this.
  void put_away(Bytes kept) {
    WorkerObject::put_away();
    kept_ = std::make_shared<const Bytes>(std::move(kept));
  }
  const Bytes& kept_state() const { return *kept_; }
  /// It waits for no answer and owes none.
  bool free_to_freeze();
  /// Nothing would be lost with its object but its state.
  bool free_to_sleep() {
    return free_to_freeze() && !has_timers_or_monitors() && (durable() == nullptr || durable()->safe());
  }
  std::optional<std::chrono::milliseconds> passivate_after() const { return spec().passivate_after; }
  void take_role(const protocol::effect::SetRole& change);
  void set_generation(const Generation& generation) { generation_ = generation; }

  std::size_t activation = 0;  ///< index in the WorkerLog
  State state = State::starting;
  StopReason stop_reason = StopReason::user;
  bool turn_due = false;
  bool only_prepared = false;
  bool state_refused = false;  ///< its class could not read it
  bool asleep = false;         ///< passivated: its object is gone
  bool claimed = false;        ///< a durable one: the store has answered
  Duration shutdown_timeout{};
  Time last_used{};  ///< its last turn
  std::optional<protocol::effect::FreezeWorker> freeze{};
  std::deque<Item> mailbox{};
  std::optional<protocol::WorkerExit> ending{};              ///< what the worker asked for
  std::optional<std::string> why_it_ends{};                  ///< while a durable one owes messages
  std::vector<std::shared_ptr<HostedReply>> open_answers{};  ///< of handlers that kept their Reply
  std::size_t open_requests = 0;

 private:
  SteadyTime clock() const override;
  Time hub_time() const override;
  bool is_asked_to_freeze() const override { return freeze.has_value(); }
  void dead_letter(std::string_view message, const std::string& why) override;
  void arm(TimerId timer, SteadyTime due) override;
  void disarm(TimerId, SteadyTime) override {}
  void watch(MonitorId monitor, std::string_view id) override;
  void watch_family(MonitorId monitor) override;
  void unwatch(MonitorId monitor) override;
  void tell_core(protocol::Event event) override;
  std::unique_ptr<HubAccess> make_hub() override;
  void send_cast(std::string_view to, std::string_view message, Bytes&& body) override;
  void send_broadcast(std::string_view tag, std::string_view message, Bytes body) override;
  void send_call(std::uint64_t call, std::string_view to, std::string_view message, Bytes body,
                 const CallOptions& options) override;

  HostedWorkers& host_;
  Generation generation_;
  Role role_;
  const std::shared_ptr<const WorkerClass> class_;  ///< null: unknown type
  std::shared_ptr<const Bytes> kept_;               ///< for the next object to load
};

}  // namespace processhub::sim
