// Plays the steps of a program that come from outside, waits for their end, and collects what the auditor
// needs.
#include <algorithm>

#include <fmt/format.h>

#include "tools/hub-sim/programs/audit/auditor.hpp"
#include "tools/hub-sim/programs/crowd.hpp"
#include "tools/hub-sim/programs/interpreter/interpreter.hpp"
#include "tools/hub-sim/programs/workflow_player.hpp"

namespace processhub::programs {

namespace {

using namespace std::chrono_literals;

class Player {
 public:
  Player(Recorder& recorder, World& world) : recorder_(recorder), program_(recorder.program), world_(world) {}

  std::optional<Finding> play() try {
    while (std::ssize(members_) < first_nodes_) members_.push_back(new_name());
    start_members(program_.root.part("cluster").number("old"));
    settle();
    for (const auto& step : program_.root.body) perform(step);
    if (crowd_) wait(crowd_->aftermath());
    world_.end_faults();
    if (crowd_) world_.run_until([this] { return crowd_->has_left(); }, kCallTimeout + 1s);
    crowd_.reset();
    const bool needs_all = !program_.config("partition_tolerance").empty() || is_guided();
    const auto is_silent = [](const Step& step) { return step.is("vanish"); };
    if (needs_all || std::ranges::count_if(program_.root.body, is_silent) > 1 || has_stopped_all_)
      restart_dead_nodes();
    put_node_with_store_first();
    if (needs_all && !program_.is_calm()) world_.restore_quorum(members_.front());
    await_silence();
    workflows_.finish(members_.front());
    recorder_.is_closed = true;
    auto remainders = collect();
    // A retry of a reminder may be up to half a minute away.
    for (auto pause = 2s; pause <= 32s && judge(remainders); pause *= 2) {
      wait(pause);
      remainders = collect();
    }
    if (auto finding = judge(remainders)) return finding;
    const auto segments = recorder_.read([](const History& history) { return history.segments.size(); });
    recorder_.is_audited = true;
    world_.stop_all();
    start_members(0);
    // Such a node has forgotten its vote.
    if (needs_all && std::ranges::any_of(members_, recorder_.lacks_store))
      world_.restore_quorum(members_.front());
    const auto after = collect();
    return recorder_.read([&](const History& history) {
      // The retry of a reminder that no rule was waiting for may have changed them.
      return history.segments.size() == segments ? audit_full_stop(recorder_, history, remainders, after)
                                                 : std::nullopt;
    });
  } catch (const Finding& finding) {
    return finding;
  }

 private:
  bool is_guided() const { return program_.config("distribution") == "guided"; }
  std::string new_name() { return "n" + std::to_string(names_++); }
  void wait(Duration time) {
    for (; crowd_ && time >= until_visit_; time -= std::exchange(until_visit_, Crowd::kPeriod)) {
      world_.run_until([] { return false; }, until_visit_);
      crowd_->visit(members_);
    }
    if (crowd_) until_visit_ -= time;
    world_.run_until([] { return false; }, time);
  }
  void settle() {
    if (const auto finding = world_.settle()) throw *finding;
  }
  std::optional<Finding> judge(const std::vector<Remainder>& remainders) {
    recorder_.write([listeners = world_.listeners(), copies = world_.copies()](History& history, Moment) {
      history.listeners = listeners;
      history.copies = copies;
    });
    return recorder_.read([&](const History& history) { return audit(recorder_, history, remainders); });
  }

  void start_members(int old) {
    world_.announce(members_);
    for (const auto& name : members_)
      world_.start_node(name, old-- > 0 ? Step{"join", {{"old", ""}}} : Step());
  }

  // -- the steps

  void perform(const Step& step) {
    // Many rules spare a child that is younger than the slack, which may be longer than the whole program.
    if (recorder_.slack > 0s && !step.is("cluster config worker workflow ensure") &&
        !std::exchange(is_set_up_, true))
      wait(std::chrono::ceil<Duration>(recorder_.slack));
    if (step.is("wait")) return wait(step.delay());
    if (step.is("crowd")) return crowd_.emplace(step, world_), wait(Crowd::kPeriod);
    if (step.is("join") || members_.empty()) join(step);
    if (step.is("cluster config worker workflow join")) return;
    const auto node = node_of(step);
    if (step.is("full_stop")) return stop_all(step, node);
    if (step.is(kWorkflowVerbs)) return await(workflows_.perform(step, node));
    if (step.is("leave drain") && !may_give_up_children(node)) return;
    if (step.has("key")) last_keyed_ = &step;
    const auto& meant = step.is("repeat") && last_keyed_ != nullptr ? *last_keyed_ : step;
    auto& action = recorder_.begin(meant, nullptr, recorder_.target_of(meant), node);
    if (step.is("migrate")) action.detail = members_[step.number("node") % members_.size()];
    world_.perform(action);
    if (step.is("drain")) drained_.insert(node);
    if (step.is("undrain leave crash vanish")) drained_.erase(node);
    if (step.is("leave crash vanish")) std::erase(members_, node), gone_[node] = !step.is("leave");
    if (members_.empty()) join(step);
    if (step.has("awaited")) await_end(action);
  }

