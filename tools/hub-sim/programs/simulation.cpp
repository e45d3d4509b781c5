#include "tools/hub-sim/programs/simulation.hpp"

#include <fmt/format.h>

#include <ranges>

#include "core/api/idempotency.hpp"
#include "core/api/publishing.hpp"
#include "core/api/sending.hpp"
#include "core/api/system_messages.hpp"
#include "core/worker/transitions.hpp"
#include "tools/hub-sim/forked/forked_search.hpp"
#include "tools/hub-sim/programs/interpreter/interpreter.hpp"
#include "tools/hub-sim/programs/world.hpp"
#include "transport/sim/hosts/sim_host_process.hpp"
#include "transport/sim/testkit/testing_impl.hpp"

namespace processhub::testing {

/// The test kit, and the simulator behind it for the requests that the kit only has as blocking functions.
class ProgramWorld final : public programs::World, private sim::ClusterObserver {
 public:
  using Action = programs::Action;

  ProgramWorld(programs::Recorder& recorder, const sim::Trace::Sink& trace)
      : recorder_(recorder),
        kit_({.seed = static_cast<std::uint64_t>(recorder.program.root.part("cluster").number("seed")),
              .types = types_of(recorder),
              .config = config_of(recorder.program).value(),
              .faults = "hosts=true",
              .trace_lines = 0}) {
    set_faults(recorder.program.root.part("cluster"));
    if (trace) kit_.impl_->trace.emplace(sim_, trace);
    sim_.observe(*this);
    sim_.store()->rejects = [](const store::Request& request) {
      const auto* commit = std::get_if<store::Commit>(&request);
      return commit != nullptr && std::ranges::count(commit->changes->sent, programs::kRejectedReceiver,
                                                     &store::Message::receiver) > 0;
    };
    recorder.lacks_store = [this](std::string_view node) { return without_store_.contains(node); };
    // Under faults, the nodes with the sections may not have stored them yet.
    recorder.lacks_subscriptions = [this](std::string_view node) {
      return unsubscribed_.contains(node) && !recorder_.program.is_calm();
    };
    recorder.clock = [this] { return kit_.now(); };
    recorder.write([](programs::History& history, programs::Moment) { history.erasures.emplace(); });
    recorder.is_in_dead_host = [] {
      const auto* host = sim::SimHostProcess::current();
      return host != nullptr && host->has_ended();
    };
  }
  ProgramWorld(const ProgramWorld&) = delete;
  ProgramWorld& operator=(const ProgramWorld&) = delete;
  ~ProgramWorld() override {
    recorder_.clock = [] { return programs::Moment(); };
    recorder_.lacks_store = [](std::string_view) { return false; };
    recorder_.lacks_subscriptions = recorder_.lacks_store;
  }

  bool run_until(const std::function<bool()>& done, Duration limit) override {
    return kit_.run_until(done, limit);
  }
  std::optional<programs::Finding> settle() override {
    constexpr std::chrono::seconds kLimit(60);
    auto verdict = kit_.settle(kLimit);
    // A chain of calls that each wait for their timeout can hold up a move for longer.
    if (!verdict && verdict.str().starts_with("not quiet") &&
        has_call_ended_since(kit_.now() - programs::kCallTimeout))
      verdict = kit_.settle(3 * kLimit);
    if (verdict && !kit_.run_until([this] { return !awaits_erasures(); }, kLimit) && kit_.check())
      return programs::Finding{"comes_to_rest", "a removed child stays in the store"};
    if (verdict) verdict = kit_.check();
    if (verdict) return {};
    const auto& text = verdict.str();
    const auto invariant = text.find('I');
    return programs::Finding{text.substr(invariant, text.find(':', invariant) - invariant), text};
  }

  /// A name keeps its store and subscriptions, or its lack of them. Every node has all earlier names as its
  /// seeds, so that the nodes find each other after any fault.
  void start_node(const std::string& name, const programs::Step& how) override {
    kit_.impl_->set_types(name, types_of(recorder_, how.has("old")));
    if (auto* file = sim_.has_node(name) ? sim_.node(name).registry_file() : nullptr) {
      if (how.has("file"))
        file->rows() = how.text("file") == "old" ? copies_[name] : protocol::RegistryRows();
      return sim_.restart(name);
    }
    if (how.has("storeless") && !sim_.has_node(name)) sim_.omit_store(*without_store_.insert(name).first);
    if ((how.has("storeless") || how.has("unsubscribed")) && !sim_.has_node(name)) unsubscribed_.insert(name);
    announce({name});
    const std::vector all(names_.begin(), names_.end());
    auto& node = sim_.add_node(name, how.has("one_seed") ? one_seed(all) : all, {}, [&](HubConfig& config) {
      config.name = name;
      if (!unsubscribed_.contains(name)) config.subscriptions = recorder_.subscriptions();
    });
    std::vector<std::string> endpoints;
    std::ranges::transform(all, std::back_inserter(endpoints),
                           [](const auto& one) { return sim::router_endpoint(one); });
    node.set_seeds(std::move(endpoints));
  }
  void announce(const std::vector<std::string>& names) override { names_.insert(names.begin(), names.end()); }
  bool runs(const std::string& node) override { return kit_.runs(node); }
  bool has_joined(const std::string& node) override { return sim_.node(node).cluster().joined; }

