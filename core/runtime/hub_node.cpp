#include "core/runtime/hub_node.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "core/base/clock.hpp"
#include "core/protocol/messaging/direct_calls.hpp"
#include "core/runtime/calls/traced_call.hpp"
#include "core/runtime/crash/crash_handler.hpp"
#include "core/runtime/hosts/hosted_types.hpp"
#include "core/runtime/identity.hpp"
#include "core/runtime/loop/no_network.hpp"
#include "core/runtime/operate/signals.hpp"
#include "core/worker/running_code.hpp"

namespace processhub::runtime {

namespace {

/// Boot time in µs, and never the same twice in one program.
std::uint64_t new_incarnation() {
  static std::atomic<std::uint64_t> last{0};
  const auto now = wall_clock_us();
  auto seen = last.load();
  while (!last.compare_exchange_weak(seen, std::max(seen + 1, now))) {
  }
  return std::max(seen + 1, now);
}

/// The address for publications when none is configured: the same host, a free port.
std::string pub_address(const HubConfig& config) {
  if (!config.pub_listen.empty()) return config.pub_listen;
  if (config.listen.rfind("tcp://", 0) == 0) return config.listen.substr(0, config.listen.rfind(':')) + ":0";
  return config.listen + ".pub";
}

/// Who listens everywhere is found where it says, and so are its publications.
std::string told_publisher(const HubConfig& config, const BoundAddresses& bound) {
  if (!config.pub_advertise.empty()) return config.pub_advertise;
  const auto port = bound.publisher.rfind(':');
  const auto at = bound.publisher.substr(0, port);
  const bool everywhere = at == "tcp://0.0.0.0" || at == "tcp://[::]" || at == "tcp://*";
  if (config.advertise.empty() || !everywhere) return bound.publisher;
  return config.advertise.substr(0, config.advertise.rfind(':')) + bound.publisher.substr(port);
}

std::shared_ptr<CrashSite> watch_for_crashes(const HubConfig& config, NodeId node, const NodeStorage& storage,
                                             const WorkerTypes& types) {
  if (!config.crash_handler) return nullptr;
  install_crash_handler();
  auto workflows = types.names();
  std::erase_if(workflows, [&](const auto& name) { return types.find(name)->workflow_version == 0; });
  return std::make_shared<CrashSite>(config, node, storage.notes != nullptr, std::move(workflows));
}

}  // namespace

const HubNode::Nothing& HubNode::nothing() {
  static const Nothing the;
  return the;
}

Result<HubNode::Network> HubNode::open_network(const HubConfig& config, const HubParts& parts) {
  if (config.listen.empty()) return Network{std::make_unique<NoNetwork>(), {}, {}};
  auto transport = parts.make_transport(config);
  if (!transport) return transport.error();
  auto bound = (*transport)->bind(config.listen, pub_address(config));
  if (!bound) return bound.error();
  const BoundAddresses told{config.advertise.empty() ? bound->router : config.advertise,
                            told_publisher(config, *bound)};
  return Network{std::move(*transport), std::move(*bound), told};
}

Result<std::unique_ptr<HubNode>> HubNode::make(HubConfig config, const Shared& shared,
                                               const HubNode* before) {
  auto strategies = shared.parts.make_strategies(config);
  if (!strategies) return strategies.error();
  auto storage =
      NodeStorage::open(config, shared.parts, shared.log, before != nullptr ? &before->storage_ : nullptr);
  if (!storage) return storage.error();
  auto network = open_network(config, shared.parts);
  if (!network) return network.error();
  const auto id = NodeId::of(config.name, new_incarnation());
  const auto bound = network->bound;
  const auto told = network->told;
  auto node = std::make_unique<HubNode>(std::move(config), id, shared, std::move(*network),
                                        std::move(*strategies), std::move(*storage));
  node->log_start(bound, told);
  return node;
}

HubNode::HubNode(HubConfig config, NodeId id, const Shared& shared, Network network, StrategySet strategies,
                 NodeStorage storage)
    : WorkerRelay(&ingress_),
      config_(std::move(config)),
      id_(id),
      shared_(shared),
      endpoint_(network.told.router),
      storage_(std::move(storage)),
      crash_site_(watch_for_crashes(config_, id_, storage_, *shared_.types)),
      watch_({[this](const std::string& id) { return registry_.lookup(id); },
              [this](const std::string& parent) { return registry_.children_of(parent); }},
             [this](std::uint64_t serial, MonitorId monitor, ChildNews news) {
               host_->child_news(serial, monitor, std::move(news));
             }),
      core_(identity(network.told), config_, std::move(strategies)),
      transport_(std::move(network.transport)),
      loop_(world()),
      host_(
          config_,
          {.self = id_,
           .find_class = [types = shared_.types](const std::string& type) { return types->find(type).get(); },
           .store = storage_.children,
           .crash_site = crash_site_,
           .tap = &tap_,
           .spans = shared_.spans,
           .proxy = proxy_,
           .subscriptions = shared_.subscriptions},
          *this) {
  node_.workers = &host_.engine();
  node_.proxy = proxy_.get();
  if (const auto& writer = storage_.registry.writer)
    node_.save_registry = std::bind_front(&RegistryWriter::save, writer.get());
}

/// Where it listens, and where others find it if that is another address.
void HubNode::log_start(const BoundAddresses& bound, const BoundAddresses& told) const {
  const auto as = [](const std::string& at, const std::string& others) {
    return at + (others == at ? "" : " (advertised as " + others + ")");
  };
  std::string seeds;
  for (const auto& seed : config_.seeds) seeds += " " + seed;
  const auto network = " listens on " + as(bound.router, told.router) + ", publishes on " +
                       as(bound.publisher, told.publisher) + "; seeds:" + (seeds.empty() ? " none" : seeds);
  shared_.log.info(LogPart::hub, "node " + id_.str() + " of hub '" + config_.hub_id + "'" +
                                     (endpoint_.empty() ? " without a network" : network));
  if (crash_site_ && !crash_site_->problem().empty())
    shared_.log.warn(LogPart::hub,
                     "the crash of a worker on this node cannot be stored, and its stack is not sent: " +
                         crash_site_->problem());
}

protocol::Identity HubNode::identity(const BoundAddresses& advertised) const {
  protocol::Identity identity{id_, advertised.router, advertised.publisher, random_number()};
  if (store() != nullptr) identity.store = store()->id();
  identity.entities = declared_entities(*shared_.types, config_).value();  // checked by Hub::Impl
  identity.types = protocol::offers_of(*shared_.types, identity.entities, identity.store,
                                       Subscriptions(config_.subscriptions));
  identity.make_strategies = shared_.parts.make_strategies;
  identity.notes = storage_.notes_at_start;
  identity.has_default_name = shared_.has_default_name;
  identity.subscriptions = shared_.subscriptions;
  identity.subscription_note = storage_.subscription_note;
  identity.set_views_and_workflows(*shared_.types);
  identity.registry = storage_.registry.content;
  if (store() != nullptr) identity.store_admits = std::bind_front(&store::Store::admit, store());
  identity.event_room = std::bind_front(&HookRunner::event_room, &shared_.hooks);
  return identity;
}

HubLoop::World HubNode::world() {
  const auto admin = [this](protocol::effect::AdminQuery query) {
    shared_.callbacks.post([this, query = std::move(query)] { shared_.admin(*this, query); });
  };
  return {node_, registry_, watch_,         cluster_,          shared_.hooks, shared_.log,
          tap_,  admin,     shared_.on_end, crash_site_.get(), *proxy_};
}

void HubNode::log(protocol::effect::Log&& line) {
  shared_.log.log(line.part, line.level, line.text, std::move(line.ids), std::move(line.others), line.ago);
}

void HubNode::ask_store(store::Request&& request) {
  storage_.for_request(request).ask_any(request, [this, request](store::Answer answer) {
    ingress_.report(protocol::event::StoreAnswered{request, std::move(answer)});
  });
}

HubNode::~HubNode() {
  stop(StopWorkers::at_once);
  proxy_->close();
  storage_.close();
}

Result<void> HubNode::start_hosts(std::unique_ptr<HostConnection> first) {
  std::vector<const WorkerClass*> types;
  for (const auto& name : shared_.types->names()) types.push_back(shared_.types->find(name).get());
  auto& hosts = host_.threads().hosts();
  hosts.keep_hosts(host_.engine(), types, std::move(first));
  while (!hosts.await_kept_hosts(std::chrono::seconds(1)))
    if (is_termination_pending()) return {ErrorCode::stopped, kStartInterrupted};
  return {};
}

void HubNode::start() {
  // A promotion starts the children again under new uids.
  if (storage_.registry.writer && !std::exchange(owns_registry_writer_, true))
    storage_.registry.writer->replace_with_next();
  loop_.start();
}

void HubNode::stop(StopWorkers how) {
  loop_.stop(how);
  loop_.join();
  if (std::exchange(owns_registry_writer_, false) && how != StopWorkers::with_state)
    storage_.registry.writer->close();
}

HubStats HubNode::stats() const {
  auto stats = cluster().stats();
  const auto workers = host_->counts();
  stats.dead_letters +=
      dead_letters_.load() + workers.dead_letters + shared_.hooks.counters().discarded_events;
  stats.worker_crashes = std::max(stats.worker_crashes, workers.crashes);
  return stats;
}

LoopMeters HubNode::meters() const {
  auto meters = cluster().meters();
  node_.core.direct_calls().add_to(meters.core);
  return meters;
}

NodeProcess::LocalWorker HubNode::find_local(std::string_view id, std::uint64_t hash) const {
  if (!registry_.may_be_local(hash)) return {};
  const auto active = registry_.direct_to(id, hash);
  return {active.ref.node == id_ ? active.ref.serial : 0, active.durable};
}

void HubNode::observe(const OutgoingMessage& sent, TracePtr& trace, CallAnswer& answer) {
  const bool is_logged = shared_.log.enabled(LogPart::workers, LogLevel::debug);
  if ((shared_.spans || is_logged || tap_.open()) && proxy_->is_needed())
    return proxy_->run([&] { observe(sent, trace, answer); });
  if (shared_.spans && answer)
    answer = trace_call(shared_.spans, trace, sent.id, sent.message, std::move(answer));
  else if (shared_.spans)
    trace_cast(*shared_.spans, trace, sent.id, sent.message);
  const std::string_view kind = answer ? "call" : "cast";
  if (tap_.open())
    tap_.note({protocol::Hop::queued,
               kind,
               {},
               sent.id,
               sent.message,
               {},
               0,
               sent.body,
               trace.get(),
               running_code.child != nullptr ? running_code.child->spec.id : std::string_view()});
  if (trace && is_logged)
    shared_.log.debug(LogPart::workers, std::string(kind) + " " + std::string(sent.message) + " to '" +
                                            std::string(sent.id) + "', trace " + trace->str());
}

void HubNode::on_lost(std::string_view to, std::string_view message, const Error& why) {
  ++dead_letters_;
  shared_.hooks.emit(hook::DeadLetter{std::string(to), std::string(message), why.message});
}

void HubNode::on_dead_letter(std::string_view child, std::string_view message, std::string_view why) {
  shared_.hooks.dead_letter(child, message, why);
}

void HubNode::on_report(protocol::LogLevel level, std::string text) {
  shared_.log.log(LogPart::workers, level, text);
}

}  // namespace processhub::runtime
