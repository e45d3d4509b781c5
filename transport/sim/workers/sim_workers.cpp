#include "transport/sim/workers/sim_workers.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "core/runtime/views/snapshot.hpp"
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

TracePtr trace_of_sender() {
  return present_trace() ? std::make_shared<const processhub::Trace>(present_trace().next()) : nullptr;
}

}  // namespace

SimWorkers::SimWorkers(WorkerSite site)
    : site_(std::move(site)),
      watch_({[this](const std::string& id) { return lookup(id); },
              [this](const std::string& parent) { return children_of(parent); }},
             [this](std::uint64_t serial, MonitorId monitor, ChildNews news) {
               engine_->child_news(serial, monitor, std::move(news));
             }) {
  const auto* classes = site_.classes;
  auto executor = std::make_unique<SimExecutor>(
      SimExecutor::Options{site_.scheduler, site_.rng.fork(), site_.faults.worker, site_.clock,
                           classes == nullptr, classes != nullptr && classes->rebuild});
  executor_ = executor.get();
  runtime::WorkerEvents& events = *this;
  engine_ =
      std::make_shared<runtime::WorkerEngine>(site_.config, engine_options(), events, std::move(executor));
  executor_->run(*engine_);
}

runtime::WorkerEngine::Options SimWorkers::engine_options() {
  runtime::WorkerEngine::Options options{.self = site_.self, .store = site_.store};
  if (site_.classes != nullptr) {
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
  if (const auto number = site_.classes == nullptr ? message_number(message.body) : 0; number != 0)
    site_.log.handled.push_back({number, workers_.at(cell.serial()).activation, site_.scheduler.now()});
  if (site_.rng.chance(site_.faults.worker.crash)) throw std::runtime_error("fault worker_crash");
}

// -- effects

void SimWorkers::start(protocol::effect::StartWorker start) {
  if (workers_.contains(start.serial)) return;  // a bug of the core, which SafetyChecks reports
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
  engine_->start(start);
  entry.cell = engine_->find(start.serial);
}

void SimWorkers::stop(const protocol::effect::StopWorker& stop) {
  engine_->stop(stop.serial, stop.reason, stop.teardown);
  executor_->end_saving(stop.serial);
}

void SimWorkers::cancel_freeze(std::uint64_t serial) {
  engine_->cancel_freeze(serial);
  executor_->end_saving(serial);
}

void SimWorkers::set_role(const protocol::effect::SetRole& change) {
  if (const auto found = workers_.find(change.serial);
      found != workers_.end() && !found->second.cell->stopping)
    site_.log.role(found->second.activation, change, false);
  engine_->set_role(change);
}

void SimWorkers::resume(const protocol::effect::ResumeWorker& resume) {
  const auto found = workers_.find(resume.serial);
  if (found != workers_.end() && found->second.cell->state == runtime::CellState::frozen)
    site_.log.resume(found->second.activation, resume.generation);
  engine_->resume(resume);
}

void SimWorkers::post(protocol::effect::Post post) {
  if (workers_.contains(post.serial)) copy_for_later(post);
  runtime::EffectsLeft none;
  if (!engine_->post(post.serial, post.message, none))
    site_.deliver(protocol::event::Undelivered{post.serial, post.child, std::move(post.message)});
}

/// The copy is routed again much later, as if it had waited in a paused node. Nobody waits for its answer.
void SimWorkers::copy_for_later(const protocol::effect::Post& post) {
  const auto& number = post.message.number;
  const auto chance = site_.faults.store.late_copy;
  if (chance == 0 || !number || number->of_a_life || !post.message.reply || !site_.rng.chance(chance)) return;
  if (workers_.at(post.serial).cell->durable() == nullptr) return;
  protocol::event::Undelivered copy{0, post.child, post.message};
  copy.message.reply.token = protocol::Token{1} << 50U;
  executor_->tasks().after(site_.rng.between(Duration(0), std::chrono::seconds(10)),
                           [this, copy] { site_.deliver(copy); });
}

void SimWorkers::set_gates_open(bool open) {
  gates_open_ = open;
  open ? engine_->open_gates() : engine_->close_gates();
}

void SimWorkers::kill() {
  if (engine_->closing()) return;
  for (const auto& [serial, entry] : workers_)
    site_.log.activations[entry.activation].ended = site_.scheduler.now();
  executor_->kill();
  workers_.clear();
  answers_.clear();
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
  const auto found = workers_.find(serial);
  return found != workers_.end() && found->second.cell->constructed() ? &found->second.cell->worker()
                                                                      : nullptr;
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
  site_.deliver(std::move(event));
}

void SimWorkers::on_answer(protocol::ReplyRef to, Result<Bytes>&& answer) {
  site_.deliver(protocol::event::WorkerAnswer{to, std::move(answer)});
}

void SimWorkers::cast_from_worker(std::string_view id, std::string_view message, Bytes&& body, To to) {
  site_.deliver(protocol::event::CastChild{std::string(id), std::string(message), std::move(body),
                                           trace_of_sender(), protocol::target_of(to)});
}

void SimWorkers::broadcast_from_worker(std::string_view tag, std::string_view message, Bytes body,
                                       bool everyone) {
  site_.deliver(
      protocol::event::Broadcast{std::string(tag), std::string(message), std::move(body), everyone});
}

void SimWorkers::call_from_worker(std::string_view to, std::string_view message, Bytes body,
                                  const CallOptions& options, std::function<void(Result<Bytes>)> done) {
  site_.deliver(protocol::event::CallChild{
      std::make_shared<CallTo>(std::move(done)), std::string(to), std::string(message), std::move(body),
      in_range(options.timeout), false, trace_of_sender(), options.retry, protocol::target_of(options.to)});
}

Result<void> SimWorkers::submit(request::Any request, runtime::Answer answer) {
  auto valid = request::validate(request, site_.config.max_message_size);
  const auto token = ++last_token_;
  if (!std::holds_alternative<std::monostate>(answer)) answers_.emplace(token, std::move(answer));
  if (valid)
    site_.deliver(protocol::event_of(token, std::move(request)));
  else
    visit(
        [&]<class R>(const R&) {
          if constexpr (!std::is_same_v<typename R::Answer, request::NoAnswer>)
            complete<typename R::Answer>(token, valid.error());
        },
        request);
  return valid;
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

std::vector<NodeInfo> SimWorkers::nodes(bool include_local, bool include_down) const {
  return runtime::nodes_in(site_.reader->cluster(), site_.self, include_local, include_down);
}

HubStatus SimWorkers::status() const {
  return runtime::status_in(site_.reader->cluster(), site_.self, site_.config.hub_id);
}

}  // namespace processhub::sim
