#include "tools/hub-sim/bank/bank.hpp"

#include <algorithm>
#include <memory>
#include <span>
#include <stdexcept>

#include <fmt/format.h>

#include "core/api/sending.hpp"
#include "tools/hub-sim/bank/audit.hpp"
#include "tools/hub-sim/bank/office.hpp"
#include "tools/hub-sim/bank/shop.hpp"
#include "tools/hub-sim/swarm/life.hpp"
#include "tools/hub-sim/swarm/swarm_faults.hpp"
#include "tools/hub-sim/swarm/swarm_more.hpp"

namespace processhub::sim {
namespace bank {
namespace {

using namespace std::chrono_literals;

enum class Trouble : std::uint8_t { all, kills, long_partition };

constexpr const char* kTeller = "teller";  // a client
constexpr Duration kPatience = 60s;
constexpr Duration kSlowStore = 50ms;

bool is_over(const Transfer& transfer) { return transfer.asked->done() || transfer.asked->node_lost; }

class Bank {
 public:
  Bank(std::uint64_t seed, const SwarmOptions& options, const Trace::Sink& sink)
      : rng_(seed * 0xBF58476D1CE4E5B9ULL + 0x94D049BB133111EBULL),
        handlers_rng_(~seed),
        store_rng_(seed ^ 0x5851F42D4C957F2DULL),
        trouble_(rng_.chance(0.7)   ? Trouble::all
                 : rng_.chance(0.7) ? Trouble::kills
                                    : Trouble::long_partition),
        more_(rng_.fork(), false),
        plan_(draw_plan(options)),
        nodes_(static_cast<std::uint32_t>(rng_.between(options.nodes_min, options.nodes_max))),
        active_(rng_.between(options.active_min, options.active_max)),
        shop_(plan_.seed),
        life_(plan_, options, sink, draw_classes()),
        faults_(cluster(), rng_.fork(), nodes_) {}

  SwarmResult run(std::uint64_t seed) {
    open();
    if (trouble_ == Trouble::long_partition) work_through_partition();
    for (const auto end = life_.now() + active_; life_.now() < end && life_.unbroken();) step();
    if (come_to_rest() && finish_upgrade()) await_messages();
    if (life_.unbroken()) check_calls();
    if (life_.unbroken() && has_quorum()) check_books();
    if (life_.unbroken() && has_quorum()) office_.check(cluster(), goes_back_);
    if (life_.unbroken() && has_quorum()) shop_.check(cluster(), goes_back_);
    auto result = life_.result();
    result.seed = seed;
    result.setup = fmt::format("a bank: {} nodes, {} accounts, faults [{}], actions [{}], more [{}], {}",
                               nodes_, accounts_.size(), plan_.faults.str(),
                               trouble_ == Trouble::all ? faults_.str() : "few", more_.str(), store_text_);
    return result;
  }

 private:
  SimCluster& cluster() { return life_.cluster(); }

  static void draw_store_load(Plan& plan) {
    auto rng = Rng(plan.seed).fork();
    if (rng.chance(0.3)) plan.faults.store.lock = 0.02;
    if (rng.chance(0.3)) plan.faults.store.refusal = 0.02;
    if (rng.chance(0.2)) plan.faults.store.write_cost = 10ms;
    if (rng.chance(0.2)) plan.options.emplace_back("max_active_entities", "8");
  }

  Plan draw_plan(const SwarmOptions& options) {
    Plan plan{.seed = rng_.next()};
    plan.options = {{"store", "simulated"}, {"send_attempts", "1000"}, {"send_backoff", "10ms"}};
    if (trouble_ == Trouble::all) {
      plan.faults = draw_faults(rng_);
      more_.change(plan);
      if (rng_.chance(0.5)) plan.faults.store.late_copy = 0.2;
      if (rng_.chance(0.5)) plan.clocks = 1000s;
      draw_store_load(plan);
    }
    plan.faults.store.lease_connection = plan.seed % 2 == 0;
    if (rng_.chance(0.5)) plan.faults.store.loss = 0.05;
    if (rng_.chance(0.5)) plan.faults.store.repeat = 0.1;
    if (rng_.chance(0.3)) plan.faults.store.delay_max = kSlowStore;
    for (const auto& [name, value] : options.faults)
      if (auto set = plan.faults.set(name, value); !set) throw std::invalid_argument(set.error().message);
    return plan;
  }

