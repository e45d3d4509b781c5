// World: the cluster on which a program is played, simulated or real. Nodes are named n0, n1, ... Only the
// player's thread uses it, but its callbacks may run on any.
#pragma once

#include <future>

#include "processhub/testing.hpp"
#include "tools/hub-sim/programs/model/recorder.hpp"

namespace processhub::programs {

class World {
 public:
  using Answer = std::function<void(const Result<Bytes>&)>;
  virtual ~World() = default;

  /// False: `done` has not held within the limit.
  virtual bool run_until(const std::function<bool()>& done, Duration limit) = 0;
  /// Waits until all nodes agree, and each child runs on its owners. Returns what is wrong otherwise.
  virtual std::optional<Finding> settle() = 0;

  /// Starts a node, or its next incarnation. `how` has the options of a `join`.
  virtual void start_node(const std::string& name, const Step& how) = 0;
  /// Names nodes that are about to start together.
  virtual void announce(const std::vector<std::string>& /*names*/) {}
  virtual bool runs(const std::string& node) = 0;
  virtual bool has_joined(const std::string& node) = 0;
  /// Carries out a step from outside at `action.node`, and records its end.
  virtual void perform(Action& action) = 0;
  virtual void end_faults() = 0;
  /// As an operator does when voters have left in a way that the others have missed.
  virtual void restore_quorum(const std::string& /*node*/) {}
  /// As `hubctl messages retry` does. Only a world that crashes nodes needs it.
  virtual void retry(const std::string& /*node*/, const testing::StoredMessage& /*dead*/) {}
  /// Ends all nodes, if possible by a kill.
  virtual void stop_all() = 0;

  // -- for the audit
  virtual void call(const std::string& node, const std::string& id, const std::string& name, Bytes body,
                    Answer answer) = 0;
  virtual std::vector<Listener> listeners() { return {}; }
  /// The messages that wait for kCopiesReceiver, in their order. Nothing: the world cannot read them.
  virtual std::optional<std::vector<Number>> copies() { return {}; }
  virtual std::optional<ChildInfo> lookup(const std::string& node, const std::string& id) = 0;
  virtual std::vector<testing::StoredMessage> stored_messages(const std::string& node, bool dead) = 0;

  template <class Value, class Message>
  Result<Value> ask(const std::string& node, const std::string& id, const Message& message) {
    return ask_raw<Value>(node, id, std::string(message_name<Message>()), encode(message));
  }
  template <class Value>
  Result<Value> ask_raw(const std::string& node, const std::string& id, const std::string& name,
                        const Bytes& body) {
    const auto promise = std::make_shared<std::promise<Result<Bytes>>>();
    auto future = promise->get_future();
    call(node, id, name, body, [promise](const Result<Bytes>& answer) { promise->set_value(answer); });
    if (run_until([&] { return future.wait_for(Duration()) == std::future_status::ready; }, 2 * kCallTimeout))
      return detail::decode_answer<Value>(future.get());
    return {ErrorCode::timeout, "no answer"};
  }
};

/// Of every node.
Result<HubConfig> config_of(const Program& program);

/// Plays the recorder's program, audits it, stops all nodes, and audits it again.
std::optional<Finding> play(Recorder& recorder, World& world);

}  // namespace processhub::programs