  void await(const Action* action) {
    if (action != nullptr && action->step->has("awaited")) await_end(*action);
  }
  void await_end(const Action& action) {
    world_.run_until([&] { return recorder_.read([&](const History&) { return action.is_done(); }); },
                     kCallTimeout);
  }

  /// One node returns at once, and with `all` the others too.
  void stop_all(const Step& step, const std::string& first) {
    recorder_.begin(step, nullptr, 0, first);
    world_.stop_all();
    has_stopped_all_ = true;
    drained_.clear();
    world_.start_node(first, step);
    for (const auto& name : std::exchange(members_, {first})) {
      if (name == first) continue;
      step.has("all") ? (world_.start_node(name, {}), members_.push_back(name)) : void(gone_[name] = true);
    }
  }

  std::string node_of(const Step& step) {
    const auto& via = members_[step.number("via") % members_.size()];
    if (!step.has("at_home")) return via;
    const auto child = world_.lookup(via, recorder_.id_of(recorder_.target_of(step))).value_or(ChildInfo());
    for (const auto& instance : child.instances)
      if (const auto home = instance.ref.node.name();
          instance.role == Role::active && std::ranges::count(members_, home) > 0)
        return std::string(home);
    return via;
  }

  /// An operator keeps a node for each child, and the quorum.
  bool may_give_up_children(const std::string& node) const {
    const auto quorum = program_.config("partition_tolerance");
    const int size =
        program_.root.part("config").number("partition_tolerance.initial_cluster_size", first_nodes_);
    const int needed = quorum == "static_quorum"     ? first_nodes_
                       : quorum == "majority_quorum" ? (size + 1) / 2
                                                     : 1;
    return !is_guided() && needed <= std::ranges::count_if(members_, [&](const auto& other) {
                             return other != node && !drained_.contains(other) && !is_newcomer(other);
                           });
  }

  /// It may know no member yet.
  bool is_newcomer(const std::string& node) const {
    return joined_.contains(node) &&
           (recorder_.clock() < joined_.at(node) + 150ms || !world_.has_joined(node));
  }

  void join(const Step& step) {
    static const Step kJoin{"join"};
    if (members_.size() >= 4) return;
    const auto former =
        std::ranges::find_if(gone_, [this](const auto& node) { return !world_.runs(node.first); });
    const auto name = (step.has("again") || members_.empty()) && former != gone_.end()
                          ? gone_.extract(former).key()
                          : new_name();
    joined_[name] = recorder_.begin(kJoin, nullptr, 0, name).issued;
    world_.start_node(name, step);
    members_.push_back(name);
  }

  void restart_dead_nodes() {
    for (const auto& [name, has_died] : gone_)
      if (has_died) world_.start_node(name, {}), members_.push_back(name);
  }

  /// The audit looks up durable children, which need one.
  void put_node_with_store_first() {
    if (std::ranges::all_of(members_, recorder_.lacks_store))
      world_.start_node(members_.emplace_back(new_name()), {});
    std::stable_partition(members_.begin(), members_.end(), std::not_fn(recorder_.lacks_store));
  }

  // -- the end

  std::size_t events() const {
    return recorder_.read(
        [](const History& history) { return history.segments.size() + history.actions.size(); });
  }

  void await_silence() {
    static const Step kUndrain{"undrain"};
    for (const auto& node : std::exchange(drained_, {}))
      world_.perform(recorder_.begin(kUndrain, nullptr, 0, node));
    for (int round = 0; round < 200; ++round) {
      const auto before = events();
      settle();
      if (events() == before) return;
    }
    throw Finding{"comes_to_rest", "the workers keep running"};
  }

  /// Supervision: "A permanent child is never given up". False: this failure is for good.
  bool await_retry(const ChildInfo& child) {
    const bool is_own_end = child.failure.contains("erase_self()");
    if (child.spec.restart != Restart::permanent || child.spec.max_restarts || is_own_end) return false;
    const auto before = events();
    const auto is_tried = [&] {
      const auto now = world_.lookup(members_.front(), child.spec.id);
      return events() != before || !now || now->failure.empty();
    };
    if (!world_.run_until(is_tried, 40s))
      throw Finding{"permanent_child_comes_back", child.spec.id + " stays failed: " + child.failure};
    return true;
  }