  std::shared_ptr<UserClasses> draw_classes() {
    const auto idle = rng_.pick(std::vector<std::chrono::milliseconds>{20ms, 300ms, 2s, 2min});
    const EntityOptions options{.durable = true,
                                .idle = trouble_ == Trouble::long_partition ? 2min : idle,
                                .reentrant = rng_.chance(0.3)};
    const auto small = [this] { return std::make_unique<SmallAccount>(attempts_); };
    const auto large = [this] { return std::make_unique<LargeAccount>(attempts_); };
    classes_->types.entity<SmallAccount>("small", options, small)
        .entity<LargeAccount>("large", options, large);
    classes_->types.add<SmallAccount>("small-vault", small).add<LargeAccount>("large-vault", large);
    classes_->rebuild = rng_.chance(0.1);
    const auto version = [&](bool is_new) {
      return shop_.with_tills(Office::with_clerks(classes_->types, is_new, options.idle), is_new,
                              options.idle);
    };
    if (handlers_rng_.chance(0.5)) old_types_ = version(false);
    classes_->types = version(true);
    return classes_;
  }

  void act(Words words) {
    if (words.empty()) return;
    if (words.front() == "boot" && trouble_ == Trouble::all) more_.change_boot(words);
    if (words.front() == "boot" || words.front() == "restart") draw_version(words.at(1));
    life_.act(life_.now(), std::move(words));
  }

  void draw_version(const std::string& node) {
    classes_->types_of.erase(node);
    if (old_types_ && handlers_rng_.chance(0.5)) classes_->types_of[node] = *old_types_;
  }

  bool finish_upgrade() {
    while (!classes_->types_of.empty()) {
      const auto node = classes_->types_of.begin()->first;
      act({"crash", node});
      act({"restart", node});
      if (!life_.settle()) return false;
    }
    if (!has_quorum()) return false;
    start_vaults(cluster().running_nodes().front()->name());
    return true;
  }

  /// The clocks differ by more than await_messages() waits. No clock can be before 1970, so the nodes may
  /// have to start later.
  void draw_store() {
    const std::uint32_t format = store_rng_.chance(0.4) ? 2 : store::kLatestFormat;
    const auto lead = store_rng_.pick(std::vector{0min, 10min, -10min});
    cluster().store()->referee = store::Referee(format, lead);
    store_text_ = fmt::format("store [format {}, clock {:+} min]", format, lead.count());
    life_.run_to(opened_ = std::max(-lead, 0min));
  }

  /// The store refuses it for some seconds after a node's restart.
  void upgrade_store() {
    store::Upgrade upgrade;
    for (const auto* node : cluster().nodes()) upgrade.ready.push_back(node->id());
    auto& referee = cluster().store()->referee;
    if (referee.format() < store::kLatestFormat &&
        referee.judge(upgrade, life_.now()).outcome == store::Outcome::done)
      cluster().note("the store is upgraded");
  }

  void open() {
    draw_store();
    for (auto& boot : faults_.draw_boot()) {
      life_.run_to(opened_ + boot.at);
      act(std::move(boot.words));
    }
    cluster().add_client(kTeller, faults_.seeds());
    for (auto left = 2 + rng_.below(20); left > 0; --left)
      accounts_.push_back(fmt::format("{}/{}", rng_.chance(0.5) ? "small" : "large", left));
    if (trouble_ != Trouble::all) return static_cast<void>(life_.settle());
    const bool refuses_vaults = std::ranges::any_of(plan_.options, [](const auto& option) {
      return option.second == "active_active" || option.second == "guided";
    });
    for (auto left = refuses_vaults ? 0 : rng_.below(3); left > 0; --left) {
      vaults_.push_back({.id = fmt::format("vault-{}", left),
                         .type = rng_.chance(0.5) ? "small-vault" : "large-vault",
                         .max_restarts = 1'000,
                         .durable = true});
      accounts_.push_back(vaults_.back().id);
    }
    goes_back_ = rng_.chance(0.15);
  }

  /// A vault may get messages before it exists.
  void start_vaults(const std::string& node) {
    if (!vaults_.empty()) cluster().start(node, vaults_, {.ensure = true});
  }

