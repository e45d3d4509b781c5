// Draws a program from a seed. Each seed switches about half of the features off, so that the others meet
// often, and half of the seeds have no faults. Independently, half of them set no option of the hub.
#include <algorithm>
#include <span>

#include "tools/hub-sim/programs/model/program.hpp"
#include "transport/sim/machine/sim_rng.hpp"

namespace processhub::programs {

namespace {

using Words = std::vector<std::string>;
using Weights = std::vector<std::pair<std::string, int>>;

// clang-format off
const Weights kOutsideSteps{{"call", 12}, {"send", 8}, {"cast", 4}, {"publish", 4}, {"broadcast", 1}, {"repeat", 2},
    {"inspect", 1}, {"ensure", 3}, {"start", 1}, {"stop", 2}, {"restart", 2}, {"migrate", 3}, {"metadata", 1},
    {"join", 3}, {"leave", 3}, {"drain", 1}, {"undrain", 1}, {"listen", 1}};
const Weights kFaultSteps{{"crash", 4}, {"vanish", 1}, {"pause", 1}, {"isolate", 3}, {"cut_store", 2}, {"heal", 3},
    {"full_stop", 2}, {"copy_file", 1}, {"flood", 1}, {"cut_listener", 1}};
const Weights kScriptSteps{{"put", 8}, {"call", 8}, {"send", 8}, {"cast", 3}, {"ask", 3}, {"remind", 5}, {"publish", 2},
    {"broadcast", 1}, {"call_all", 1}, {"forget_reminder", 1}, {"subscribe", 1}, {"unsubscribe", 1}, {"ensure", 3},
    {"start", 1}, {"stop", 2}, {"restart", 1}, {"migrate", 2}, {"metadata", 1}, {"lock", 1}, {"operate", 1}, {"look", 1},
    {"find", 1}, {"after", 3}, {"every", 1}, {"cancel", 1}, {"post", 2}, {"spawn", 2}, {"monitor", 1}, {"unmonitor", 1},
    {"open", 4}, {"busy", 1}, {"spoil", 2}};
const Weights kWaitSteps{{"sleep", 8}, {"await", 6}, {"gate", 4}, {"saved", 2}, {"blocking", 2}, {"completion", 2}};
const Weights kEndSteps{{"", 20}, {"error", 10}, {"throw", 5}, {"drop", 1}, {"finish", 2}, {"stop_self", 1}};
const Weights kFlowSteps{{"run", 6}, {"sleep", 4}, {"receive", 5}, {"first_of", 5}, {"call", 4}, {"send", 2}, {"patch", 3},
    {"now", 1}, {"status", 1}, {"loop", 3}};
const Weights kStepsForFlows{{"signal", 10}, {"begin", 3}, {"cancel_workflow", 3}, {"result", 2}, {"deploy", 2}};
const Weights kForms{{"", 6}, {"task", 8}, {"reply", 4}, {"sure", 2}, {"read", 2}, {"const_task", 1}, {"raw", 1}};
const Weights kMarks{{"", 4}, {"transactional", 8}, {"exclusive", 2}, {"reentrant", 2}, {"inline", 1}};
/// The steps of a seed's theme are always on, and three times as likely.
const Words kThemes{"", "", "send error put transactional", "ensure start stop restart migrate throw on_start",
    "ensure stop on_stop worker.parent isolate isolate.with_store heal ensure.ordinary", "publish join task sleep exclusive",
    "join leave migrate restart worker.parent config.redundancy", "task gate open users await",
    "call await task on_stop worker.idle sleep",
    "migrate restart at_home config.redundancy cluster.worker_turn_max cluster.worker_stop_max",
    "call task sleep successors ensure.ordinary crash",
    "join leave migrate put cluster.old join.old worker.state",
    "join leave migrate drain restart ensure on_start throw.moved",
    "join leave migrate drain call task sleep exclusive long_handlers",
    "full_stop copy_file join ensure stop config.registry_file full_stop.file join.file ensure.ordinary",
    "full_stop join join.storeless worker.entity calls_after_full_stop",
    "join join.storeless metadata stop migrate full_stop",
    "join join.storeless call task sleep call.retry call.client isolate heal crash",
    "call crash call.any call.node call.retry call.client faults.call_memory", "join leave migrate cast publish",
    "workflows first_of receive patch deploy cancel_workflow", "workflows run join leave crash workflow.idle",
    "ensure stop successors large_cluster join leave worker.parent faults.pub_loss faults.loss",
    "ensure stop successors cut_store isolate heal faults.store_refusal faults.store_lock",
    "workflows loop first_of first_of.index cancel_workflow patch patch.shared deploy",
    "workflows workflow.keep begin begin.ms cluster.store_delay_max",
    "crowd send remind worker.entity crowd.busy faults.activation_rate",
    "worker.entity worker.expire worker.idle send send.ms remind call.key send.key repeat config.key_retention",
    "spoil cast send after task call.key", "crowd crowd.size faults.store_write_cost faults.inbox_limit send call.timeout",
    "bus publish listen restart migrate task sleep exclusive throw faults.mailbox_limit faults.topic_buffer_bytes isolate heal",
    "bus publish listen join join.one_seed leave crash flood cut_listener heal faults.reset faults.link_ring_bytes",
    "bus publish migrate join leave flood config.migration config.redundancy cluster.worker_turn_max cluster.worker_start_max",
    "subscriptions send error throw transactional send.routed send.twice send.key send.client repeat crash full_stop",
    "subscriptions send join leave send.routed send.twice send.client join.unsubscribed worker.entity",
    "bus wide publish broadcast listen migrate restart join leave cluster.turn_share worker.tagged",
    "backlogs publish listen join cluster.turn_share",
 "wide join_in_burst publish cluster.turn_share",
    "moving_senders publish cast migrate join leave config.migration cluster.delay_max"};
// clang-format on

class Generator {
 public:
  explicit Generator(std::uint64_t seed)
      : rng_(seed), has_faults_(seed % 2 == 0), has_defaults_(seed % 4 < 2) {}

