#include "tools/hubd/check.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <span>
#include <utility>
#include <vector>

#include "core/api/entity_declarations.hpp"
#include "core/api/host_counts.hpp"
#include "core/api/msgpack_json.hpp"
#include "core/api/node_name.hpp"
#include "core/api/store_id.hpp"
#include "core/api/subscriptions.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/environment.hpp"
#include "core/config/forms/values.hpp"
#include "core/runtime/admin/admin_verbs.hpp"
#include "core/runtime/hosts/os/host_command.hpp"
#include "core/runtime/operate/options_check.hpp"
#include "processhub/client.hpp"
#include "processhub/hub.hpp"
#include "tools/hubd/metrics_server.hpp"
#include "tools/hubd/preparation.hpp"
#include "transport/assembly/hub_check.hpp"
#include "transport/assembly/open_registry_file.hpp"
#include "transport/assembly/open_store.hpp"
#include "transport/zmq/addresses/host_names.hpp"

namespace processhub::hubd {
namespace {

using Json = nlohmann::json;

/// tcp://HOST:PORT or HOST:PORT, with another port.
std::string on_free_port(const std::string& address) {
  return address.empty() ? address : address.substr(0, address.rfind(':')) + ":0";
}

/// The name that a start would take. It is empty if each start draws another.
std::string stable_name_of(const HubConfig& hub) {
  return hub.name.empty() ? config::name_of_address(hub) : hub.name;
}

/// What neither joins, nor runs, nor stores, nor tells anything.
HubConfig silent(HubConfig hub) {
  hub.name = stable_name_of(hub);
  hub.listen = on_free_port(hub.listen);
  hub.pub_listen = on_free_port(hub.pub_listen);
  hub.gateway = on_free_port(hub.gateway);
  hub.otlp_endpoint.clear();
  hub.seeds.clear();
  hub.static_children.clear();
  hub.entities.clear();
  hub.subscriptions.clear();
  hub.hooks.clear();
  hub.store.clear();
  hub.crash_file.clear();
  hub.registry_file.clear();
  hub.log_level = "off";
  // A node may be running beside the check, and its hosts may need most of the memory.
  const auto counts = HostCounts::parse(std::exchange(hub.hosts_per_type, "0"), hub.max_hosts).value();
  for (const auto& [type, count] : counts.by_type) hub.hosts_per_type += "," + type + "=0";
  return hub;
}

/// Entities and the receivers of subscriptions may have types that only host_command offers.
Result<WorkerTypes> with_types_of_host(const HubConfig& hub, WorkerTypes types) {
  if (hub.entities.empty() && hub.subscriptions.empty()) return types;
  if (auto added = runtime::add_types_of_host_command(types, hub); !added) return added.error();
  return types;
}

Result<void> try_metrics(const std::string& address) {
  if (address.empty()) return {};
  const auto server = serve_metrics(on_free_port(address), {});
  return server ? Result<void>() : server.error();
}

struct Listener {
  std::string key, address;
};

std::vector<Listener> listeners_of(const NodeConfig& config) {
  std::vector<Listener> all;
  for (const auto& hub : config.hubs)
    all.insert(all.end(),
               {{"listen", hub.listen}, {"pub_listen", hub.pub_listen}, {"gateway", "tcp://" + hub.gateway}});
  all.push_back({"metrics", "tcp://" + config.metrics});
  return all;
}

/// A rehearsal takes free ports, so it does not see that two listeners want the same.
Result<void> check_ports(const NodeConfig& config) {
  const auto all = listeners_of(config);
  for (auto one = all.begin(); one != all.end(); ++one) {
    const auto before = std::find_if(all.begin(), one, [&](const Listener& other) {
      return zmq_detail::want_one_port(one->address, other.address);
    });
    if (before != one)
      return {ErrorCode::invalid,
              one->key + ": the port of " + one->address + " is also used by " + before->key};
  }
  return {};
}

/// A mistake counts more than a server that is away.
Result<void> check_stores(const NodeConfig& config, const config::Places& places) {
  Result<void> found;
  for (const auto& hub : config.hubs) {
    const auto file =
        hub.crash_file.empty() ? Result<void>() : store::check_crash_file(hub.crash_file, hub.hub_id);
    if (!file) return of_hub(hub, places, file.error());
    const auto registry = hub.registry_file.empty() ? Result<void>() : runtime::check_registry_file(hub);
    if (!registry) return of_hub(hub, places, registry.error());
    if (hub.store.empty()) continue;
    const auto id = store::check_store(hub.store, hub.hub_id);
    if (id) continue;
    found = of_hub(hub, places, id.error());
    if (id.error().code == ErrorCode::invalid) break;
  }
  return found;
}

Result<void> check_states(const HubConfig& hub, const WorkerTypes& types) {
  if (hub.store.empty()) return {};
  const auto found = store::check_stored_states(hub.store, hub.hub_id, types);
  if (!found) return found.error();
  if (found->count == 0) return {};
  return {ErrorCode::invalid, "store: the worker classes would refuse " + std::to_string(found->count) +
                                  " of its states, such as that of '" + found->first_id +
                                  "': " + found->first_why};
}

/// `theirs`: the id of the store of `node`. A node without a store fits any other.
Result<void> compare_stores(const HubConfig& hub, NodeId node, const std::string& theirs) {
  if (hub.store.empty() || theirs.empty()) return {};
  const auto ours = store::check_store(hub.store, hub.hub_id);
  if (!ours) return ours.error();
  if (store::same_store(*ours, theirs)) return {};
  return {ErrorCode::invalid, "store: it differs from the store of " + std::string(node.name()) +
                                  ", or is a copy of it; all nodes need the same store"};
}

Error as_mistake(const Error& error) { return {ErrorCode::invalid, error.message}; }

Future<AdminAnswer> begin_to_ask(Client& client, std::string_view verb, const Json& arguments) {
  return client.ask(verb, bytes_of(arguments));
}

Result<Json> ask(Client& client, std::string_view verb, const Json& arguments = Json::object()) {
  const auto answer = begin_to_ask(client, verb, arguments).get();
  if (!answer) return answer.error();
  auto value = answer->code == ErrorCode{} ? json_to_show(answer->body) : Json();
  if (value && value->is_object()) return value;
  return {ErrorCode::refused, "no answer to '" + std::string(verb) + "'"};
}

/// A line that names the first of them; none for none.
std::string line_of(const std::vector<std::string>& ids, const std::string& what) {
  if (ids.empty()) return {};
  const auto more = ids.size() == 1 ? std::string() : " and " + std::to_string(ids.size() - 1) + " more";
  return "\n" + what + ": '" + ids.front() + "'" + more;
}

Result<std::string> compare_children(Client& cluster, std::span<const ChildSpec> specs) {
  constexpr std::size_t kAtOnce = 100;
  std::vector<std::string> missing;
  std::vector<std::string> changed;
  for (std::size_t at = 0; at < specs.size(); at += kAtOnce) {
    const auto some = specs.subspan(at, std::min(kAtOnce, specs.size() - at));
    std::vector<Future<AdminAnswer>> asked;
    for (const auto& spec : some) asked.push_back(begin_to_ask(cluster, "lookup", {{"id", spec.id}}));
    for (std::size_t i = 0; i < some.size(); ++i) {
      const auto answer = asked[i].get();
      if (!answer) return answer.error();
      if (answer->code == ErrorCode::no_such_child)
        missing.push_back(some[i].id);
      else if (answer->code != ErrorCode{})
        return {ErrorCode::refused, "no answer to 'lookup' of '" + some[i].id + "'"};
      else if (!runtime::runs_as(some[i], answer->body))
        changed.push_back(some[i].id);
    }
  }
  return line_of(missing, "children in the config file that the cluster does not have") +
         line_of(changed, "children whose spec differs from the config file, until hubctl apply");
}

/// Not a reason to refuse a start: the cluster may already run the child with other args.
Result<void> check_args(const HubConfig& hub, const WorkerTypes& types) {
  for (const auto& child : hub.static_children) {
    const auto type = types.find(child.type);
    if (!type || !type->check_args) continue;
    if (const auto good = type->check_args(child.args.bytes()); !good)
      return {ErrorCode::invalid, "child '" + child.id + "': args: " + good.error().message};
  }
  return {};
}

/// Returns the doubts about the types, entities and subscriptions of all hubs.
Result<std::vector<std::string>> verify_hubs(NodeConfig config, const config::Places& places) {
  // A start may still get it as a flag. Nothing is bound here.
  for (int port = 0; auto& hub : config.hubs)
    if (hub.listen.empty()) hub.listen = "tcp://127.0.0.1:" + std::to_string(++port);
  const auto loaded = prepare(config, places);
  if (!loaded) return loaded.error();
  auto doubts = loaded->types.doubts();
  for (const auto& hub : config.hubs) {
    const auto types = with_types_of_host(hub, loaded->types);
    if (!types) return of_hub(hub, places, types.error());
    if (auto ok = check_hub(hub, *types, loaded->strategies, loaded->hooks); !ok)
      return of_hub(hub, places, ok.error());
    for (auto& doubt : doubts_about_entities(*types, hub)) doubts.push_back(std::move(doubt));
    for (const auto& doubt : doubts_about_subscriptions(*types, hub))
      doubts.push_back(places.of(hub.hub_id, doubt) + doubt);
  }
  return doubts;
}

}  // namespace

std::vector<std::string> warnings_about(const NodeConfig& config, const char* const* environment) {
  auto lines = config::ignored_variables(environment);
  for (const auto& hub : config.hubs)
    for (const auto& child : hub.static_children)
      if (const auto needed = child.shutdown_timeout.value_or(hub.drain_timeout); needed > hub.drain_timeout)
        lines.push_back("child '" + child.id + "': its shutdown_timeout (" + config::format_duration(needed) +
                        ") is longer than drain_timeout (" + config::format_duration(hub.drain_timeout) +
                        "), so the end of the node may cut its on_stop short; raise drain_timeout");
  return lines;
}

std::vector<std::string> ports_in_use(const NodeConfig& config) {
  std::vector<std::string> lines;
  for (const auto& one : listeners_of(config))
    if (zmq_detail::is_in_use(one.address))
      lines.push_back(one.key + ": " + one.address +
                      " is in use; unless this node is using it, the node cannot start");
  return lines;
}

Result<void> verify(const NodeConfig& config, const config::Places& places) {
  const auto doubts = verify_hubs(config, places);
  return doubts ? Result<void>() : doubts.error();
}

Result<std::vector<std::string>> rehearse(const NodeConfig& config, const config::Places& places) {
  auto doubts = verify_hubs(config, places);
  if (!doubts) return as_mistake(doubts.error());
  const auto loaded = prepare(config, places);
  if (!loaded) return as_mistake(loaded.error());
  for (const auto& hub : config.hubs) {
    if (auto ok = check_args(hub, loaded->types); !ok) return of_hub(hub, places, ok.error());
    if (const auto started = Hub::start(silent(hub), {}, loaded->strategies); !started)
      return of_hub(hub, places, as_mistake(started.error()));
  }
  if (auto ok = check_ports(config); !ok) return of_node(places, ok.error());
  if (auto ok = try_metrics(config.metrics); !ok) return of_node(places, as_mistake(ok.error()));
  if (auto ok = check_stores(config, places); !ok) return ok.error();
  for (const auto& hub : config.hubs)
    if (auto ok = check_states(hub, loaded->types); !ok) return of_hub(hub, places, ok.error());
  return doubts;
}

Result<std::string> compare(const NodeConfig& config, const std::string& address) {
  ClientConfig client{.nodes = {address}, .security = config.hubs.front().security};
  client.one_node = true;
  auto cluster = Client::connect(std::move(client));
  if (!cluster) return cluster.error();
  const auto status = ask(*cluster, "status");
  if (!status) return status.error();
  const auto id = status->value("hub", "");
  const auto hub =
      std::find_if(config.hubs.begin(), config.hubs.end(), [&](const auto& h) { return h.hub_id == id; });
  if (hub == config.hubs.end()) {
    const auto ours = listed(config.hubs, [](const auto& h) { return h.hub_id; });
    return {ErrorCode::invalid,
            "hub.id: " + address + " is a node of hub '" + id + "', and here it is " + ours};
  }
  const auto name = stable_name_of(*hub);
  // An earlier version has no such verb, and no keys that are for one node.
  const auto asked = ask(*cluster, "admits", {{"name", name}});
  if (!asked && asked.error().code != ErrorCode::refused) return asked.error();
  const auto admits = asked ? *asked : Json::object();
  if (admits.contains("refusal")) return {ErrorCode::invalid, admits.value("refusal", "")};
  const auto inside = ask(*cluster, "inspect");
  if (!inside) return inside.error();
  if (auto same = compare_stores(*hub, cluster->node(), inside->value("store", "")); !same)
    return same.error();
  auto differs = runtime::refused_options(*hub, cluster->node(), inside->value("options", ""));
  if (!differs.empty() && !hub->adopt_options) return {ErrorCode::invalid, std::move(differs)};
  const auto children = compare_children(*cluster, hub->static_children);
  if (!children) return children.error();
  const auto namesake = admits.value("namesake", "");
  return "hub '" + id + "' would be admitted by " + std::string(cluster->node().name()) + " at " + address +
         (namesake.empty() ? "" : " once the node '" + name + "' at " + namesake + " has ended") +
         (differs.empty() ? "" : ", and adopt its options: " + differs) + *children;
}

}  // namespace processhub::hubd
