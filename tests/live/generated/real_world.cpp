#include "tests/live/generated/real_world.hpp"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <future>

#include "core/store/postgresql/postgresql_store.hpp"
#include "core/store/sqlite/sqlite_store.hpp"
#include "processhub/client.hpp"
#include "processhub/metrics.hpp"
#include "tests/live/generated/stall_meter.hpp"
#include "tests/live/support/process.hpp"
#include "tools/hub-sim/programs/interpreter/interpreter.hpp"
#include "tools/hub-sim/programs/world.hpp"

namespace processhub::programs {

namespace {

using namespace std::chrono_literals;

/// A World of Hubs, for calm programs. The player's thread uses it; each leaving node has a thread of its
/// own.
class RealWorld final : public World {
 public:
  RealWorld(Recorder& recorder, const std::string& store)
      : recorder_(recorder), config_(config_for(recorder.program, store)), store_(open_backend(config_)) {
    recorder.clock = [start = live::Clock::now()] { return live::Clock::now() - start; };
  }

  bool run_until(const std::function<bool()>& done, Duration limit) override {
    const auto deadline = live::Clock::now() + limit;
    std::unique_lock lock(poll_mutex_);
    while (!done()) {
      const auto now = live::Clock::now();
      if (now >= deadline) return false;
      answered_.wait_until(lock, std::min(now + kPollStep, deadline));
      measure_slack();
    }
    return true;
  }

  /// No node shows the timers of its workers, so silence must last longer than any timer of a script. It is
  /// counted in polls that find all nodes idle: a stalled process or a slow store adds nothing to it.
  std::optional<Finding> settle() override {
    constexpr auto kSilentPolls = 600ms / kPollStep;
    std::string problem;
    std::size_t seen = 0;
    int silent_polls = 0;
    const auto is_silent = [&] {
      problem = disagreement();
      const auto events = recorder_.read(
          [](const History& all) { return all.objects.size() + all.segments.size() + all.actions.size(); });
      if (std::exchange(seen, events) != events || !problem.empty()) silent_polls = 0;
      if (problem.empty()) problem = pending_work();
      return problem.empty() && ++silent_polls > kSilentPolls;
    };
    if (run_until(is_silent, live::patience(60s))) return {};
    return Finding{"comes_to_rest", problem.empty() ? "the workers keep running" : problem};
  }

  void start_node(const std::string& name, const Step& how) override {
    auto config = config_;
    config.name = name;
    config.seeds = endpoints();
    config.subscriptions = recorder_.subscriptions();
    auto hub = Hub::start(std::move(config), types_of(recorder_, how.has("old")));
    members_.emplace(name, Node{needed(std::move(hub), "the start of " + name)});
  }
  bool runs(const std::string& node) override {
    return members_.contains(node) ||
           (leaves_.contains(node) && leaves_.at(node).wait_for(0s) != std::future_status::ready);
  }
  bool has_joined(const std::string& node) override {
    const auto is_up = [id = hub_of(node).node()](const NodeInfo& one) {
      return one.id == id && one.state == NodeState::up;
    };
    for (const auto& [name, member] : members_)
      if (std::ranges::none_of(member.hub.nodes(), is_up)) return false;
    return hub_of(node).status().joined;
  }

  void perform(Action& action) override {
    const auto& step = *action.step;
    if (step.is("call cast send") && step.has("client")) {
      if (!client_) client_ = connect({.nodes = endpoints()});
      recorder_.write([&](History&, Moment) { action.node = "client"; });
      return send_message(*client_, action);
    }
    if (step.is("call cast send publish broadcast")) return send_message(hub_of(action.node), action);
    if (step.is("drain undrain")) return operate(action);
    if (step.is("inspect")) return inspect(recorder_.id_of(action.worker));
    if (step.is("leave")) return leave(action);
    manage_child(hub_of(action.node), action);
  }
  void end_faults() override {}

  /// Hubs cannot be destroyed at the same instant. A survivor would rightly remove a durable child that
  /// crashes with its parent, so the nodes of such a program leave instead.
  void stop_all() override {
    const auto is_at_risk = [](const Step* worker) {
      return worker->has("durable") && worker->has("crashes_with_parent");
    };
    client_.reset();
    for (auto& [name, member] : members_) member.admin.reset();
    if (members_.size() > 1 && std::ranges::any_of(recorder_.workers, is_at_risk))
      for (auto& [name, member] : members_) (void)member.hub.stop();
    members_.clear();
  }

  void call(const std::string& node, const std::string& id, const std::string& name, Bytes body,
            Answer answer) override {
    hub_of(node).call_raw(id, name, std::move(body), {kCallTimeout}).then(std::move(answer));
  }
  std::optional<ChildInfo> lookup(const std::string& node, const std::string& id) override {
    return hub_of(node).lookup(id);
  }
  std::vector<testing::StoredMessage> stored_messages(const std::string& /*node*/, bool dead) override {
    const store::ListMessages list{.dead = dead, .most = store::kMostCounted};
    const auto answers = needed(store_->carry_out({list}), "reading the store");
    std::vector<testing::StoredMessage> all;
    for (const auto& one : get<store::ListMessages::Answer>(answers.front()).messages)
      all.push_back({one.receiver, one.name, one.tag, one.attempts, one.error});
    return all;
  }