  Program program() {
    std::vector<Step> steps{cluster(), config()};
    if (has_faults_) steps.push_back(faults());
    for (int number = 0; number < workers_; ++number) steps.push_back(worker(number));
    for (int number = 0; number < workflows_; ++number) steps.push_back(workflow(steps[1]));
    for (int number = 0; number < workers_; ++number)
      if (is_keeper(number) || rng_.chance(is_of_theme("ensure") ? 0.7 : 0.95))
        steps.push_back({"ensure", {{"to", std::to_string(number)}, {"awaited", ""}}});
    if (!has_defaults_ && (is_of_theme("crowd") || rng_.chance(0.05))) add_crowd(steps);
    if (workflows_ > 0 && rng_.chance(0.8)) steps.push_back({"begin", {{"sent", ""}}});
    if (is_of_theme("listen")) add_listeners(steps);
    for (int left = between(5, 30); left > 0; --left) {
      if (workflows_ > 0 && rng_.chance(0.6)) add_steps_for_flow(steps);
      if (has_faults_ && rng_.chance(0.15)) steps.push_back(outside_step(pick(kFaultSteps)));
      if (steps.back().is("full_stop") && is_of_theme("calls_after_full_stop")) call_all_workers(steps);
      add_burst(steps);
      if (is_of_theme("long_handlers") && long_handlers_ < 2 && rng_.chance(0.3)) add_long_handler(steps);
      if (steps.back().has("one_seed") || (is_of_theme("bus") && rng_.chance(0.6))) add_publications(steps);
      if (is_of_theme("backlogs") && left == 3) add_stop_with_backlog(steps);
      if (is_of_theme("join_in_burst") && left == 3) add_join_in_burst(steps);
      if (is_of_theme("moving_senders") && rng_.chance(0.3)) add_moving_sender(steps);
      if (has_keeper_ && rng_.chance(0.4)) add_writes(steps);
      if (rng_.chance(0.7)) steps.push_back({"wait", {{"ms", pause()}}});
    }
    if (has_faults_ && is_of_theme("calls_after_full_stop") && rng_.chance(0.5)) restart_without_store(steps);
    return Program::parse(Program{{.body = std::move(steps)}}.str()).value();
  }

