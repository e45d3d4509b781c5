#include "transport/sim/node/sim_driver.hpp"

#include <stdexcept>
#include <utility>

#include "core/base/hash.hpp"
#include "core/protocol/topics/subscription_note.hpp"
#include "transport/sim/node/sim_client.hpp"

namespace processhub::sim {

namespace {

/// Makes the simulator's thread the loop thread of a node, or with null any other thread.
class AsThread {
 public:
  explicit AsThread(runtime::LoopTenure* tenure)
      : outer_(std::exchange(runtime::LoopTenure::current, tenure)) {}
  AsThread(const AsThread&) = delete;
  AsThread& operator=(const AsThread&) = delete;
  ~AsThread() { runtime::LoopTenure::current = outer_; }

 private:
  runtime::LoopTenure* const outer_;
};

}  // namespace

SimDriver::SimDriver(Site site, std::unique_ptr<CorePort> core, std::unique_ptr<SimTransport> transport)
    : site_(std::move(site)),
      port_(std::move(core)),
      transport_(std::move(transport)),
      context_{.config = site_.config,
               .core = port_->core(),
               .transport = *transport_,
               .process = *this,
               .callbacks = callbacks_,
               .subscriptions = *site_.subscriptions,
               .probe = this} {}

void SimDriver::start(SimWorkers& workers) {
  workers_ = &workers;
  context_.workers = &workers.engine();
  if (site_.registry_file != nullptr)
    context_.save_registry = std::bind_front(&SimRegistryFile::save, site_.registry_file);
  const AsThread loop_thread(&tenure_);
  loop_.start();
}

void SimDriver::turn() {
  const AsThread loop_thread(&tenure_);
  do {
    loop_.turn({});
  } while (std::exchange(was_cut_short_, false) && !loop_.is_terminated());
}

const protocol::ClusterSnapshot& SimDriver::look() {
  site_.views.take(context_.core.take_cluster_change());
  return site_.views.cluster();
}

HubStats SimDriver::stats() const {
  auto stats = loop_.stats();
  stats.dead_letters += lost_;
  return stats;
}

// -- other threads

void SimDriver::with_low_priority(const std::function<void()>& submit) {
  has_low_priority_ = true;
  submit();
  has_low_priority_ = false;
}

void SimDriver::during_turn(std::function<void()> submit) { racing_.push_back(std::move(submit)); }

void SimDriver::between_phases() {
  if (racing_.empty() || !site_.rng.chance(0.5)) return;
  const AsThread other_thread(nullptr);
  const auto submit = std::move(racing_.front());
  racing_.pop_front();
  submit();
}

bool SimDriver::is_out_of_time() {
  const bool is_cut = !racing_.empty() && site_.rng.chance(0.3);
  was_cut_short_ = was_cut_short_ || is_cut;
  return is_cut;
}

// -- the environment

/// A hub's hash differs from run to run.
std::uint64_t SimDriver::hash_of(std::string_view id) const { return hash64(id); }

/// The threads of a paused process do not run, so what the test submits meanwhile waits in the queue.
runtime::NodeProcess::LocalWorker SimDriver::find_local(std::string_view id, std::uint64_t /*hash*/) const {
  if (!site_.process.up() || !port_->allows_direct_path()) return {};
  const std::string child(id);
  const auto* active = site_.views.active_instance(child);
  if (active == nullptr || active->ref.node != site_.self) return {};
  return {active->ref.serial, site_.views.registry().at(child)->spec->spec.kind->durable};
}

void SimDriver::ask_store(store::Request&& request) {
  auto* const to = protocol::is_for_own_notes(request) ? site_.notes : site_.children;
  // A real node refuses such a configuration at its start. A shrunk plan can have one.
  if (to == nullptr) throw std::invalid_argument("a durable static child needs a store");
  to->ask_any(request, [this, request](store::Answer answer) {
    ingress_.report(protocol::event::StoreAnswered{request, std::move(answer)});
  });
}

void SimDriver::publish_views(protocol::Core& core) {
  if (site_.is_lean) return;
  site_.views.take(core.take_registry_changes(), *workers_);
  look();
}

/// The only admin verb is the one that clients need. Observers see hooks and publications as effects.
void SimDriver::notify(protocol::Effect&& effect) {
  const auto* query = get_if<protocol::effect::AdminQuery>(&effect);
  if (query == nullptr) return;
  const bool is_known = query->verb == "nodes";
  [[maybe_unused]] const auto queued = ingress_.tell(
      protocol::event::AdminAnswered{query->client, query->request, std::uint8_t(is_known ? 0 : 1),
                                     is_known ? members_for_client(look()) : Bytes()});
}

// -- for observers, who see every message for a worker as an effect::Post

void SimDriver::show(protocol::Effect& effect) {
  site_.on_effect(effect);
  workers_->before_effect(effect);
}

void SimDriver::before_effect(protocol::Effect& effect) {
  show(effect);
  const auto* batch = get_if<protocol::effect::PostMessages>(&effect);
  if (batch == nullptr) return;
  for (auto copy = batch->rest(); !copy.empty(); copy.pop()) {
    protocol::Effect post = std::move(copy.front());
    show(post);
  }
}

void SimDriver::before_direct(std::string_view id, std::uint64_t serial,
                              const protocol::PostedMessage& message) {
  if (!workers_->takes(serial)) return;
  protocol::Effect post =
      protocol::effect::Post{serial, message, site_.views.registry().at(std::string(id))->spec->uid};
  show(post);
}

}  // namespace processhub::sim
