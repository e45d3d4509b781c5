#include "transport/sim/node/sim_node.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/api/sending.hpp"
#include "core/base/hash.hpp"

namespace processhub::sim {
namespace {

/// Events one turn takes in before the core runs; the rest waits for the next turn, as in the real loop.
constexpr std::size_t kTurnBatch = 256;

void offer_types(const WorkerTypes& types, const HubConfig& config, protocol::Identity& identity) {
  auto entities = declared_entities(types, config);
  if (!entities) throw std::invalid_argument(entities.error().message);
  identity.entities = std::move(*entities);
  identity.types = protocol::offers_of(types, identity.entities, identity.store);
}

bool has_one_for(const std::string& id, const protocol::MessageBatch& batch) {
  bool found = false;
  batch.each_message([&](const protocol::CallView& message, std::string_view) { found |= message.id == id; });
  return found;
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
}

SimNode::~SimNode() = default;

void SimNode::boot(std::uint64_t incarnation, Duration clock_offset) {
  id_ = NodeId::of(name_, incarnation);
  process_.boot();
  clock_.boot(clock_offset, services_.faults.clock_drift, rng_);
  loop_.boot();
  views_.clear();
  closed_.clear();
  services_.network.attach(host_, [this](protocol::Event event) { deliver(std::move(event)); });
  open_stores();
  workers_ = std::make_unique<SimWorkers>(
      WorkerSite{services_.scheduler, rng_.fork(), services_.faults, config_, id_, services_.log,
                 [this](protocol::Event event) { from_worker(std::move(event)); },
                 [this] { return clock_.now(); }, &views_, store_, services_.classes});
  protocol::Identity identity{id_,
                              config_.listen,
                              config_.pub_listen,
                              rng_.next(),
                              {},
                              store_ ? store_->id() : std::string(),
                              services_.pools,
                              {},
                              read_notes()};
  if (const auto* types = user_types()) offer_types(*types, config_, identity);
  identity.started_at = services_.scheduler.now();
  core_ = services_.make_core(identity, config_);
  services_.observer.on_life(*this);
  core_->start(clock_.now(), effects_);
  perform();
  loop_.wake();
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
  loop_.end();
  effects_.clear();
  services_.network.detach(host_, how);
  core_.reset();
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
  if (!running()) return;
  if (const auto* leave = get_if<protocol::event::LeaveCluster>(&event)) process_.leaves_with(leave->token);
  deliver(std::move(event));
}

/// What HubNode::direct_target() answers.
std::uint64_t SimNode::direct_target(const std::string& id) const {
  if (!process_.up() || closed_.contains(id)) return 0;
  const auto* active = views_.active_instance(id);
  if (!active || active->ref.node != id_ || !workers_->takes(active->ref.serial)) return 0;
  const auto on_its_way = [&](const protocol::Event& event) {
    if (const auto* cast = get_if<protocol::event::CastChild>(&event)) return cast->id == id;
    if (const auto* call = get_if<protocol::event::CallChild>(&event)) return call->id == id;
    if (const auto* messages = get_if<protocol::event::SendMessages>(&event))
      return has_one_for(id, messages->batch);
    return holds_alternative<protocol::event::Broadcast>(event);
  };
  const auto& inbox = loop_.inbox();
  return std::any_of(inbox.begin(), inbox.end(), on_its_way) ? 0 : active->ref.serial;
}

void SimNode::cast(protocol::event::CastChild cast) {
  const auto serial = cast.to ? 0 : direct_target(cast.id);
  if (serial == 0) return submit(std::move(cast));
  protocol::PostedMessage message;
  message.message = std::move(cast.message);
  message.body = std::move(cast.body);
  post(serial, cast.id, std::move(message));
}

void SimNode::call(protocol::event::CallChild call) {
  const auto serial = call.retry || call.to || call.message == kSendMessage ? 0 : direct_target(call.id);
  if (serial == 0 || !registry().at(call.id)->spec->spec.kind->durable) return submit(std::move(call));
  protocol::PostedMessage message{std::move(call.message), std::move(call.body), call.named_reply};
  core_->direct_calls()->open({call.id, true, clock_.now(), call.timeout}, message, std::move(call.answer));
  post(serial, call.id, std::move(message));
  loop_.wake();  // for its deadline
}

/// As the threads of a HubNode do. False: no batch takes it.
bool SimNode::write_into_batch(protocol::Event& event) {
  if (!core_ || core_->direct_calls() == nullptr) return false;
  if (auto* call = get_if<protocol::event::CallChild>(&event)) {
    const protocol::CallView view{call->id, call->message, call->body, 0, call->timeout};
    if (call->retry || call->to || call->trace || call->named_reply || !protocol::MessageBatch::takes(view))
      return false;
    loop_.open_batch<protocol::event::SendMessages>().add(view, std::move(call->answer));
    return true;
  }
  if (const auto* cast = get_if<protocol::event::CastChild>(&event)) {
    const protocol::CallView view{cast->id, cast->message, cast->body, 0, protocol::kCastPatience};
    if (cast->to || cast->trace || !protocol::MessageBatch::takes(view)) return false;
    loop_.open_batch<protocol::event::SendMessages>().add(view, nullptr);
    return true;
  }
  const auto* said = get_if<protocol::event::WorkerAnswer>(&event);
  if (said == nullptr || !protocol::AnswerBatch::takes(said->answer)) return false;
  loop_.open_batch<protocol::event::SendAnswers>().add(said->to.origin, said->to.token, *said->answer);
  return true;
}

void SimNode::post(std::uint64_t serial, const std::string& id, protocol::PostedMessage message) {
  protocol::Effect post = protocol::effect::Post{serial, std::move(message), registry().at(id)->spec->uid};
  services_.observer.on_effect(*this, post);
  workers_->post(std::move(get<protocol::effect::Post>(post)));
}

void SimNode::carry_out(protocol::effect::PostMessages& e) {
  for (; !e.empty(); e.pop()) {
    protocol::Effect post = std::move(e.front());
    services_.observer.on_effect(*this, post);
    carry_out(get<protocol::effect::Post>(post));
  }
}

void SimNode::from_worker(protocol::Event event) {
  auto* said = get_if<protocol::event::WorkerAnswer>(&event);
  auto* direct = said != nullptr && core_ ? core_->direct_calls() : nullptr;
  const auto caller =
      direct != nullptr ? direct->answered(said->to, said->answer, [this] { return clock_.now(); }) : nullptr;
  if (!caller) return deliver(std::move(event));
  services_.observer.on_event(*this, event);
  caller->finish(said->answer, true);
}

void SimNode::step(protocol::Event event) {
  services_.observer.on_event(*this, event);
  core_->step(clock_.now(), std::move(event), effects_);
  perform();
}

void SimNode::turn() {
  for (std::size_t taken = 0; taken < kTurnBatch && !loop_.inbox().empty(); ++taken) step(loop_.take());
  const bool more = core_->run(clock_.now(), effects_);
  perform();
  core_->flush(clock_.now(), effects_);
  perform();
  take_changes();
  workers_->engine().set_alive_until(core_->turns_until());
  services_.observer.on_turn(*this);
  if (const auto ending = process_.ending()) return end_life(*ending, SimNetwork::Detach::closed);
  if (more || !loop_.inbox().empty()) loop_.wake();
  loop_.arm(core_->next_deadline());
}

const protocol::ClusterSnapshot& SimNode::look() {
  if (core_) views_.take(core_->take_cluster_change());
  return cluster();
}

void SimNode::take_changes() {
  if (services_.lean) return;
  views_.take(core_->take_registry_changes(), *workers_);
  look();
}

void SimNode::perform() {
  // Carrying out an effect never calls back into the core: answers come as events of later turns.
  for (auto& effect : effects_) {
    services_.observer.on_effect(*this, effect);
    visit([this](auto& e) { carry_out(e); }, effect);
  }
  effects_.clear();
}

}  // namespace processhub::sim