 private:
  int between(int least, int most) { return static_cast<int>(rng_.between(least, most)); }
  /// A durable worker that nothing erases, so that no lost write has an excuse.
  bool is_keeper(int worker) const { return has_keeper_ && worker == workers_ - 1; }
  bool is_of_theme(const std::string& feature) const { return Step{feature}.is(theme_); }
  bool is_on(const std::string& feature) {
    return is_of_theme(feature) || features_.emplace(feature, rng_.chance(0.5)).first->second;
  }
  /// The first one is never switched off.
  std::string pick(const Weights& all) {
    Words urn;
    for (const auto& [word, weight] : all)
      if (urn.empty() || is_on(word)) urn.insert(urn.end(), is_of_theme(word) ? 3 * weight : weight, word);
    return rng_.pick(urn);
  }
  /// Sets the option with this probability, if it is a feature of this seed.
  bool offer(Step& step, const std::string& option, double probability, const Words& values = {""}) {
    const auto feature = step.verb + '.' + option;
    if (!is_on(feature) || !rng_.chance(is_of_theme(feature) ? std::max(probability, 0.5) : probability))
      return false;
    step.options[option] = rng_.pick(values);
    return true;
  }
  std::string pause() {
    if (has_faults_ && is_on("long pauses") && rng_.chance(0.15)) return "3500";
    return rng_.pick(Words{"1", "1", "2", "3", "5", "10", "20", "50", "150", "400"});
  }

