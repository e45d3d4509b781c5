// The user's side of the simulated cluster: every operation becomes an event at a node and is remembered with
// its answer.

#include "transport/sim/engine/sim_cluster.hpp"

#include "core/api/longest_leave.hpp"

namespace processhub::sim {

using namespace protocol;

namespace {

/// The worker that messages to this child go to, as the node sees it.
std::optional<WorkerRef> listed_worker(const SimNode& node, const std::string& id) {
  const auto found = node.registry().find(id);
  if (found == node.registry().end() || found->second->instances.size() != 1) return {};
  const auto& instance = found->second->instances.front();
  if (instance.state != InstanceState::running) return {};
  return instance.ref;
}

void note_refusal(Operation& operation, const Result<void>& sent) {
  if (!sent) operation.error = sent.error();
}

/// One that belongs to another may go with it.
bool is_durable(const ChildSpec& spec) {
  return spec.restart == Restart::permanent && spec.parent.empty() && spec.type != "broken" &&
         spec.type != "finisher";
}

}  // namespace

template <class Request>
const Operation& SimCluster::ask(std::string_view name, Operation& operation, Request request) {
  auto& target = node(name);
  if (!target.running()) return operation;
  const Promise<typename Request::Answer> answer;
  answer.future().then([this, &target, &operation](const auto& result) {
    if (operation.kind == OpKind::leave) target.stop();
    operations_.complete(operation, result);
  });
  target.driver()->ingress().ask(operation.token, event::submitted(operation.token, std::move(request)),
                                 answer);
  return operation;
}

const Operation& SimCluster::start(std::string_view name, std::vector<ChildSpec> specs,
                                   StartOptions options) {
  std::vector<std::string> ids;
  for (const auto& spec : specs) ids.push_back(spec.id);
  auto& operation =
      operations_.add(node(name), OpKind::start, std::move(ids), in_range(options.timeout), true);
  for (const auto& spec : specs) {
    if (is_durable(spec) && !options.ensure) operation.durable.insert(spec.id);
    operation.specs.push_back(protocol::spec_fingerprint(spec));
  }
  return ask(name, operation, request::Start{std::move(specs), std::move(options)});
}

const Operation& SimCluster::stop(std::string_view name, event::Select select,
                                  std::vector<std::string> values, StopOptions options, bool erases) {
  auto& operation = operations_.add(node(name), OpKind::stop, values, in_range(options.timeout), true);
  operation.select = select;
  return ask(name, operation, request::Stop{select, std::move(values), options, erases});
}

const Operation& SimCluster::join(std::string_view name, std::string_view host) {
  constexpr std::chrono::milliseconds kTimeout{10'000};
  auto& operation = operations_.add(node(name), OpKind::join, {std::string(host)}, kTimeout, true);
  return ask(name, operation, request::Join{router_endpoint(host), kTimeout});
}

const Operation& SimCluster::metadata(std::string_view name, const std::string& id, Metadata metadata) {
  auto& operation = operations_.add(node(name), OpKind::metadata, {id}, {}, true);
  return ask(name, operation, request::UpdateMetadata{id, std::move(metadata)});
}

const Operation& SimCluster::restart_child(std::string_view name, const std::string& id) {
  auto& operation = operations_.add(node(name), OpKind::restart, {id}, {}, true);
  return ask(name, operation, request::Restart{id});
}

const Operation& SimCluster::migrate(std::string_view name, const std::string& id, const std::string& target,
                                     Duration timeout) {
  auto& operation = operations_.add(node(name), OpKind::migrate, {id}, timeout, true);
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(timeout);
  return ask(name, operation, request::Migrate{id, target, ms});
}

Operation& SimCluster::new_message(std::string_view from, OpKind kind, const std::string& id,
                                   Duration timeout, const Bytes& body) {
  const auto client = clients_.find(from);
  if (client != clients_.end()) {
    auto& operation = operations_.add(client->second->id(), kind, {id}, timeout, kind == OpKind::call);
    operation.message = message_number(body);
    return operation;
  }
  auto& operation = operations_.add(node(from), kind, {id}, timeout, kind == OpKind::call);
  operation.message = message_number(body);
  operation.known = node(from).registry().contains(id);
  operation.listed = listed_worker(node(from), id);
  return operation;
}

const Operation& SimCluster::call(std::string_view name, const std::string& id, const std::string& message,
                                  Bytes body, Duration timeout, bool retry, To to, KeyPtr key) {
  auto& operation = new_message(name, OpKind::call, id, timeout, body);
  if (body.starts_with('@')) operation.booking = body;
  const auto answer = std::make_shared<CallTo>(
      [this, &operation](const Result<Bytes>& result) { operations_.complete(operation, result); });
  runtime::OutgoingMessage call{
      id, message, std::move(body), timeout, false, retry, protocol::target_of(to), caller, std::move(key)};
  if (const auto client = clients_.find(name); client != clients_.end())
    client->second->call(std::move(call), answer);
  else if (auto* driver = node(name).driver())
    driver->ingress().call(std::move(call), answer);
  return operation;
}

const Operation& SimCluster::cast(std::string_view name, const std::string& id, const std::string& message,
                                  Bytes body, To to) {
  auto& operation = new_message(name, OpKind::cast, id, {}, body);
  runtime::OutgoingMessage cast{
      .id = id, .message = message, .body = std::move(body), .to = protocol::target_of(to), .caller = caller};
  if (const auto client = clients_.find(name); client != clients_.end())
    note_refusal(operation, client->second->cast(std::move(cast)));
  else if (auto* driver = node(name).driver())
    note_refusal(operation, driver->ingress().cast(std::move(cast)));
  return operation;
}

const Operation& SimCluster::broadcast(std::string_view name, const std::string& tag,
                                       const std::string& message, Bytes body) {
  // The checkers take a numbered broadcast for a cast to the child whose id is the tag.
  auto& operation = new_message(name, OpKind::broadcast, tag, {}, body);
  if (auto* driver = node(name).driver())
    note_refusal(operation, driver->ingress().broadcast(tag, message, std::move(body)));
  return operation;
}

const Operation& SimCluster::lock(std::string_view name, const std::string& reason, int level) {
  auto& operation = operations_.add(node(name), OpKind::lock, {}, {}, true);
  return ask(name, operation, request::Lock{reason, level});
}

const Operation& SimCluster::unlock(std::string_view name, std::uint64_t lock) {
  auto& operation = operations_.add(node(name), OpKind::unlock, {}, {}, true);
  return ask(name, operation, request::Unlock{lock});
}

const Operation& SimCluster::dispatch(std::string_view name, const std::string& event_name, Bytes body,
                                      Scope scope) {
  auto& operation = operations_.add(node(name), OpKind::dispatch, {event_name}, {}, false);
  event::DispatchEvent dispatch;
  dispatch.name = event_name;
  dispatch.body = std::move(body);
  dispatch.scope = scope;
  node(name).submit(std::move(dispatch));
  return operation;
}

const Operation& SimCluster::reset_size(std::string_view name) {
  auto& operation = operations_.add(node(name), OpKind::reset_size, {}, {}, true);
  return ask(name, operation, request::ResetClusterSize{});
}

const Operation& SimCluster::forget(std::string_view name, const std::string& lost) {
  auto& operation = operations_.add(node(name), OpKind::forget, {lost}, {}, true);
  return ask(name, operation, request::Forget{lost});
}

const Operation& SimCluster::operate(std::string_view name, OperatorRequest what) {
  auto& operation = operations_.add(node(name), OpKind::operate, {}, {}, true);
  if (const auto* action = std::get_if<event::OperatorAction>(&what))
    return ask(name, operation, request::Operate{*action});
  return ask(name, operation, std::get<request::Unisolate>(what));
}

const Operation& SimCluster::leave(std::string_view name) {
  note("leave " + std::string(name));
  auto& target = node(name);
  auto& operation = operations_.add(node(name), OpKind::leave, {}, longest_leave(target.config()), true);
  return ask(name, operation, request::Leave{});
}

}  // namespace processhub::sim
