#include "transport/sim/node/sim_node.hpp"

#include <stdexcept>

#include "core/base/hash.hpp"
#include "core/protocol/topics/subscription_note.hpp"

namespace processhub::sim {
namespace {

void offer_types(const WorkerTypes& types, const HubConfig& config, protocol::Identity& identity) {
  auto entities = declared_entities(types, config);
  if (!entities) throw std::invalid_argument(entities.error().message);
  identity.entities = std::move(*entities);
  identity.set_views_and_workflows(types);
  identity.types =
      protocol::offers_of(types, identity.entities, identity.store, Subscriptions(config.subscriptions));
}

}  // namespace

SimNode::SimNode(Services services, std::string name, const std::string& host, HubConfig config, Rng rng)
    : services_(services),
      name_(std::move(name)),
      host_(services.network.host(host)),
      config_(std::move(config)),
      rng_(rng),
      process_(services.scheduler),
      clock_(services.scheduler),
      loop_({services.scheduler, services.faults, rng_, process_, clock_}, [this] { turn(); }) {
  if (config_.name.empty()) config_.name = name_;
  name_ = config_.name;
  config_.listen = router_endpoint(host);
  config_.pub_listen = pub_endpoint(host);
  if (!config_.crash_file.empty()) crash_file_ = std::make_shared<SharedStore>(hash64(name_));
  if (!config_.registry_file.empty())
    registry_file_ = std::make_unique<SimRegistryFile>(services_.scheduler, Rng(rng_).fork());
}

SimNode::~SimNode() = default;

void SimNode::boot(std::uint64_t incarnation, Duration clock_offset) {
  id_ = NodeId::of(name_, incarnation);
  process_.boot();
  clock_.boot(clock_offset, services_.faults.clock_drift, rng_);
  loop_.boot();
  views_.clear();
  stops_ = false;
  open_stores();
  const auto workers_rng = rng_.fork();
  subscriptions_ = std::make_shared<CurrentSubscriptions>(config_.subscriptions);
  auto core = services_.make_core(identity(), config_);
  driver_ = std::make_unique<SimDriver>(
      site(), std::move(core),
      std::make_unique<SimTransport>(services_.network, host_, loop_, services_.speaks_next_version));
  const auto report = [this](protocol::LogLevel level, std::string text) {
    if (level == protocol::LogLevel::debug) return;  // these lines quote trace ids, which no seed determines
    services_.observer.on_effect(*this, protocol::effect::Log{LogPart::workers, level, std::move(text)});
  };
  workers_ = std::make_unique<SimWorkers>(WorkerSite{
      services_.scheduler, workers_rng, services_.faults, config_, id_, services_.log, driver_->ingress(),
      [this] { return clock_.now(); }, &views_, store_, services_.classes, report, subscriptions_});
  services_.observer.on_life(*this);
  driver_->start(*workers_);
  loop_.wake();
}

protocol::Identity SimNode::identity() {
  protocol::Identity identity{id_, config_.listen, config_.pub_listen, rng_.next()};
  if (store_) identity.store = store_->id();
  identity.pools = services_.pools;
  if (services_.faults.turn_share != 0) identity.turn_share = services_.faults.turn_share;
  identity.notes = read_notes();
  identity.subscriptions = subscriptions_;
  if (store_) {
    const std::string name(protocol::kSubscriptionNote);
    identity.subscription_note =
        services_.store->referee.judge(store::ReadNotes{name}, services_.scheduler.now()).notes[name];
  }
  if (const auto* types = user_types()) offer_types(*types, config_, identity);
  identity.started_at = services_.scheduler.now();
  if (store_) identity.store_admits = std::bind_front(&SimStore::admit, store_.get());
  if (registry_file_) identity.registry = registry_file_->read();
  return identity;
}

SimDriver::Site SimNode::site() {
  return {
      .config = config_,
      .self = id_,
      .process = process_,
      .clock = clock_,
      .load = load_,
      .views = views_,
      .is_lean = services_.lean,
      .children = store_.get(),
      .notes = (open_crash_file_ ? open_crash_file_ : store_).get(),
      .registry_file = registry_file_.get(),
      .subscriptions = subscriptions_,
      .rng = Rng(rng_).fork(),
      .on_event = [this](const protocol::Event& event) { services_.observer.on_event(*this, event); },
      .on_effect = [this](const protocol::Effect& effect) { services_.observer.on_effect(*this, effect); }};
}

void SimNode::open_stores() {
  const auto open = [this](const std::shared_ptr<SharedStore>& store) {
    return store ? std::make_shared<SimStore>(store, services_.scheduler, services_.faults, id_) : nullptr;
  };
  store_ = open(services_.store);
  open_crash_file_ = open(crash_file_);
}

void SimNode::each_store(void (SimStore::*what)()) {
  for (auto* store : {store_.get(), open_crash_file_.get()})
    if (store != nullptr) (store->*what)();
}

/// Even while the store is unavailable: a real node would start only when it is back.
std::optional<store::Notes> SimNode::read_notes() const {
  if (notes() == nullptr) return std::nullopt;
  return notes()->referee.judge(store::ReadNotes{}, services_.scheduler.now()).notes;
}

void SimNode::crash(SimNetwork::Detach how) {
  if (running()) end_life(NodeLife::crashed, how);
}

void SimNode::end_life(NodeLife life, SimNetwork::Detach how) {
  process_.end(life);
  workers_->kill();
  each_store(&SimStore::close);
  if (registry_file_) registry_file_->close(life != NodeLife::crashed);
  loop_.end();
  services_.network.detach(host_, how);
  driver_.reset();
  services_.observer.on_life(*this);
}

void SimNode::pause() {
  if (!process_.up()) return;
  process_.pause();
  workers_->pause();
  each_store(&SimStore::pause);
  services_.observer.on_life(*this);
}

void SimNode::resume() {
  if (life() != NodeLife::paused) return;
  process_.resume();
  workers_->wake();
  each_store(&SimStore::wake);
  services_.observer.on_life(*this);
  loop_.wake();
}

void SimNode::jump_clock(Duration ahead) {
  clock_.jump(ahead);
  loop_.clock_jumped();
}

void SimNode::submit(protocol::Event event) {
  if (driver_) static_cast<void>(driver_->ingress().tell(std::move(event)));
}

void SimNode::turn() {
  auto& loop = driver_->loop();
  driver_->turn();
  if (!loop.is_shutting_down()) {
    services_.observer.on_turn(*this);
    if (stops_ || loop.is_terminated()) loop.shut_down(runtime::StopWorkers::gracefully);
  }
  if (loop.has_ended()) {
    if (loop.is_terminated()) why_terminated_ = loop.why_terminated();
    return end_life(loop.is_terminated() ? NodeLife::terminated : NodeLife::left, SimNetwork::Detach::closed);
  }
  const auto idle = loop.prepare_to_sleep();
  idle == Duration(0) ? loop_.wake() : loop_.arm(clock_.now() + idle);
}

}  // namespace processhub::sim