  Step cluster() {
    Step step{"cluster", {{"nodes", std::to_string(nodes_)}, {"seed", std::to_string(between(1, 9'999))}}};
    offer(step, "old", 0.5, {"1", "2"});
    offer(step, "store_delay_max", 1, {"5ms", "10ms", "40ms"});
    offer(step, "worker_turn_max", 0.7, {"2ms", "10ms"});
    offer(step, "worker_stop_max", 0.7, {"5ms", "30ms"});
    offer(step, "worker_start_max", 0.5, {"5ms", "30ms"});
    offer(step, "worker_blocking_max", 0.5, {"40ms"});
    offer(step, "delay_max", 0.5, {"2ms", "10ms"});
    offer(step, "turn_share", is_of_theme("wide") ? 1 : 0.5, {"1", "2", "5"});
    if (is_of_theme("join_in_burst")) step.options["turn_delay_max"] = "4ms";
    if (is_of_theme("backlogs") || is_of_theme("moving_senders")) step.options["bandwidth"] = "1000000";
    return step;
  }

  Step config() {
    Step step{"config"};
    if (has_defaults_) return step;
    if (offer(step, "migration", 0.8, {"hot_swap"})) offer(step, "migration.confirm_handover", 0.5, {"true"});
    if (offer(step, "redundancy", 0.6, {"replication"}) && rng_.chance(0.8))
      step.options["redundancy.model"] = "active_passive";
    offer(step, "synchronization", 0.3, {"gossip"});
    offer(step, "distribution", 0.3, {"load_balancer", "load_balancer", "guided"});
    offer(step, "partition_tolerance", 0.5,
          {"majority_quorum", "majority_quorum", "dynamic_quorum", "static_quorum"});
    offer(step, "turn_batch", 0.3, {"1", "3"});
    if (has_faults_) offer(step, "registry_file", 0.5, {"simulated"});
    offer(step, "send_attempts", 1, {"1", "3"});
    offer(step, "key_retention", 0.5, {"50ms", "500ms"});
    return step;
  }

  Step faults() {
    Step step{"faults"};
    for (const auto* name : {"loss", "duplicate", "reorder", "pub_loss", "store_loss", "store_repeat",
                             "store_lock", "store_refusal", "late_copy"})
      offer(step, name, 0.4, {"0.01", "0.05"});
    for (const auto* name : {"reset", "host_pipe_break", "host_crash", "worker_hang"})
      offer(step, name, 0.3, {"0.003", "0.01"});
    offer(step, "store_write_cost", 0.2, {"2ms", "10ms"});
    if (has_defaults_) return step;
    offer(step, "call_memory", 0.2, {"1", "3"});
    if (offer(step, "mailbox_limit", 0.2, {"2", "5"})) offer(step, "mailbox_policy", 1, {"drop_oldest"});
    offer(step, "topic_buffer_bytes", 0.2, {"1024", "4096", "2000000"});
    offer(step, "link_ring_bytes", 0.1, {"1048576"});
    offer(step, "inbox_limit", 0.2, {"1", "3"});
    offer(step, "activation_rate", 0.1, {"8", "40"});
    return step;
  }

  Step worker(int number) {
    Step step{"worker"};
    if (is_keeper(number) || rng_.chance(is_on("mostly durable") ? 0.9 : 0.4)) step.options["durable"];
    if (offer(step, "entity", 0.5)) {
      offer(step, "reentrant", 0.5);
      if (step.has("durable") && !is_keeper(number)) offer(step, "expire", 0.4, {"100", "500", "3000"});
    } else if (!is_keeper(number)) {
      offer(step, "restart", 0.6, step.has("durable") ? Words{"transient"} : Words{"transient", "temporary"});
      if (!has_defaults_) offer(step, "max_restarts", 0.5, {"0", "1", "5"});
      offer(step, "tagged", 0.6);
      if (number > 0 &&
          offer(step, "parent", 0.8, {std::to_string(number - 1), std::to_string(between(0, number - 1))}) &&
          rng_.chance(0.6))
        step.options["crashes_with_parent"];
    }
    offer(step, "state", 0.7, {"table", "table", "omitted"});
    offer(step, "idle", 0.7, {"20", "100"});
    offer(step, "executor", 0.25, {"process", "process", "dedicated"});
    for (const auto* flag : {"view", "defers_moves"}) offer(step, flag, 0.4);
    offer(step, "timer", step.has("expire") || is_of_theme("crowd") ? 0.1 : 0.6);
    if (is_on("publish") && rng_.chance(is_of_theme("wide") ? 0.95 : 0.7)) step.options["subscribes"];
    for (const auto* hook : {"on_start", "on_stop", "on_role"})
      if (is_on(hook) && rng_.chance(0.5)) step.body.push_back({hook, {}, script(number, 1, false, true)});
    // It throws seven times, so the child is failed before it runs again.
    if (Step failure{"throw"}; !step.has("durable") && !step.part("on_start").is("on_start") &&
                               is_of_theme("throw.moved") && offer(failure, "moved", 0.7))
      step.body.push_back({"on_start", {}, {failure}});
    return step;
  }

  /// A run that has failed send_attempts times would pause for a minute.
  Step workflow(const Step& config) {
    const int size = is_of_theme("workflow.keep") ? between(1, 3) : between(2, 10);
    Step step{"workflow", {}, flow_script(size, config.text("send_attempts") != "1")};
    offer(step, "idle", 0.8, {"1", "20"});
    offer(step, "keep", 0.5, {"20", "100", "400"});
    return step;
  }

  std::vector<Step> flow_script(int size, bool may_fail, bool may_loop = true) {
    std::vector<Step> steps;
    for (int left = size; left > 0; --left) {
      auto& step = steps.emplace_back(flow_step(pick(kFlowSteps), may_fail));
      if (step.is("first_of"))
        for (const auto* verb :
             {rng_.chance(0.8) ? "receive" : "call", rng_.chance(0.6) ? "receive" : "sleep"})
          step.body.push_back(flow_step(verb, may_fail));
      if (step.has("index") && rng_.chance(0.5)) std::swap(step.body[0], step.body[1]);
      if (step.is("loop") && may_loop) step.body = flow_script(between(1, 2), may_fail, false);
      if (size > 1 && (step.is("patch") || (step.is("first_of receive sleep call") && rng_.chance(0.3))))
        step.body.push_back(flow_script(1, may_fail, false).front());
    }
    return steps;
  }

  Step flow_step(const std::string& verb, bool may_fail) {
    Step step{verb};
    if (step.is("sleep receive")) step.options["ms"] = rng_.pick(Words{"0", "3", "30", "100", "250", "500"});
    if (step.is("receive") && rng_.chance(0.4)) step.options["other"];
    if (step.is("sleep receive")) offer(step, "unread", 0.15);
    if (step.is("first_of") && !offer(step, "index", 0.4)) offer(step, "all", 0.5);
    if (step.is("patch")) offer(step, "shared", 0.6);
    if (step.is("send")) offer(step, "routed", 0.5);
    if (step.is("call") && rng_.chance(0.5)) step.options["to"] = "1";
    if (step.is("call run") && rng_.chance(0.5)) step.options["cancellable"];
    if (!step.is("run")) return step;
    if (may_fail) offer(step, "fails", 0.5, {"1", "2"});
    if (may_fail) offer(step, "timeout", 0.3, {"5"});
    if (step.has("timeout") || rng_.chance(0.3)) step.options["attempts"] = rng_.pick(Words{"1", "2"});
    offer(step, "each", 0.4);
    return step;
  }

  /// Repeats of an input wait in the inbox together.
  void add_steps_for_flow(std::vector<Step>& steps) {
    const auto step = step_for_flow();
    if (step.is("begin") && is_of_theme("workflow.keep") && rng_.chance(0.5))
      steps.push_back(
          {"wait", {{"ms", rng_.pick(Words{"50", "150", "450", "700"})}}});  // until just after `keep`
    steps.insert(steps.end(), step.is("begin") ? between(1, 3) : 1, step);
  }

  Step step_for_flow() {
    Step step{pick(kStepsForFlows),
              {{"to", rng_.chance(0.7) ? "0" : "1"}, {"via", std::to_string(between(0, 3))}}};
    if (rng_.chance(0.5)) step.options["sent"];
    if (step.is("signal") && rng_.chance(0.4)) step.options["other"];
    if (step.has("sent") && !step.is("result") && rng_.chance(0.3)) step.options["awaited"];
    if (step.is("begin") && step.has("sent")) offer(step, "ms", 0.3, {"10", "100", "700"});
    return step;
  }

  /// The program's own entities fit even if none of them can be evicted. Guests take the rest, and more.
  void add_crowd(std::vector<Step>& steps) {
    const auto entities = std::ranges::count_if(steps, [](const Step& one) { return one.has("entity"); });
    steps[1].options["max_active_entities"] = std::to_string(entities + 2L * workflows_ + between(1, 2));
    auto& crowd = steps.emplace_back(Step{"crowd", {{"ms", "4000"}}});
    if (has_faults_ && !offer(crowd, "busy", 0.5)) offer(crowd, "size", 0.5, {"30", "100"});
  }

  void add_writes(std::vector<Step>& steps) {
    for (int left = between(2, 8); left > 0; --left) {
      auto& write = steps.emplace_back(
          Step{"call", {{"to", std::to_string(workers_ - 1)}, {"via", std::to_string(between(0, 3))}}});
      if (rng_.chance(0.2)) write.body.push_back({"put"});
      offer(write, "key", 0.2), offer(write, "client", 0.2);
      if (rng_.chance(0.3)) steps.push_back({"wait", {{"ms", rng_.pick(Words{"1", "3", "10"})}}});
    }
  }

  void add_listeners(std::vector<Step>& steps) {
    steps.push_back({"listen", {{"via", std::to_string(between(0, 3))}}});
    steps.push_back({"listen", {{"via", std::to_string(between(0, 3))}, {"client", ""}}});
    steps.push_back({"wait", {{"ms", "100"}}});
  }

  /// More than a small mailbox or outbox takes. A node that has just started publishes them itself, and its
  /// one seed stays until it has joined.
  void add_publications(std::vector<Step>& steps) {
    const bool has_one_seed = steps.back().has("one_seed");
    Step step{"publish", {{"via", steps.back().is("join") ? "11" : std::to_string(between(0, 3))}}};
    offer(step, "lossy", 0.3);
    for (int left = between(1, 8); left > 0; --left) {
      steps.push_back(step);
      if (rng_.chance(0.2)) steps.push_back({"wait", {{"ms", rng_.pick(Words{"1", "3", "10"})}}});
    }
    if (has_one_seed) steps.push_back({"wait", {{"ms", "150"}}});
  }

  /// Messages of one kind to one worker share a save, or form a backlog. Requests race.
  void add_burst(std::vector<Step>& steps) {
    const auto first = outside_step(pick(kOutsideSteps));
    steps.push_back(first);
    if (!first.has("to") || !rng_.chance(0.4)) return;
    if (is_on("successors") && rng_.chance(is_of_theme("successors") ? 0.7 : 0.1))
      return add_successors(steps, first.number("to"));
    for (int left = between(1, first.is("call send cast publish") ? 5 : 2); left > 0; --left) {
      if (!first.is("call send cast publish") && rng_.chance(0.5)) steps.push_back({"wait", {{"ms", "1"}}});
      auto& next = steps.emplace_back(
          step_of(rng_.chance(0.6) ? first.verb : pick(kOutsideSteps), first.number("to"), 0));
      next.options["via"] = first.text("via");
      if (first.has("at_home")) next.options["at_home"];
    }
  }

  /// The answers come from the nodes that are back, which may all lack a store.
  void call_all_workers(std::vector<Step>& steps) {
    for (int worker = 0; worker < workers_; ++worker)
      steps.emplace_back(step_of("call", worker, 0)).options["awaited"];
  }

  /// It ends the program, because later faults would remove the entities that this node cannot save.
  void restart_without_store(std::vector<Step>& steps) {
    steps.push_back({"join", {{"storeless", ""}}});
    steps.push_back({"full_stop", {{"via", "11"}}});  // the last of up to four members
    call_all_workers(steps);
  }

  /// Other children take the id while its messages are on their way.
  void add_successors(std::vector<Step>& steps, int worker) {
    for (int left = between(1, 2); left > 0; --left) {
      for (const auto* verb : {"stop", "ensure"}) {
        auto& step = steps.emplace_back(step_of(verb, worker, 0));
        if (rng_.chance(0.6)) step.options["awaited"];
        if (rng_.chance(0.5)) step.options["via"] = std::to_string(between(1, 3));
      }
      steps.push_back({"wait", {{"ms", pause()}}});
    }
  }

  Step outside_step(const std::string& verb) {
    auto step = step_of(verb, between(0, workers_ - 1), 0);
    step.options["via"] = std::to_string(rng_.chance(0.3) ? 0 : between(0, 3));
    if (step.has("to") && is_on("at_home") && rng_.chance(step.is("restart migrate") ? 0.8 : 0.2))
      step.options["at_home"];
    if (step.is("call cast send")) offer(step, "client", 0.3);
    if (step.is("isolate")) offer(step, "with_store", 0.7);
    if (step.is("join") && rng_.chance(0.5)) step.options["again"];
    if (step.is("join")) offer(step, "old", 0.5), offer(step, "unsubscribed", 0.1);
    if (step.is("join") && !has_faults_) offer(step, "one_seed", 0.3);
    if (step.is("listen")) offer(step, "client", 0.5);
    if (step.is("cut_listener")) offer(step, "all", 0.5);
    if (step.is("flood")) step.options["size"] = rng_.pick(Words{"2", "9"}), offer(step, "lossy", 0.3);
    if (step.is("join") && has_faults_) offer(step, "storeless", 0.3);
    if (step.is("join full_stop") && has_faults_) offer(step, "file", 0.6, {"old", "missing"});
    if (step.is("full_stop") && rng_.chance(0.5)) step.options["all"];
    return step;
  }

  std::vector<Step> script(int worker, int depth, bool may_wait, bool is_hook = false) {
    std::vector<Step> steps;
    for (int left = between(0, std::max(4 - depth, 1)); left > 0; --left) {
      const bool waits = may_wait && rng_.chance(depth < 3 ? 0.4 : 0.7);
      const Step next{waits ? pick(kWaitSteps) : depth < 3 ? pick(kScriptSteps) : "put"};
      // Only a higher number is ever awaited, so no cycle forms.
      const int lowest = next.is("call call_all")           ? worker + 1
                         : next.is("send ask cast monitor") ? 0
                                                            : worker;
      if (lowest >= workers_) continue;
      const bool is_own = next.is("remind after every post spawn");
      steps.push_back(step_of(next.verb, is_own ? worker : between(lowest, workers_ - 1), depth + 1));
      if (may_wait && next.is("call ensure stop migrate") && rng_.chance(0.6)) steps.push_back({"await"});
    }
    if (Step end{pick(kEndSteps)}; !end.verb.empty() && !(end.is("stop_self") && is_keeper(worker))) {
      if (end.is("stop_self") && rng_.chance(0.6)) end.options["erase"];
      // Most fail once, so that their retry succeeds.
      if (rng_.chance(0.85))
        end.options["only"] = std::to_string(between(1, is_hook || rng_.chance(0.3) ? 3 : 1));
      steps.push_back(end);
    }
    return steps;
  }

  Step step_of(const std::string& verb, int worker, int depth) {
    Step step{is_keeper(worker) && verb == "start" ? "restart" : verb};
    const Words delays{"1", "3", "10", "30", "100", "250"};
    if (step.is(
            "call call_all cast send ask publish start ensure stop restart migrate metadata monitor inspect"))
      step.options["to"] = std::to_string(worker);
    if (step.is("sleep gate completion after every remind busy lock")) step.options["ms"] = rng_.pick(delays);
    if (step.is("after remind send")) offer(step, "far", 0.05, {"delay", "date"});
    if (step.is("after every post spawn monitor")) step.body = script(worker, depth, verb == "spawn");
    if (step.is("call call_all cast send ask publish broadcast remind")) add_handler(step, worker, depth);
    if (step.is("send") && !offer(step, "ms", 0.2, delays) && offer(step, "routed", 0.4))
      offer(step, "twice", 0.4);
    if (step.has("routed") && depth == 0 && rng_.chance(0.3)) step.options["awaited"];
    if (step.is("migrate")) step.options["node"] = std::to_string(between(0, 3));
    if (step.is("start ensure"))
      offer(step, "ordinary", 0.1), offer(step, "timeout", 0.3, {"2", "20", "300"});
    if (step.is("start")) offer(step, "rollback", 0.4);
    if (step.is("stop") && depth > 0) offer(step, "by", 0.5, {"ids", "prefix", "parent", "tag"});
    if (step.is("stop") && !is_keeper(worker) && !Step{step.text("by")}.is("prefix tag") && rng_.chance(0.7))
      step.options["erase"];
    if (step.is("gate")) offer(step, "foreign", 0.5);
    if (step.is("spoil")) offer(step, "large", 0.5), offer(step, "only", 0.5, {"1"});
    if (step.is("monitor")) offer(step, "children", 0.5);
    if (step.is("completion")) offer(step, "unanswered", 0.4);
    if (step.is("call ensure stop restart migrate") && depth > 0) offer(step, "dropped", 0.3);
    return step;
  }

  void add_handler(Step& step, int worker, int depth) {
    const auto form = pick(kForms);
    if (!form.empty()) step.options["form"] = form;
    if (const auto mark = pick(kMarks); !mark.empty()) step.options["mark"] = mark;
    if (step.is("call send")) offer(step, "key", 0.4);
    if (step.is("call"))
      offer(step, "retry", 0.2), offer(step, "any", 0.1), offer(step, "timeout", 0.05, {"2", "20", "300"});
    if (step.has("any")) offer(step, "node", 0.5, {"0", "1", "2"});
    if (step.is("cast broadcast")) offer(step, "all", 0.2);
    if (step.is("publish")) offer(step, "lossy", 0.3);
    if (step.is("remind")) offer(step, "shared", 0.5);
    if (step.is("call cast send remind")) offer(step, "misfit", 0.03, {"name", "body"});
    if (step.is("call cast send") && depth == 0 && is_on("users"))
      step.options["user"] = rng_.pick(Words{"ada", "bob", "eve"});
    offer(step, "traced", 0.1);
    step.body = script(worker, depth, form.ends_with("task") || form == "reply");
  }

  /// It takes longer than a move waits for a handler that it may interrupt, or than a stop would wait. Two of
  /// them take less than the timeout of a call.
  void add_long_handler(std::vector<Step>& steps) {
    const auto worker = std::to_string(between(0, workers_ - 1));
    const Step sleep{"sleep", {{"ms", long_handlers_++ == 0 && rng_.chance(0.5) ? "8500" : "4000"}}};
    steps.push_back(
        {"call", {{"to", worker}, {"form", "task"}, {"mark", "exclusive"}}, {{"put"}, sleep, {"put"}}});
    steps.push_back({"wait", {{"ms", pause()}}});
    steps.push_back({rng_.pick(Words{"leave", "migrate"}),
                     {{"to", worker}, {"at_home", ""}, {"node", std::to_string(between(0, 3))}}});
  }

  /// Mailboxes and outboxes hold more than the line carries in a few seconds.
  void add_stop_with_backlog(std::vector<Step>& steps) {
    const auto via = std::to_string(between(0, 3));
    Step publish{"publish", {{"via", via}, {"pad", "100"}}};
    if (rng_.chance(0.6)) {
      publish.options.insert({{"form", "task"}, {"mark", "exclusive"}});
      publish.body.push_back({"sleep", {{"ms", "100"}}});
    }
    steps.insert(steps.end(), between(10, 50), publish);
    steps.push_back({"wait", {{"ms", pause()}}});
    steps.push_back({"leave", {{"via", rng_.chance(0.7) ? via : std::to_string(between(0, 3))}}});
    steps.push_back({"wait", {{"ms", "12000"}}});
  }

  /// The new node's history lacks the burst, which the other nodes are still handing out.
  void add_join_in_burst(std::vector<Step>& steps) {
    steps.insert(steps.end(), between(20, 60), Step{"publish", {{"via", "0"}, {"pad", "30"}}});
    steps.push_back({"wait", {{"ms", "150"}}});
    steps.push_back({"join"});
    steps.push_back({"wait", {{"ms", "3500"}}});
  }

  /// The first messages of the worker are still on their way when it sends the next from another node. Or
  /// they are in the mailbox of a receiver that moves too.
  void add_moving_sender(std::vector<Step>& steps) {
    const auto worker = std::to_string(between(0, workers_ - 1));
    const bool receiver_moves = rng_.chance(0.5);
    const auto receiver = std::to_string(receiver_moves ? workers_ - 1 : between(0, workers_ - 1));
    Step message{receiver_moves ? "cast" : rng_.pick(Words{"publish", "cast"}), {{"to", receiver}}};
    const Step later{"call", {{"to", worker}, {"awaited", ""}}, {message}};
    message.options["pad"] = rng_.pick(Words{"1", "100"});
    const Step slow{"cast",
                    {{"to", receiver}, {"at_home", ""}, {"form", "task"}, {"mark", "exclusive"}},
                    {{"sleep", {{"ms", "400"}}}}};
    if (receiver_moves) steps.insert(steps.end(), between(6, 10), slow);
    steps.push_back({"call", {{"to", worker}, {"awaited", ""}}, std::vector<Step>(between(1, 3), message)});
    steps.push_back({rng_.pick(Words{"migrate", "migrate", "leave"}),
                     {{"to", worker}, {"at_home", ""}, {"node", std::to_string(between(0, 3))}}});
    steps.push_back({"wait", {{"ms", rng_.pick(Words{"3", "10", "50"})}}});
    if (receiver_moves)
      steps.push_back(
          {"migrate", {{"to", receiver}, {"node", std::to_string(between(0, 3))}, {"awaited", ""}}});
    steps.push_back(later);
  }

  sim::Rng rng_;
  const bool has_faults_;
  const bool has_defaults_;
  const std::string theme_ = rng_.pick(kThemes);
  /// In a large cluster, some members are not needed to confirm a request.
  const int nodes_ = is_of_theme("large_cluster")                               ? between(3, 5)
                     : is_of_theme("backlogs") || is_of_theme("moving_senders") ? 3
                                                                                : between(1, 3);
  const bool has_keeper_ = rng_.chance(0.75);
  const int workers_ = (is_of_theme("wide") ? between(10, 20) : between(1, 5)) + (has_keeper_ ? 1 : 0);
  const int workflows_ = is_of_theme("workflows") || rng_.chance(0.2) ? between(1, 2) : 0;
  int long_handlers_ = 0;
  std::map<std::string, bool> features_{};
};

}  // namespace

Program generate(std::uint64_t seed) { return Generator(seed).program(); }

}  // namespace processhub::programs