  void perform(Action& action) override {
    if (action.step->is("call cast send publish broadcast")) return send_message(action);
    if (action.step->is("inspect")) return inspect(recorder_.id_of(action.worker));
    if (action.step->is("listen")) return listen(action);
    if (action.step->is("flood")) return flood(*action.step, action.node);
    if (const auto* operation = request(action)) return expect(action, *operation);
    disturb(*action.step, action.node);
  }
  void end_faults() override {
    disturb({"heal"}, {});
    sim_.faults().end();
  }
  void restore_quorum(const std::string& node) override {
    kit_.run_for(std::chrono::seconds(12));
    if (sim_.node(node).cluster().locked) sim_.reset_size(node);
  }
  void retry(const std::string& node, const StoredMessage& dead) override {
    sim_.store()->referee.judge(store::Resolve{dead.tag, true, dead.receiver}, sim_.now());
    (void)kit_.cast_raw(node, dead.receiver, kDoorbell, Bytes(kInboxEdited));
  }
  void stop_all() override {
    for (const auto* node : sim_.running_nodes()) kit_.crash(node->name());
  }

  void call(const std::string& node, const std::string& id, const std::string& name, Bytes body,
            Answer answer) override {
    kit_.begin_call_raw(node, id, name, std::move(body), {programs::kCallTimeout}, std::move(answer));
  }
  std::vector<programs::Listener> listeners() override {
    std::vector<programs::Listener> all;
    for (const auto& [action, subscription] : subscriptions_)
      all.push_back({action, subscription.messages(), subscription.missed()});
    for (const auto& [name, action] : listening_clients_) {
      const auto& client = sim_.client(name);
      all.push_back({action, client.heard(), client.missed(), static_cast<bool>(client.gateway())});
    }
    return all;
  }
  std::optional<std::vector<programs::Number>> copies() override {
    std::vector<programs::Number> all;
    for (const auto& [key, one] : sim_.store()->referee.all_messages(store::Box::waiting))
      if (one.receiver == programs::kCopiesReceiver)
        all.push_back(decode<programs::Order>(one.body).value().action);
    return all;
  }
  std::optional<ChildInfo> lookup(const std::string& node, const std::string& id) override {
    return kit_.lookup(node, id);
  }
  std::vector<StoredMessage> stored_messages(const std::string& /*node*/, bool dead) override {
    return dead ? kit_.dead_letters() : kit_.waiting_messages();
  }

 private:
  /// A member that stays, if there is one.
  std::vector<std::string> one_seed(std::vector<std::string> all) {
    for (const auto* node : sim_.running_nodes()) {
      const auto leaves = [&](const Action& one) {
        return one.step->is("leave") && one.node == node->name();
      };
      if (node->cluster().joined && recorder_.read([&](const programs::History& history) {
            return std::ranges::none_of(history.actions, leaves);
          }))
        return {node->name()};
    }
    return all;
  }

  void listen(Action& action) {
    if (action.step->has("client")) {
      const auto name = "listener" + std::to_string(action.number);
      sim_.add_client(name, {action.node}).subscribe({programs::kTopic, programs::kFloodTopic});
      listening_clients_.emplace(name, &action);
      connecting_.emplace_back(name, &action);
      return;
    }
    const auto subscription = kit_.subscribe(action.node, programs::kTopic);
    if (subscription) subscriptions_.emplace_back(&action, *subscription);
    recorder_.end(action, subscription ? Result<void>() : subscription.error());
  }

  /// As a worker publishes it, which cannot be refused. It evicts the history, and fills the outboxes.
  void flood(const programs::Step& step, const std::string& node) {
    has_flood_ = true;
    for (int left = step.number("size"); left > 0; --left)
      sim_.node(node).submit(protocol::event::PublishTopic{programs::kFloodTopic, "flood",
                                                           Bytes(1'000'000, 'x'), !step.has("lossy")});
  }