  /// Restarts the worker if it has failed, because its state counts all the same.
  Result<Remainder> remainder_of(int worker) {
    static const Step kRestart{"restart"};
    const auto id = recorder_.id_of(worker);
    const auto& node = members_.front();
    Remainder left{.exists = recorder_.is_entity(worker),
                   .is_durable = recorder_.is_entity(worker) && recorder_.workers[worker]->has("durable")};
    for (const auto& dead : world_.stored_messages(node, true))
      if (dead.receiver == id) left.dead_letters.push_back(dead.tag);
    left.waiting_messages =
        std::ranges::count(world_.stored_messages(node, false), id, &testing::StoredMessage::receiver);
    if (auto child = left.exists ? std::nullopt : world_.lookup(node, id)) {
      if (!child->failure.empty() && !await_retry(*child))
        world_.perform(recorder_.begin(kRestart, nullptr, worker, node));
      left.exists = true;
      left.child = decode<WorkerArgs>(child->spec.args.bytes()).value().child;
      left.is_durable = child->spec.durable;
      left.metadata = child->spec.metadata["by"];
    }
    const auto view = view_of(worker);
    if (left.exists) {
      const auto contents = world_.ask<Contents>(node, id, ReadContents());
      if (!contents) return {ErrorCode::invalid, id + " does not answer: " + contents.error().message};
      left.segments = contents->segments;
      left.table = contents->table;
    }
    const auto view_after = view_of(worker);
    if (!view || !view_after) return view ? view_after.error() : view.error();
    if (*view != *view_after) return {ErrorCode::invalid, "the view of " + id + " keeps changing"};
    left.view = *view;
    return left;
  }

  Result<std::optional<std::size_t>> view_of(int worker) {
    using Count = std::optional<std::size_t>;
    if (!recorder_.workers[worker]->has("view")) return Count();
    const auto [finder, name, query] = detail::find_call_for<SegmentCount>(recorder_.type_of(worker), {});
    const auto page = world_.ask_raw<ViewPage<SegmentCount>>(members_.front(), std::string(finder),
                                                             std::string(name), query);
    if (!page) return page.error();
    return page->rows.empty() ? Count() : Count(page->rows.front().view.segments);
  }

  /// Until nothing happens meanwhile. An entity may refuse calls for ten seconds after it has made no
  /// progress. A worker with queued messages that throw fails after each restart, and each failure can cost a
  /// call's timeout here.
  std::vector<Remainder> collect() {
    std::string problem = "the workers keep running";
    for (const auto limit = recorder_.clock() + 600s; recorder_.clock() < limit;) {
      await_silence();
      const auto before = events();
      std::vector<Remainder> all;
      for (int worker = 0; worker < std::ssize(recorder_.workers); ++worker) {
        const auto left = remainder_of(worker);
        left ? all.push_back(*left) : void(problem = left.error().message);
      }
      if (all.size() == recorder_.workers.size() && events() == before) return all;
    }
    throw Finding{"comes_to_rest", problem};
  }

  Recorder& recorder_;
  const Program& program_;
  World& world_;
  WorkflowPlayer workflows_{recorder_, world_};
  const int first_nodes_ = std::max(program_.root.part("cluster").number("nodes"), 1);
  int names_ = 0;
  bool is_set_up_ = false;
  bool has_stopped_all_ = false;
  std::vector<std::string> members_{};  ///< that run, and do not leave
  std::set<std::string> drained_{};
  std::map<std::string, bool> gone_{};  ///< true: it has died
  std::map<std::string, Moment> joined_{};
  const Step* last_keyed_ = nullptr;
  std::optional<Crowd> crowd_{};
  Duration until_visit_{};
};

}  // namespace

Result<HubConfig> config_of(const Program& program) {
  std::map<std::string, std::string> sections{
      {"", "send_backoff = 20ms\ndeadlock_recovery_timeout = 1s\nstore_wait = 3s\n"}};
  for (const auto& [key, value] : program.root.part("config").options) {
    const auto dot = key.find('.');
    const auto section = dot == std::string::npos ? "" : key.substr(0, dot);
    if (section.empty() || !program.config(section).empty())
      sections[section] += key.substr(dot + 1) + " = " + value + '\n';
  }
  const int nodes = program.root.part("cluster").number("nodes", 1);
  const auto quorum = program.config("partition_tolerance");
  if (quorum == "static_quorum")
    sections["partition_tolerance"] = "quorum_size = " + std::to_string(nodes / 2 + 1) + '\n';
  if (quorum == "majority_quorum" && program.config("partition_tolerance.initial_cluster_size").empty())
    sections["partition_tolerance"] = "initial_cluster_size = " + std::to_string(nodes) + '\n';
  std::string text;
  for (const auto& [section, lines] : sections)
    text.append(section.empty() ? "" : fmt::format("[{}]\n", section)).append(lines);
  auto config = HubConfig::from_text(text);
  if (!config) {
    const auto& why = config.error().message;  // its line is that of the generated text
    return {ErrorCode::invalid,
            fmt::format("line {}: {}", program.root.part("config").line, why.substr(why.find(' ') + 1))};
  }
  const auto& faults = program.root.part("faults");
  config->mailbox_limit = faults.number("mailbox_limit", 100'000);
  config->mailbox_policy = faults.text("mailbox_policy", "reject");
  config->inbox_limit = faults.number("inbox_limit", 100'000);
  config->activation_rate = faults.number("activation_rate", 100'000);
  config->topic_buffer_bytes = faults.number("topic_buffer_bytes", 256 << 20);
  config->link_ring_bytes = faults.number("link_ring_bytes", 64 << 20);
  config->max_state = kMaxState;
  return config;
}

std::optional<Finding> play(Recorder& recorder, World& world) {
  return recorder.workers.empty() ? std::nullopt : Player(recorder, world).play();
}

}  // namespace processhub::programs