 private:
  static constexpr auto kPollStep = 20ms;

  struct Node {
    Hub hub;
    std::optional<Client> admin{};  ///< for what only hubctl can request
  };

  // -- nodes and connections

  static HubConfig config_for(const Program& program, const std::string& store) {
    auto config = config_of(program).value();
    // Nodes keep trying the port of a seed that has left. With a loopback address for each process, no hub of
    // a parallel test can get that port.
    const auto pid = ::getpid();
    config.listen = fmt::format("tcp://127.{}.{}.{}:0", 1 + (pid >> 16), (pid >> 8) & 255, pid & 255);
    config.store = store;
    config.pool_threads = 2;
    config.log_level = "off";
    config.crash_handler = false;  // doctest's handler prints the program
    // The rules for calm programs hold only if no node takes a busy machine for a fault.
    for (auto* limit : {&config.suspect_after, &config.stall_limit, &config.join_timeout, &config.store_wait,
                        &config.migration_timeout, &config.shutdown_timeout})
      *limit = 8s;
    return config;
  }

  static std::unique_ptr<store::Backend> open_backend(const HubConfig& config) {
    constexpr std::string_view kSqlite = "sqlite:";
    if (config.store.starts_with(kSqlite))
      return store::open_sqlite(config.store.substr(kSqlite.size()), config.hub_id).value();
    return store::open_postgresql(config.store, config.hub_id).value();
  }

  /// The player catches the finding, so that the history is shown.
  template <class T>
  static T needed(Result<T> result, const std::string& what) {
    if (!result) throw Finding{"real_nodes", what + " has failed: " + result.error().message};
    return std::move(*result);
  }

  static Client connect(ClientConfig config) {
    config.connect_timeout = live::patience(20s);
    return needed(Client::connect(std::move(config)), "connecting a client");
  }
  static Client& admin_of(Node& node) {
    if (!node.admin) node.admin = connect({.nodes = {node.hub.endpoint()}, .one_node = true});
    return *node.admin;
  }
  Hub& hub_of(const std::string& node) { return members_.at(node).hub; }
  std::vector<std::string> endpoints() const {
    std::vector<std::string> all;
    all.reserve(members_.size());
    for (const auto& [name, member] : members_) all.push_back(member.hub.endpoint());
    return all;
  }

  // -- steps

  template <class T>
  void expect(Action& action, const Future<T>& future) {
    future.then([this, &action](const Result<T>& answer) {
      if constexpr (std::is_void_v<T>)
        recorder_.end(action, answer);
      else if constexpr (std::is_same_v<T, Bytes>)
        recorder_.end(action, detail::decode_answer<Receipt>(answer));
      else
        answer.has_report() ? recorder_.end_children(action, *answer)
                            : recorder_.end(action, Result<void>(answer.error()));
      answered_.notify_one();
    });
  }

  static Future<Bytes> begin_call(Hub& hub, const Envelope& m) {
    return hub.call_raw(m.id, m.name, m.body, m.call_options());
  }
  static Future<Bytes> begin_call(Client& client, const Envelope& m) {
    return client.call_raw(m.id, m.name, m.body, m.call_options(), false);
  }

  template <class Sender>
  void send_message(Sender& sender, Action& action) {
    const auto& step = *action.step;
    const auto m = recorder_.envelope_of(action);
    if (step.is("call")) expect(action, begin_call(sender, m));
    if (step.is("send"))
      expect(action, m.topic.empty()
                         ? sender.send_raw(m.id, m.name, m.body, m.send_options())
                         : sender.publish_confirmed_raw(m.topic, m.name, m.body, m.confirm_options()));
    if (step.is("cast"))
      recorder_.end(action, step.has("all") && !step.has("misfit")
                                ? sender.cast_all(m.id, Order{action.message})
                                : sender.cast_raw(m.id, m.name, m.body));
    if (step.is("broadcast")) recorder_.end(action, sender.broadcast_raw(kTag, m.name, m.body));
    if (step.is("publish"))
      recorder_.end(action, sender.publish_raw(kTopic, m.name, m.body, {.reliable = !step.has("lossy")}));
  }

  void manage_child(Hub& hub, Action& action) {
    const auto& step = *action.step;
    const auto id = recorder_.id_of(action.worker);
    if (step.is("start ensure"))
      expect(action, hub.start_children(recorder_.specs_of(action), Recorder::options_of(action)));
    if (step.is("stop")) expect(action, step.has("erase") ? hub.erase_child(id) : hub.stop_child(id));
    if (step.is("restart")) expect(action, hub.restart_child(id));
    if (step.is("migrate")) expect(action, hub.migrate(id, action.detail));
    if (step.is("metadata")) expect(action, hub.update_metadata(id, {{"by", std::to_string(action.number)}}));
  }

