#include "tools/hubctl/ask/child_inspection.hpp"

#include <algorithm>

#include "core/api/msgpack_json.hpp"
#include "core/api/system_messages.hpp"

namespace processhub::hubctl {

namespace {

constexpr std::chrono::milliseconds kWaitForTurn{1'000};

/// Empty: it runs nowhere.
std::string node_to_inspect(const Json& child) {
  const auto instances = child.value("instances", Json::array());
  const auto active =
      std::ranges::find_if(instances, [](const Json& one) { return one.value("role", "") != "passive"; });
  return instances.empty() ? "" : (active != instances.end() ? *active : instances.front()).value("node", "");
}

Result<Json> inspect_worker(const LookOptions& options, const std::string& id, const std::string& node) {
  const auto endpoint = endpoint_of(options, node);
  if (!endpoint) return endpoint.error();
  auto client = connect_to({*endpoint}, options.patience, options.security);
  if (!client) return client.error();
  auto inside = ask(*client, {"inspect-child", {{"id", id}}}, options.patience);
  if (!inside) return inside;
  const bool hangs = inside->value("/running/ms"_json_pointer, std::int64_t{0}) > kWaitForTurn.count();
  const auto state =
      hangs ? Error{ErrorCode::timeout} : ask(*client, {"inspect-state", {{"id", id}}}, kWaitForTurn);
  if (state)
    inside->update(*state);
  else
    (*inside)["state_error"] =
        state.error().code == ErrorCode::timeout ? "the worker is not responding" : state.error().message;
  return inside;
}

Result<Json> inspect_any(const LookOptions& options, Client& client, const std::string& id) {
  const auto child = ask(client, {"lookup", {{"id", id}}}, options.patience);
  if (!child && child.error().code != ErrorCode::no_such_child) return child.error();
  const auto node = child ? node_to_inspect(*child) : std::string();
  auto inside = node.empty() ? Error{ErrorCode::moved} : inspect_worker(options, id, node);
  if (!inside && inside.error().code != ErrorCode::moved) return inside;
  if (!inside) inside = Json{{"id", id}, {"activity", child ? "not running" : "dormant"}};
  if (inside->contains("state_bytes") || (child && !child->value("durable", false))) return inside;
  const auto stored = ask(client, {"inspect-state", {{"id", id}, {"stored", true}}}, options.patience);
  if (!stored && !child)
    return stored.error().code == ErrorCode::no_such_child || stored.error().code == ErrorCode::invalid
               ? child
               : stored;
  if (!stored) return inside;
  inside->erase("state_error");
  inside->update(*stored);
  return inside;
}

/// The steps replace the journal in the state, which is long, and which the store keeps elsewhere.
void add_steps(Json& inside, const Result<Bytes>& answer) {
  auto steps = answer ? json_to_show(*answer) : answer.error();
  if (!steps) return static_cast<void>(inside["workflow_error"] = steps.error().message);
  inside["workflow"] = std::move(*steps);
  inside.erase("reminders");
  if (!inside.contains("state") || !inside["state"].is_object()) return;
  inside["state"] = {{"input", inside["state"].value("input", Json())},
                     {"output", inside["state"].value("output", Json())}};
}

}  // namespace

Result<Json> inspect_child(const LookOptions& options, const std::string& id) {
  auto client = connect_to(options.endpoints, options.patience, options.security);
  if (!client) return client.error();
  auto inside = inspect_any(options, *client, id);
  if (inside && inside->erase("is_workflow") != 0)
    add_steps(*inside, client->call_raw(id, kListSteps, {}, options.patience).get());
  return inside;
}

}  // namespace processhub::hubctl
