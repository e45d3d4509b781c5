#include "tools/hub-sim/workflows/workflows.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

#include "core/api/sending.hpp"
#include "tools/hub-sim/swarm/life.hpp"
#include "tools/hub-sim/swarm/swarm_faults.hpp"
#include "tools/hub-sim/workflows/order_flow.hpp"

namespace processhub::sim {
namespace workflows {
namespace {

using namespace std::chrono_literals;

constexpr const char* kCustomer = "customer";  // a client

struct Placed {
  std::string id{};
  Order order{};
  const Operation* sent = nullptr;  ///< null: it was only called
  std::vector<const Operation*> calls{};
  int approvals = 0;
};

class Shop {
 public:
  Shop(std::uint64_t seed, const SwarmOptions& options, const Trace::Sink& sink)
      : rng_(seed * 0x9E3779B97F4A7C15ULL + 77),
        provider_{rng_.fork()},
        plan_(draw_plan(options)),
        nodes_(static_cast<std::uint32_t>(rng_.between(options.nodes_min, options.nodes_max))),
        active_(rng_.between(options.active_min, options.active_max)),
        life_(plan_, options, sink, classes_),
        faults_(cluster(), rng_.fork(), nodes_) {}

  SwarmResult run(std::uint64_t seed) {
    // Orders get the new version only while all nodes have it, which an upgrade reaches late.
    const bool is_rollback = seed % 3 == 0;
    upgraded_ = is_rollback ? 1 : 0;
    for (auto& boot : faults_.draw_boot()) {
      life_.run_to(boot.at);
      act(std::move(boot.words));
    }
    cluster().add_client(kCustomer, faults_.seeds());
    for (const auto end = life_.now() + active_; life_.now() < end && life_.unbroken();) {
      const auto left = std::chrono::duration<double>(end - life_.now()) / active_;
      upgraded_ = is_rollback ? 0.3 : 1.5 * (1 - left) - 0.25;
      work();
      disturb();
    }
    if (come_to_rest() && await_ends()) audit();
    auto result = life_.result();
    result.seed = seed;
    result.setup = fmt::format("workflows: {} nodes, {} orders, idle {} ms, faults [{}], actions [{}]",
                               nodes_, placed_.size(), idle_.count(), plan_.faults.str(), faults_.str());
    return result;
  }

 private:
  SimCluster& cluster() { return life_.cluster(); }

  Plan draw_plan(const SwarmOptions& options) {
    Plan plan{.seed = rng_.next()};
    plan.options = {{"store", "simulated"}, {"send_attempts", "1000"}, {"send_backoff", "10ms"}};
    plan.faults = draw_faults(rng_);
    if (rng_.chance(0.5)) plan.faults.store.late_copy = 0.2;
    if (rng_.chance(0.5)) plan.faults.store.loss = 0.05;
    if (rng_.chance(0.5)) plan.faults.store.repeat = 0.1;
    if (rng_.chance(0.3)) plan.faults.store.delay_max = 50ms;
    if (rng_.chance(0.2)) plan.options.emplace_back("max_active_entities", "8");
    if (rng_.chance(0.2))
      plan.options.insert(plan.options.end(), {{"blocking_threads", "1"}, {"blocking_queue", "1"}});
    for (const auto& [name, value] : options.faults)
      if (auto set = plan.faults.set(name, value); !set) throw std::invalid_argument(set.error().message);
    classes_->rebuild = rng_.chance(0.15);
    return plan;
  }

  WorkerTypes types_of(std::uint16_t version) {
    WorkerTypes types;
    types.entity<Stock>("stock", {.durable = true, .idle = idle_})
        .workflow<ParcelFlow>("parcel", {.idle = idle_});
    return types.workflow<OrderFlow, Approve>("order", {.version = version, .idle = idle_}, [this, version] {
      return OrderFlow{provider_, version >= 2};
    });
  }

