#include "transport/sim/engine/operation_log.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace processhub::sim {

using namespace protocol;

std::string_view to_string(OpKind kind) {
  switch (kind) {
    case OpKind::start:
      return "start";
    case OpKind::stop:
      return "stop";
    case OpKind::metadata:
      return "metadata";
    case OpKind::restart:
      return "restart";
    case OpKind::migrate:
      return "migrate";
    case OpKind::call:
      return "call";
    case OpKind::cast:
      return "cast";
    case OpKind::broadcast:
      return "broadcast";
    case OpKind::lock:
      return "lock";
    case OpKind::unlock:
      return "unlock";
    case OpKind::dispatch:
      return "dispatch";
    case OpKind::reset_size:
      return "reset_size";
    case OpKind::forget:
      return "forget";
    case OpKind::join:
      return "join";
    case OpKind::operate:
      return "operate";
    case OpKind::leave:
      return "leave";
  }
  return "?";
}

bool Operation::touches(const std::string& id) const {
  if (kind != OpKind::start && kind != OpKind::stop) return false;
  switch (select) {
    case event::Select::ids:
      return std::find(ids.begin(), ids.end(), id) != ids.end();
    case event::Select::prefix:
      return std::any_of(ids.begin(), ids.end(),
                         [&id](const std::string& prefix) { return id.starts_with(prefix); });
    case event::Select::tag:
    case event::Select::parent:
      return true;  // which children these were is not remembered
  }
  return true;
}

Operation& OperationLog::add(NodeId client, OpKind kind, std::vector<std::string> ids, Duration timeout,
                             bool answered) {
  auto& operation = operations_.emplace_back();
  operation.number = operations_.size();
  operation.kind = kind;
  operation.node = client;
  operation.ids = std::move(ids);
  operation.issued = scheduler_.now();
  operation.timeout = timeout;
  if (answered) operation.token = ++last_token_;
  return operation;
}

Operation& OperationLog::add(const SimNode& node, OpKind kind, std::vector<std::string> ids, Duration timeout,
                             bool answered) {
  auto& operation = add(node.id(), kind, std::move(ids), timeout, answered);
  operation.paused_before = node.paused_for();
  operation.slowness = node.slowness();
  operation.node_lost = !node.running();
  if (answered && kind != OpKind::call) open_requests_.emplace(operation.node, operation.token);
  return operation;
}

bool OperationLog::is_first_answer(Operation& operation) {
  if (++operation.completions == 1) return operation.completed = scheduler_.now(), true;
  listener_.on_surplus_answer(fmt::format("{} #{} of {} was answered {} times", to_string(operation.kind),
                                          operation.number, operation.node.str(), operation.completions));
  return false;
}

void OperationLog::on_effect(NodeId node, const Effect& effect) {
  if (const auto* start = get_if<effect::CompleteStart>(&effect)) check_token(node, start->token);
  if (const auto* stop = get_if<effect::CompleteStop>(&effect)) check_token(node, stop->token);
  if (const auto* lock = get_if<effect::CompleteLock>(&effect)) check_token(node, lock->token);
  if (const auto* other = get_if<effect::CompleteVoid>(&effect)) check_token(node, other->token);
}

void OperationLog::check_token(NodeId node, Token token) {
  if ((token & kWorkerRequest) == 0 && open_requests_.erase({node, token}) == 0)
    listener_.on_surplus_answer(fmt::format("{} answered token {} that nobody holds", node.str(), token));
}

void OperationLog::on_node_ended(NodeId node) {
  for (auto& operation : operations_)
    if (operation.node == node && !operation.done()) operation.node_lost = true;
}

}  // namespace processhub::sim