  bool has_call_ended_since(programs::Moment since) const {
    return recorder_.read([&](const programs::History& history) {
      return std::ranges::any_of(history.actions, [&](const Action& one) {
        return one.step->is("call call_all") && one.is_done() && one.ended > since;
      });
    });
  }
  bool awaits_erasures() {
    return std::ranges::any_of(sim_.running_nodes(),
                               [](const auto* node) { return node->view().awaits_erasures; });
  }

  /// Limits: a turn has one share of deliveries for new publications and one for backlogs, which it "may
  /// exceed by the backlog of one worker".
  void on_turn(const sim::SimNode& node) override {
    for (auto next = connecting_.begin(); next != connecting_.end();) {
      const bool is_connected = static_cast<bool>(sim_.client(next->first).gateway());
      if (is_connected) recorder_.end(*next->second);
      next = is_connected ? connecting_.erase(next) : std::next(next);
    }
    const auto turn = deliveries_.extract(node.id());
    if (turn.empty() || has_flood_) return;  // it can make the loop "hand out as many bytes at once"
    const auto counts = std::views::values(turn.mapped());
    const auto beyond_one = std::ranges::fold_left(counts, 0UL, std::plus()) - std::ranges::max(counts);
    const auto share = sim_.faults().turn_share != 0 ? sim_.faults().turn_share : protocol::TurnShare::kUsual;
    recorder_.expect(beyond_one <= 2 * share, "turn_keeps_its_share",
                     fmt::format("a turn of {} makes over {} deliveries", node.name(), beyond_one));
  }

  void on_effect(const sim::SimNode& node, const protocol::Effect& effect) override {
    if (const auto* post = get_if<protocol::effect::Post>(&effect);
        post != nullptr && post->message.topic() != nullptr)
      ++deliveries_[node.id()][post->serial];
    const auto* log = get_if<protocol::effect::Log>(&effect);
    if (log == nullptr || !log->text.starts_with("erased from the store")) return;
    recorder_.write([&](programs::History& history, programs::Moment now) {
      for (int worker = 0; worker < std::ssize(recorder_.workers); ++worker)
        if (std::ranges::count(log->ids, recorder_.id_of(worker)) != 0 ||
            log->text.ends_with(fmt::format("of the type '{}'", recorder_.type_of(worker))))
          history.erasures->push_back({worker, log->text, now});
    });
  }

  void set_faults(const programs::Step& step) {
    for (const auto& [name, value] : step.options)
      if (!programs::Step{name}.is(
              "seed nodes old mailbox_limit mailbox_policy inbox_limit activation_rate") &&
          !name.ends_with("_bytes"))
        kit_.faults(fmt::format("{}={}", name, value));
  }

  void send_message(Action& action) {
    const auto& step = *action.step;
    const auto m = recorder_.envelope_of(action);
    if (step.has("client") && step.is("call cast send")) action.node = "client";
    if (action.node == "client" && !sim_.has_client("client")) kit_.add_client("client");
    if (step.has("user") && action.node != "client")
      kit_.set_caller({CallerInfo::Kind::token, "web", step.text("user")});
    if (step.is("call"))
      kit_.begin_call_raw(action.node, m.id, m.name, m.body, m.call_options(),
                          [this, &action](const Result<Bytes>& answer) {
                            recorder_.end(action, detail::decode_answer<programs::Receipt>(answer));
                          });
    const auto on_stored = [this, &action](const Result<Bytes>& stored) {
      recorder_.end(action, stored ? Result<void>() : stored.error());
    };
    if (!m.topic.empty())
      kit_.begin_call_raw(action.node, kPublishId, kPublishMessage,
                          publish_request(m.topic, m.name, m.body, false, {}).value(),
                          call_options_of(m.confirm_options()), on_stored);
    else if (step.is("send"))
      kit_.begin_call_raw(action.node, m.id, kSendMessage,
                          encode(envelope_of(m.name, m.body, m.send_options())),
                          call_options_of(m.send_options()), on_stored);
    if (step.is("cast"))
      recorder_.end(action,
                    kit_.cast_raw(action.node, m.id, m.name, m.body, step.has("all") ? To::all : To()));
    if (step.is("broadcast"))
      recorder_.end(action, kit_.broadcast_raw(action.node, programs::kTag, m.name, m.body));
    if (step.is("publish"))
      recorder_.end(action, kit_.publish_raw(action.node, programs::kTopic, m.name, m.body,
                                             {.reliable = !step.has("lossy")}));
    kit_.set_caller({});
  }