  /// A node mostly starts with the new version later on, but may also be rolled back.
  void act(Words words) {
    if (words.empty()) return;
    if (words.front() == "boot" || words.front() == "restart") {
      versions_[words.at(1)] = rng_.chance(upgraded_) ? 2 : 1;
      classes_->types_of[words.at(1)] = types_of(versions_[words.at(1)]);
    }
    life_.act(life_.now(), std::move(words));
  }

  template <class M>
  const Operation& call(const std::string& asker, const std::string& id, const M& message, Duration timeout) {
    return cluster().call(asker, id, std::string(message_name<M>()), encode(message), timeout);
  }
  template <class M>
  const Operation& send(const std::string& asker, const std::string& id, const M& message) {
    return cluster().call(asker, id, std::string(kSendMessage),
                          encode(envelope_of(message_name<M>(), encode(message), {})), 8s);
  }

  void work() {
    life_.run_to(life_.now() + rng_.between(Duration(1ms), Duration(300ms)));
    const auto nodes = cluster().running_nodes();
    const auto asker = nodes.empty() || rng_.chance(0.3) ? std::string(kCustomer) : rng_.pick(nodes)->name();
    auto& added =
        placed_.emplace_back(Placed{fmt::format("order/{}", placed_.size()),
                                    {fmt::format("stock/{}", placed_.size() / 12), rng_.chance(0.5)}});
    if (rng_.chance(0.7)) added.sent = &send(asker, added.id, added.order);
    if (added.sent == nullptr) added.calls.push_back(&call(asker, added.id, added.order, 20s));
    for (auto left = rng_.below(4); left > 0; --left) {
      auto& one = placed_[placed_.size() - 1 - rng_.below(std::min<std::size_t>(placed_.size(), 8))];
      if (rng_.chance(0.2))
        one.calls.push_back(&call(asker, one.id, one.order, rng_.between(Duration(1s), Duration(20s))));
      if (rng_.chance(0.05)) send(asker, one.id, CancelWorkflow{});
      const Approve approve{++one.approvals};
      rng_.chance(0.5) ? send(asker, one.id, approve) : call(asker, one.id, approve, 5s);
    }
    life_.run_to(life_.now() + rng_.between(Duration(0), 6 * plan_.faults.store.delay_max));
  }

  void disturb() {
    const auto* node = rng_.pick(cluster().nodes());
    if (rng_.chance(0.15)) act(faults_.draw());
    const auto length = format_duration(rng_.between(Duration(100ms), Duration(8s)));
    if (rng_.chance(0.03)) act({"lose_store", rng_.chance(0.3) ? "all" : node->name(), length});
    if (rng_.chance(0.03) && node->running()) cluster().restart_child(node->name(), rng_.pick(placed_).id);
  }

  bool come_to_rest() {
    life_.stop_faults();
    upgraded_ = 1;
    life_.run_to(life_.now() + 1s);
    for (const auto& [name, version] : std::map(versions_)) {
      if (version == 1 && cluster().node(name).running()) act({"crash", name});
      if (!cluster().node(name).running()) act({"restart", name});
    }
    return life_.settle();
  }

  /// From the store alone, so that no question wakes a workflow that was forgotten. Empty: all have ended.
  std::string unfinished() {
    const auto& store = cluster().store()->referee;
    for (const auto& [id, view] : store.all_views())
      if (view.json.find("running") != std::string::npos || view.json.find("blocked") != std::string::npos)
        return id + " has not ended: " + view.json;
    for (const auto box : {store::Box::waiting, store::Box::dead})
      for (const auto& [key, message] : store.all_messages(box))
        if (box != store::Box::dead || message.name != "approve")  // a late signal
          return fmt::format("the message {} for {} is left ({})", message.name, message.receiver,
                             message.error);
    return {};
  }

