#include "transport/sim/workers/sim_workers.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/node/open_answers.hpp"
#include "core/runtime/views/snapshot.hpp"
#include "transport/sim/machine/sim_callbacks.hpp"
#include "transport/sim/workers/test_workers.hpp"

namespace processhub::sim {

namespace {

bool is_up(const runtime::WorkerCell& cell) {
  const bool ends =
      cell.stopping || cell.ending() != nullptr || (cell.durable() != nullptr && cell.durable()->closed());
  return cell.begun.up && !ends && cell.state != runtime::CellState::frozen;
}

protocol::SpecPtr with_passivation(const protocol::SpecRecord& record, Duration after) {
  auto spec = record.spec.whole();
  spec.passivate_after = std::chrono::ceil<std::chrono::milliseconds>(after);
  auto copy = record;
  copy.spec = protocol::SharedSpec(std::move(spec));
  return counted(std::move(copy));
}

}  // namespace

SimWorkers::SimWorkers(WorkerSite site)
    : WorkerRelay(&site.node),
      site_(std::move(site)),
      watch_({[this](const std::string& id) { return lookup(id); },
              [this](const std::string& parent) { return children_of(parent); }},
             [this](std::uint64_t serial, MonitorId monitor, ChildNews news) {
               engine_->child_news(serial, monitor, std::move(news));
             }) {
  const auto* classes = site_.classes;
  auto executor = std::make_unique<SimExecutor>(SimExecutor::Options{
      site_.scheduler, site_.rng.fork(), site_.faults.worker, site_.clock, classes == nullptr,
      classes != nullptr && classes->rebuild, &site_.config, &site_.log});
  executor_ = executor.get();
  runtime::WorkerEvents& events = *this;
  engine_ =
      std::make_shared<runtime::WorkerEngine>(site_.config, engine_options(), events, std::move(executor));
  executor_->run(*engine_);
}

runtime::WorkerEngine::Options SimWorkers::engine_options() {
  runtime::WorkerEngine::Options options{
      .self = site_.self, .store = site_.store, .subscriptions = site_.subscriptions};
  if (site_.classes != nullptr) {
    options.recreates_workflows = site_.classes->rebuild;
    options.find_class = [types = site_.classes->of(site_.self.name())](const std::string& type) {
      return types.find(type).get();
    };
  } else {
    auto counter = counter_class([this](std::uint64_t serial) -> Activation& { return log_of(serial); });
    options.find_class = [ledger = WorkerTypes().add<Ledger>("ledger").find("ledger"),
                          counter = std::move(counter)](const std::string& type) {
      return type == "ledger" ? ledger.get() : &counter;
    };
  }
  if (const auto most = site_.faults.store.call_memory; most != 0)
    options.call_memory = {most, 2 * most, 2 * most};
  options.before_handler = std::bind_front(&SimWorkers::before_handler, this);
  return options;
}

void SimWorkers::before_handler(const runtime::WorkerCell& cell, const protocol::PostedMessage& message) {
  if (cell.setup().hosted) return;  // HostLog records what a host begins
  if (const auto number = site_.classes == nullptr ? message_number(message.content()) : 0; number != 0)
    site_.log.handled.push_back({number, workers_.at(cell.serial()).activation, site_.scheduler.now()});
  if (site_.rng.chance(site_.faults.worker.crash)) throw std::runtime_error("fault worker_crash");
}

// -- effects

void SimWorkers::before_start(protocol::effect::StartWorker& start) {
  auto& entry = workers_[start.serial];
  entry.activation = site_.log.begin(site_.self, start, site_.scheduler.now());
  const auto& kind = *start.spec->spec.kind;
  const bool is_counter = site_.classes == nullptr && !kind.durable;
  const bool is_rebuilt = site_.classes != nullptr && site_.classes->rebuild && kind.durable;
  if (is_counter) log_of(start.serial).total = leading_number(start.state ? *start.state : kind.args.bytes());
  // Rebuilding is a passivation that no timer causes.
  const Duration after = is_counter   ? site_.faults.worker.passivate_after
                         : is_rebuilt ? std::chrono::years(1)
                                      : Duration(0);
  if (after > Duration(0) && !kind.passivate_after) start.spec = with_passivation(*start.spec, after);
}

const SimWorkers::Entry* SimWorkers::find(std::uint64_t serial) const {
  const auto found = workers_.find(serial);
  return found == workers_.end() ? nullptr : &found->second;
}

void SimWorkers::before_effect(protocol::Effect& effect) {
  if (auto* start = get_if<protocol::effect::StartWorker>(&effect)) {
    if (find(start->serial) == nullptr) return before_start(*start);
    effect = protocol::effect::Discard{};  // a bug of the core, which SafetyChecks reports
  } else if (const auto* change = get_if<protocol::effect::SetRole>(&effect)) {
    if (const auto* worker = find(change->serial); worker != nullptr && !worker->cell->stopping)
      site_.log.role(worker->activation, *change, false);
  } else if (const auto* resume = get_if<protocol::effect::ResumeWorker>(&effect)) {
    if (const auto* worker = find(resume->serial);
        worker != nullptr && worker->cell->state == runtime::CellState::frozen)
      site_.log.resume(worker->activation, resume->generation);
  } else if (const auto* post = get_if<protocol::effect::Post>(&effect)) {
    if (find(post->serial) != nullptr) copy_for_later(*post);
  }
}

void SimWorkers::after_effect(const protocol::Effect& effect) {
  if (const auto* start = get_if<protocol::effect::StartWorker>(&effect))
    workers_.at(start->serial).cell = engine_->find(start->serial);
  if (const auto* stop = get_if<protocol::effect::StopWorker>(&effect)) executor_->end_saving(stop->serial);
  if (const auto* cancel = get_if<protocol::effect::CancelFreeze>(&effect))
    executor_->end_saving(cancel->serial);
  if (holds_alternative<protocol::effect::CloseGates>(effect)) gates_open_ = false;
  if (holds_alternative<protocol::effect::OpenGates>(effect)) gates_open_ = true;
}

/// The copy is routed again much later, as if it had waited in a paused node. Nobody waits for its answer.
void SimWorkers::copy_for_later(const protocol::effect::Post& post) {
  const auto& number = post.message.number;
  const auto chance = site_.faults.store.late_copy;
  if (chance == 0 || !number || number->of_a_life || !post.message.reply || !site_.rng.chance(chance)) return;
  const auto& cell = *workers_.at(post.serial).cell;
  // A call that an entity's full mailbox refuses is not retried, so it has no other attempt.
  if (cell.durable() == nullptr || (cell.setup().entity && site_.config.mailbox_limit < 100)) return;
  protocol::event::Undelivered copy{0, post.child, post.message};
  copy.message.reply.token = protocol::Token{1} << 50U;
  executor_->tasks().after(site_.rng.between(Duration(0), std::chrono::seconds(10)),
                           [this, copy] { site_.node.report(copy); });
}

void SimWorkers::kill() {
  if (engine_->closing()) return;
  for (const auto& [serial, entry] : workers_)
    site_.log.activations[entry.activation].ended = site_.scheduler.now();
  executor_->kill();
  workers_.clear();
}

// -- for checkers

bool SimWorkers::takes(std::uint64_t serial) const {
  const auto found = workers_.find(serial);
  return found != workers_.end() && engine_->admission().accepts(*found->second.cell, runtime::Path::direct);
}

void SimWorkers::each(const std::function<void(const Activation&, bool)>& visit) const {
  for (const auto& [serial, entry] : workers_)
    visit(site_.log.activations[entry.activation], is_up(*entry.cell));
}

Worker* SimWorkers::instance(std::uint64_t serial) const {
  const auto* entry = find(serial);
  return entry != nullptr && entry->cell->constructed() ? &entry->cell->worker() : nullptr;
}

std::string SimWorkers::wrong_view(const store::Referee& store) const {
  for (const auto& [serial, worker] : workers_) {
    auto& cell = *worker.cell;
    const auto* type = cell.setup().view;
    if (type == nullptr || cell.durable() == nullptr || !cell.constructed() || cell.setup().hosted) continue;
    const auto entity = store.all_entities().find(cell.id());
    const auto child = store.rows().find(cell.spec_record().uid);
    const auto bytes = child != store.rows().end()            ? child->second.record
                       : entity != store.all_entities().end() ? entity->second.record
                                                              : nullptr;
    const auto revision = child != store.rows().end() ? child->second.revision
                          : bytes                     ? entity->second.revision
                                                      : 0;
    if (!bytes || cell.follows() || !cell.durable()->safe() ||
        revision != cell.durable()->stored_revision() ||
        runtime::decode_record(*bytes).value().view_shape != type->shape())
      continue;
    const auto encoded = cell.worker_class()->view.encode(cell.worker());
    const auto present = encoded.empty() ? "none" : type->to_json(encoded);
    const auto stored = store.all_views().contains(cell.id()) ? store.all_views().at(cell.id()).json : "none";
    if (present != stored)
      return fmt::format("the view of '{}' is {}, and its row is {}; a view must depend only on the state",
                         cell.id(), present, stored);
  }
  return {};
}

// -- from the workers

void SimWorkers::on_event(protocol::Event&& event) {
  const auto now = site_.scheduler.now();
  if (const auto* up = get_if<protocol::event::WorkerUp>(&event)) {
    log_of(up->serial).up = now;
  } else if (const auto* taken = get_if<protocol::event::RoleTaken>(&event)) {
    site_.log.role(workers_.at(taken->serial).activation,
                   {taken->serial, log_of(taken->serial).generation, taken->role}, true);
  } else if (const auto* frozen = get_if<protocol::event::WorkerFrozen>(&event);
             frozen != nullptr && frozen->frozen) {
    site_.log.freeze(workers_.at(frozen->serial).activation, now);
  } else if (const auto* down = get_if<protocol::event::WorkerDown>(&event)) {
    log_of(down->serial).ended = now;
    log_of(down->serial).exit = down->exit;
    workers_.erase(down->serial);
  }
  WorkerRelay::on_event(std::move(event));
}

Result<void> SimWorkers::submit(request::Any request, runtime::Answer answer) {
  if (auto valid = request::validate(request, site_.config.max_message_size); !valid) {
    SimCallbacks callbacks;
    runtime::OpenAnswers::end(callbacks, std::move(answer), valid.error());
    return valid;
  }
  if (const auto* start = get_if<request::Start>(&request))
    for (const auto& spec : start->specs) site_.log.started_ids.insert(spec.id);
  if (const auto* stop = get_if<request::Stop>(&request))
    for (const auto& value : stop->values) site_.log.stops.emplace(stop->select, value);
  const auto token = ++last_token_;
  site_.node.ask(token, protocol::event_of(token, std::move(request)), std::move(answer));
  return {};
}

std::vector<ChildInfo> SimWorkers::list(Scope scope) const {
  const auto is_here = [this](const Instance& instance) { return instance.ref.node == site_.self; };
  return site_.reader->list([&](const protocol::ChildRecord& record) {
    return scope == Scope::global || std::any_of(record.instances.begin(), record.instances.end(), is_here);
  });
}

std::vector<ChildInfo> SimWorkers::by_tag(std::string_view tag) const {
  return site_.reader->list(
      [&](const protocol::ChildRecord& record) { return record.spec->spec.kind->tag == tag; });
}

std::vector<ChildInfo> SimWorkers::by_metadata(const Metadata& wanted) const {
  return site_.reader->list([&](const protocol::ChildRecord& record) {
    return processhub::detail::includes(protocol::metadata_of(*record.spec, record.changes.get()), wanted);
  });
}

std::vector<NodeInfo> SimWorkers::nodes(bool include_local, bool include_down) const {
  return runtime::nodes_in(site_.reader->cluster(), site_.self, include_local, include_down);
}

HubStatus SimWorkers::status() const {
  return runtime::status_in(site_.reader->cluster(), site_.self, site_.config.hub_id);
}

}  // namespace processhub::sim