  void transfer(const std::string& asker) {
    Deposit deposit{transfers_.size() + 1, rng_.between(std::int64_t{1}, std::int64_t{999})};
    if (rng_.chance(0.3)) deposit.style = static_cast<Style>(rng_.below(5));
    if (trouble_ == Trouble::long_partition) deposit.style = Style::plain;
    Transfer transfer{rng_.chance(0.8) ? rng_.pick(accounts_) : "", rng_.pick(accounts_)};
    const auto timeout = trouble_ == Trouble::kills ? kPatience : rng_.between(Duration(500ms), Duration(8s));
    if (transfer.from.empty()) {
      const SendOptions options{.after = deposit.style == Style::delayed ? 3s : 0s};
      deposit.not_before = std::chrono::system_clock::time_point(life_.now() + options.after);
      const auto body = encode(envelope_of(message_name<Deposit>(), encode(deposit), options));
      transfer.asked = &cluster().call(asker, transfer.to, std::string(kSendMessage), body, timeout);
    } else if (trouble_ != Trouble::long_partition && handlers_rng_.chance(0.3)) {
      const SlowPay pay{{transfer.to, deposit}};
      transfer.is_declined = is_declined(pay);
      transfer.asked =
          &cluster().call(asker, transfer.from, std::string(message_name<SlowPay>()), encode(pay), timeout);
    } else {
      transfer.asked = &cluster().call(asker, transfer.from, std::string(message_name<Pay>()),
                                       encode(Pay{transfer.to, deposit}), timeout);
    }
    transfers_.push_back(std::move(transfer));
  }

  void work() {
    life_.run_to(life_.now() + rng_.between(Duration(1ms), Duration(300ms)));
    const auto nodes = cluster().running_nodes();
    const auto asker = nodes.empty() || rng_.chance(0.3) ? std::string(kTeller) : rng_.pick(nodes)->name();
    if (asker != kTeller && rng_.chance(0.1)) start_vaults(asker);
    for (auto left = rng_.below(8); left > 0; --left) transfer(asker);
    if (trouble_ != Trouble::long_partition) {
      office_.work(cluster(), asker, handlers_rng_);
      shop_.work(cluster(), asker);
    }
    if (handlers_rng_.chance(0.3))
      cluster().call(asker, handlers_rng_.pick(accounts_), std::string(message_name<Linger>()),
                     encode(Linger{900ms}), 5s);
    // Most windows are a few store requests wide.
    life_.run_to(life_.now() + rng_.between(Duration(0), 6 * plan_.faults.store.delay_max));
  }

  /// A call that two nodes die with is not retried, so kills keep a distance. With a slow store,
  /// calls can queue behind transactions for longer than that.
  void kill_or_restart(const SimNode& node) {
    const bool has_backlog = plan_.faults.store.delay_max >= kSlowStore &&
                             !std::ranges::all_of(std::span(transfers_).first(before_last_kill_), is_over);
    if (node.running() && life_.now() >= next_kill_ && !has_backlog) {
      before_last_kill_ = transfers_.size();
      next_kill_ = life_.now() + 2s;
      act({"crash", node.name()});
    }
    if (!node.running() && (rng_.chance(0.4) || cluster().running_nodes().empty()))
      act({"restart", node.name()});
  }

  void step() {
    work();
    if (store_rng_.chance(0.03)) upgrade_store();
    const auto* node = rng_.pick(cluster().nodes());
    if (trouble_ != Trouble::all) return kill_or_restart(*node);
    if (rng_.chance(0.12)) act(faults_.draw());
    const auto length = format_duration(rng_.between(Duration(100ms), Duration(8s)));
    if (rng_.chance(0.03)) act({"lose_store", rng_.chance(0.3) ? "all" : node->name(), length});
    if (rng_.chance(0.03) && node->running()) cluster().restart_child(node->name(), rng_.pick(accounts_));
    if (goes_back_ && rng_.chance(0.03)) act({"fail_over", "700ms"});
  }