  bool await_ends() {
    life_.run_to(life_.now() + 21s);  // calls, and late copies
    for (const auto end = life_.now() + 4min; life_.unbroken() && !unfinished().empty();) {
      if (life_.now() > end) return cluster().report("I31", unfinished()), false;
      life_.run_to(life_.now() + 1s);
    }
    return life_.unbroken();
  }

  template <class M>
  Result<typename M::ph_answer> ask(const std::string& id, const M& message) {
    const auto& op = call(cluster().running_nodes().front()->name(), id, message, 60s);
    if (!cluster().run_until([&] { return op.done(); }, 2min)) return {ErrorCode::timeout, "no answer"};
    return op.error ? *op.error : decode<typename M::ph_answer>(op.answer);
  }

  /// Empty: nothing is wrong.
  std::string mistake_in(const Placed& one, const Shelf& shelf) {
    const auto view = cluster().store()->referee.all_views().find(one.id);
    if (view == cluster().store()->referee.all_views().end() ||
        view->second.json.find("pending") != std::string::npos)
      return (one.sent != nullptr && one.sent->ok()) || shelf.held.contains(one.id) ? "it was never started"
                                                                                    : "";
    const auto receipt = ask(one.id, one.order);
    if (!receipt && receipt.error().reason.empty()) return "it has no result: " + receipt.error().message;
    for (const auto* op : one.calls)
      if (op->ok() ? !receipt || op->answer != encode(*receipt)
                   : op->error && !op->error->reason.empty() &&
                         (receipt || op->error->reason != receipt.error().reason))
        return fmt::format("call #{} has another result", op->number);
    const auto payment = provider_.payments.find(one.id);
    if (!receipt)
      return payment != provider_.payments.end() || shelf.held.contains(one.id) || shelf.paid.contains(one.id)
                 ? "it has failed, but is paid or holds an item"
                 : "";
    if (payment == provider_.payments.end() || payment->second.keys.size() != 1 ||
        payment->second.amounts != std::set{receipt->cents})
      return "it has not exactly one payment key and amount";
    if (!shelf.held.contains(one.id) || shelf.held.at(one.id) != 1 || !shelf.paid.contains(one.id) ||
        shelf.paid.at(one.id) != receipt->cents)
      return "it is not reserved and booked exactly once";
    if (provider_.screened.contains(one.id) != (receipt->version == 2))
      return "its steps are not those of its version";
    const auto parcel = ask("parcel/" + one.id, Ship{});
    return parcel && *parcel == receipt->parcel ? "" : "its parcel has another number";
  }

  void audit() {
    std::map<std::string, Shelf> shelves;
    for (const auto& one : placed_) {
      if (!shelves.contains(one.order.stock)) {
        const auto shelf = ask(one.order.stock, Count{});
        if (!shelf || shelf->left < 0 || shelf->left + std::ssize(shelf->held) != Shelf().left)
          return cluster().report("I32", one.order.stock + " is not exact");
        shelves[one.order.stock] = *shelf;
      }
      if (const auto mistake = mistake_in(one, shelves[one.order.stock]); !mistake.empty())
        return cluster().report("I32", one.id + ": " + mistake);
    }
  }

  Rng rng_;
  Provider provider_;
  std::shared_ptr<UserClasses> classes_ = std::make_shared<UserClasses>();
  Plan plan_;
  const std::uint32_t nodes_;
  const Duration active_;
  const std::chrono::milliseconds idle_ = rng_.pick(std::vector<std::chrono::milliseconds>{20ms, 300ms, 5s});
  Life life_;
  SwarmFaults faults_;
  double upgraded_ = 0;  ///< the chance that a node starts with version 2
  std::map<std::string, std::uint16_t> versions_{};
  std::vector<Placed> placed_{};
};

}  // namespace
}  // namespace workflows

SwarmResult run_workflows(std::uint64_t seed, const SwarmOptions& options, const Trace::Sink& sink) {
  return workflows::Shop(seed, options, sink).run(seed);
}

}  // namespace processhub::sim
