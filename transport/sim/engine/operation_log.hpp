// OperationLog: what the users of a simulated cluster have asked for, and the answers. Each must come once.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "transport/sim/node/sim_node.hpp"

namespace processhub::sim {

enum class OpKind : std::uint8_t {
  start,
  stop,
  metadata,
  restart,
  migrate,
  call,
  cast,
  broadcast,
  lock,
  unlock,
  dispatch,
  reset_size,
  forget,
  join,
  operate,
  leave
};
std::string_view to_string(OpKind kind);

/// One thing a user asked of a node, and what came of it.
struct Operation {
  std::size_t number = 0;
  OpKind kind = OpKind::start;
  NodeId node{};
  protocol::Token token = 0;       ///< 0: no answer is expected
  std::vector<std::string> ids{};  ///< of a stop: what `select` selects by
  protocol::event::Select select = protocol::event::Select::ids;
  std::set<std::string> durable{};     ///< of a start: children that only a stop removes
  std::vector<std::uint64_t> specs{};  ///< of a start: the spec_fingerprint() for each id
  std::uint64_t message = 0;           ///< of a call or cast: the number in its body
  std::string booking{};               ///< of a call to a ledger: its body
  bool known = false;                  ///< of a call or cast: its node knew the child then
  std::optional<WorkerRef> listed{};   ///< of a call or cast: the worker its node listed as running then
  Time issued{};
  Duration timeout{};        ///< as asked for; zero: none
  Duration paused_before{};  ///< of the node, when it was issued
  Duration slowness{};       ///< of each turn of its loop, then
  std::uint32_t completions = 0;
  Time completed{};
  Duration paused_after{};  ///< of the node, when it completed
  bool node_lost = false;   ///< its node ended first: no answer will come
  std::optional<Error> error{};
  StartResult started{};
  StopResult stopped{};
  Bytes answer{};
  std::uint64_t lock = 0;

  /// It may have changed the fate of this child.
  bool touches(const std::string& id) const;
  bool done() const { return completions > 0; }
  bool ok() const { return done() && !error; }
};

class OperationLog {
 public:
  struct Listener {
    std::function<void(Operation&)> on_completed;
    std::function<void(std::string what)> on_surplus_answer;
  };
  OperationLog(const Scheduler& scheduler, Listener listener)
      : scheduler_(scheduler), listener_(std::move(listener)) {}

  // The reference stays valid.
  Operation& add(NodeId client, OpKind kind, std::vector<std::string> ids, Duration timeout, bool answered);
  Operation& add(const SimNode& node, OpKind kind, std::vector<std::string> ids, Duration timeout,
                 bool answered);

  template <class Value>
  void complete(Operation& operation, const Result<Value>& result) {
    if (!is_first_answer(operation)) return;
    if (!processhub::detail::ResultAccess::has_value(result))
      operation.error = result.error();
    else if constexpr (!std::is_void_v<Value>)
      std::get<Value&>(std::tie(operation.started, operation.stopped, operation.answer, operation.lock)) =
          *result;
    listener_.on_completed(operation);
  }
  /// Checks the core's answers to requests, because the loop would hide a surplus one.
  void on_effect(NodeId node, const protocol::Effect& effect);
  void on_node_ended(NodeId node);
  const std::deque<Operation>& all() const { return operations_; }

 private:
  bool is_first_answer(Operation& operation);
  void check_token(NodeId node, protocol::Token token);

  const Scheduler& scheduler_;
  const Listener listener_;
  std::deque<Operation> operations_{};
  std::set<std::pair<NodeId, protocol::Token>> open_requests_{};
  protocol::Token last_token_ = 0;
};

}  // namespace processhub::sim