  /// Waits for the answer, because the player's next step may rely on a node that takes children again.
  void operate(Action& action) {
    const auto& verb = action.step->verb;
    auto& admin = admin_of(members_.at(action.node));
    const auto code = needed(admin.ask(verb, encode(Metadata()), kCallTimeout).get(), verb).code;
    recorder_.end(action, code == ErrorCode() ? Result<void>() : Result<void>(code, verb + " has failed"));
  }

  /// The answer does not matter: an inspection must only disturb nothing.
  void inspect(const std::string& id) {
    for (auto& [name, member] : members_)
      (void)admin_of(member).ask("inspect-state", encode(Metadata{{"id", id}}));
  }

  void leave(Action& action) {
    auto stop = [&recorder = recorder_, &action, hub = std::move(hub_of(action.node))]() mutable {
      const auto left = Hub(std::move(hub)).stop();
      recorder.end(action, left);
    };
    members_.erase(action.node);
    leaves_[action.node] = std::async(std::launch::async, std::move(stop));
  }

  // -- time

  /// A fixed slack would have to exceed the length of a program, which would switch the rules off. The slack
  /// stops growing when the program ends, so that waiting cannot excuse a finding.
  void measure_slack() {
    constexpr int kThreadsOnTheWay = 4;  // the event loop and the socket thread, on each of two nodes
    if (recorder_.is_closed) return;
    Moment stall = stalls_.longest();
    for (const auto& [name, member] : members_) {
      const std::chrono::duration<double> store(member.hub.metrics().value("processhub_store_wait_seconds"));
      stall =
          std::max<Moment>({stall, member.hub.status().stats.loop_lag_max, std::chrono::ceil<Moment>(store)});
    }
    recorder_.slack = std::max(recorder_.slack, kThreadsOnTheWay * stall);
  }

  /// Empty: all nodes have the same members and children, and each child runs or has failed.
  std::string disagreement() {
    for (const auto& [name, leave] : leaves_)
      if (leave.wait_for(0s) != std::future_status::ready) return name + " is still leaving";
    const auto& first = members_.begin()->second.hub;
    for (const auto& [name, member] : members_) {
      const auto status = member.hub.status();
      if (!has_joined(name)) return name + " has not joined";
      if (member.hub.nodes().size() != members_.size()) return name + " has other members";
      if (status.locked || status.partitioned) return name + " is locked, or has no quorum";
      if (status.digest != first.status().digest) return name + " has another registry";
    }
    for (const auto& child : first.list())
      if (child.failure.empty() && child.active() == nullptr) return child.spec.id + " does not run";
    return {};
  }

  /// Empty: all nodes are idle at this moment.
  std::string pending_work() const {
    constexpr std::array kGauges{"commands_waiting", "queue_waiting", "calls_open",   "mailbox_waiting",
                                 "pool_busy",        "moves_running", "store_waiting"};
    for (const auto& [name, member] : members_) {
      const auto metrics = member.hub.metrics();
      for (const auto* gauge : kGauges) {
        const auto* metric = metrics.find(std::string("processhub_") + gauge);
        if (metric == nullptr) return name + " lacks the metric " + gauge;
        for (const auto& series : metric->series)
          if (series.value > 0) return name + " is busy: " + gauge;
      }
    }
    return {};
  }

  Recorder& recorder_;
  const HubConfig config_;
  const std::unique_ptr<store::Backend> store_;
  live::StallMeter stalls_{};
  std::mutex poll_mutex_{};
  /// Lets the next step follow an awaited one at once. A missed notification costs one poll step.
  std::condition_variable answered_{};
  std::map<std::string, Node> members_{};  ///< that run, and do not leave
  std::map<std::string, std::future<void>> leaves_{};
  std::optional<Client> client_{};
};

/// Only the simulated store rejects them.
void drop_rejected_saves(Step& script) {
  std::erase_if(script.body, [](const Step& step) { return step.is("spoil"); });
  std::ranges::for_each(script.body, drop_rejected_saves);
}

}  // namespace

Program for_real_nodes(Program program) {
  drop_rejected_saves(program.root);
  std::erase_if(program.root.body, [](const Step& step) { return step.is("listen"); });
  for (auto& step : program.root.body) {
    if (step.text("executor") == "process") step.options.erase("executor");
    step.options.erase("user");
  }
  return program;
}

RealOutcome play_on_real_nodes(const Program& program, const std::string& store) {
  Recorder recorder(program);
  RealWorld world(recorder, store);
  return {play(recorder, world), recorder.read([](const History& all) { return all.str(); }),
          std::chrono::ceil<std::chrono::milliseconds>(recorder.slack)};
}

}  // namespace processhub::programs