  /// Null: the step is no request.
  const sim::Operation* request(const Action& action) {
    using enum protocol::event::OperatorAction;
    const auto& step = *action.step;
    const auto& node = action.node;
    const auto id = recorder_.id_of(action.worker);
    if (step.is("start ensure"))
      return &sim_.start(node, recorder_.specs_of(action), programs::Recorder::options_of(action));
    if (step.is("stop")) return &sim_.stop(node, StopBy::ids, {id}, {}, step.has("erase"));
    if (step.is("restart")) return &sim_.restart_child(node, id);
    if (step.is("migrate")) return &sim_.migrate(node, id, action.detail);
    if (step.is("metadata")) return &sim_.metadata(node, id, {{"by", std::to_string(action.number)}});
    if (step.is("drain undrain")) return &sim_.operate(node, step.is("drain") ? drain : undrain);
    return step.is("leave") ? &sim_.leave(node) : nullptr;
  }

  void expect(Action& action, const sim::Operation& operation) {
    kit_.impl_->expect(operation, [this, &action](const sim::Operation* done) {
      if (done == nullptr)
        return recorder_.end(action, Result<void>(ErrorCode::node_down, "its node has ended"));
      if (done->error) return recorder_.end(action, Result<void>(*done->error));
      if (done->kind == sim::OpKind::start) return recorder_.end_children(action, done->started);
      done->kind == sim::OpKind::stop ? recorder_.end_children(action, done->stopped) : recorder_.end(action);
    });
  }

  /// As `hubctl inspect` does it. It must disturb nothing.
  void inspect(const std::string& id) {
    for (const auto& one : sim_.workers().activations) {
      if (one.id != id || !one.live()) continue;
      if (const auto cell = sim_.node(one.node.name()).workers().engine().find(one.serial))
        runtime::add_inspector(cell, [](runtime::WorkerCell* worker) {
          if (worker != nullptr) (void)worker->state_to_show();
        });
    }
  }

  void disturb(const programs::Step& step, const std::string& node) {
    if (step.is("faults")) set_faults(step);
    if (step.is("crash")) kit_.crash(node);
    if (step.is("vanish")) kit_.vanish(node);
    if (step.is("pause") && sim_.node(node).life() != sim::NodeLife::paused) kit_.pause(node);
    if (step.is("cut_store") || step.has("with_store"))
      kit_.cut_store(step.is("isolate") || step.number("via") != 0 ? node : "");
    if (step.is("heal")) kit_.heal();
    if (auto* file = step.is("copy_file") ? sim_.node(node).registry_file() : nullptr)
      copies_[node] = file->rows();
    for (const auto* other : sim_.running_nodes()) {
      if (step.is("isolate") && other->name() != node) kit_.cut(node, other->name());
      for (const auto& [client, action] : listening_clients_)
        if (step.is("cut_listener") &&
            (step.has("all") || sim_.client(client).gateway().name() == other->name()))
          sim_.cut_both(client, other->name());
      if (step.is("heal") && other->life() == sim::NodeLife::paused) kit_.resume(other->name());
    }
  }

  programs::Recorder& recorder_;
  std::set<std::string> names_{};
  std::set<std::string, std::less<>> without_store_{};
  std::set<std::string, std::less<>> unsubscribed_{};
  std::map<std::string, protocol::RegistryRows> copies_{};  ///< of the nodes' registry files
  std::vector<std::pair<const Action*, Subscription>> subscriptions_{};
  std::map<std::string, const Action*> listening_clients_{};
  std::map<NodeId, std::map<std::uint64_t, std::size_t>> deliveries_{};  ///< of the present turn, by serial
  std::vector<std::pair<std::string, Action*>> connecting_{};  ///< their `listen` ends when they have a node
  bool has_flood_ = false;
  Cluster kit_;
  sim::SimCluster& sim_ = kit_.impl_->cluster;
};

}  // namespace processhub::testing

namespace processhub::programs {

std::optional<Finding> simulate(const Program& program, const sim::Trace::Sink& trace, std::string* history) {
  Recorder recorder(program);
  testing::ProgramWorld world(recorder, trace);
  auto finding = play(recorder, world);
  if (history != nullptr) *history = recorder.read([](const History& all) { return all.str(); });
  return finding;
}

std::optional<Finding> simulate_in_child(const Program& program) {
#ifdef __SANITIZE_ADDRESS__
  constexpr unsigned kCpuSeconds = 600;  // it runs up to ten times as long
#else
  constexpr unsigned kCpuSeconds = 60;
#endif
  const auto found = sim::search_in_child(
      [&] {
        const auto finding = simulate(program);
        return finding ? finding->rule + ' ' + finding->what : "";
      },
      kCpuSeconds);
  if (found.kind == sim::Finding::nothing) return {};
  if (found.kind == sim::Finding::crash) return Finding{"crash", found.what};
  const auto space = found.what.find(' ');
  return Finding{found.what.substr(0, space), found.what.substr(space + 1)};
}

}  // namespace processhub::programs