  void work_through_partition() {
    act(faults_.split());
    while (life_.now() < opened_ + 15s && life_.unbroken()) work();
    const auto before = cluster().workers().activations.size();
    while (life_.now() < opened_ + 25s && life_.unbroken()) work();
    const auto& all = cluster().workers().activations;
    std::map<std::string, int> activations;
    for (auto at = before; at < all.size(); ++at)
      if (all[at].up && ++activations[all[at].id] > 1)
        return cluster().report("I20", all[at].id + " is activated again and again during a partition");
    act({"calm"});
    life_.settle();
  }

  bool has_quorum() { return !cluster().running_nodes().front()->cluster().partitioned; }

  bool come_to_rest() {
    life_.stop_faults();
    old_types_.reset();
    life_.run_to(life_.now() + 1s);
    for (const auto* node : cluster().nodes())
      if (!node->running()) act({"restart", node->name()});
    if (!life_.settle() || !has_quorum()) return false;
    return cluster().run_until([&] { return std::ranges::all_of(transfers_, is_over) && shop_.is_idle(); },
                               2 * kPatience);
  }

  /// Empty: nothing waits.
  std::string waiting() {
    const auto& store = cluster().store()->referee;
    for (const auto& [key, message] : store.all_messages(store::Box::waiting))
      return fmt::format("message {} for {} waits after {} attempts ({})", message.tag, message.receiver,
                         message.attempts, message.error);
    for (const auto& [key, message] : store.all_messages(store::Box::delayed))
      return fmt::format("the delayed message {} for {} waits", message.tag, message.receiver);
    for (const auto& [id, row] : store.all_entities())
      if (row.due != 0) return "a reminder of " + id + " waits";
    return {};
  }

  void await_messages() {
    life_.run_to(life_.now() + 12s);  // late copies, and the reminders of vaults
    for (const auto end = life_.now() + 3min; life_.unbroken() && !waiting().empty();) {
      if (life_.now() > end) return cluster().report("I19", waiting());
      life_.run_to(life_.now() + 500ms);
      if (!vaults_.empty() && waiting().empty()) life_.run_to(life_.now() + 6s);
    }
  }

  void check_calls() {
    if (trouble_ != Trouble::kills) return;
    for (const auto& transfer : transfers_)
      if (const auto& op = *transfer.asked; op.error && !op.node_lost && op.error->reason != "declined")
        return cluster().report("I21", fmt::format("call #{} to {} has failed: {}", op.number, op.ids.front(),
                                                   op.error->message));
  }

  void check_books() {
    std::map<std::string, Statement> statements;
    for (const auto& id : accounts_) {
      const auto& op = cluster().call(cluster().running_nodes().front()->name(), id,
                                      std::string(message_name<Audit>()), encode(Audit{}), kPatience);
      if (!cluster().run_until([&] { return op.done(); }, 2 * kPatience)) return;
      if (op.error) return cluster().report("I19", id + " does not answer at rest: " + op.error->message);
      statements[id] = decode<Statement>(op.answer).value();
    }
    if (const auto found = audit(transfers_, statements, {goes_back_, plan_.faults.store.late_copy > 0}))
      cluster().report(found->invariant, found->what);
  }

  Rng rng_;
  Rng handlers_rng_;  ///< for the versions of nodes, the office, and the handlers that payments use
  Rng store_rng_;     ///< for the store's format and clock
  const Trouble trouble_;
  SwarmMore more_;
  Plan plan_;
  const std::uint32_t nodes_;
  const Duration active_;
  Attempts attempts_{};
  Office office_{};
  Shop shop_;
  std::shared_ptr<UserClasses> classes_ = std::make_shared<UserClasses>();
  std::optional<WorkerTypes> old_types_{};  ///< none: every node starts with the new version
  Life life_;
  SwarmFaults faults_;
  std::vector<std::string> accounts_{};
  std::vector<ChildSpec> vaults_{};  ///< the accounts that are durable children
  std::vector<Transfer> transfers_{};
  Time opened_{};
  Time next_kill_{};
  std::size_t before_last_kill_ = 0;  ///< transfers
  bool goes_back_ = false;
  std::string store_text_{};
};

}  // namespace
}  // namespace bank

SwarmResult run_bank(std::uint64_t seed, const SwarmOptions& options, const Trace::Sink& sink) {
  return bank::Bank(seed, options, sink).run(seed);
}

}  // namespace processhub::sim
