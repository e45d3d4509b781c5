#include "tools/hub-sim/programs/model/recorder.hpp"
#include <algorithm>

namespace processhub::programs {

namespace {

/// The functions for all instances and for far times take a struct, whose name is that of the plain handler.
bool is_typed(const Step& message) {
  return message.has("all") || message.is("call_all") || (message.is("remind") && message.has("far"));
}

/// A node does not start with a subscription for an entity that could never take its message.
bool may_be_routed(const Step& step, const Step& receiver) {
  return step.is("send") && step.has("routed") && !step.has("ms") && !step.has("far") &&
         !step.has("misfit") && (receiver.has("durable") || !receiver.has("entity"));
}

}  // namespace

std::string form_of(const Step& message) { return is_typed(message) ? "" : message.text("form"); }

std::string mark_of(const Step& message) {
  const auto form = form_of(message);
  auto mark = message.text("mark");
  return is_typed(message) || form == "raw" || (mark == "inline" && !form.empty()) ? "" : mark;
}

std::string handler_name(const std::string& form, const std::string& mark) {
  return "order" + (form.empty() ? "" : '_' + form) + (mark.empty() ? "" : '_' + mark);
}

std::chrono::milliseconds timeout_of(const Step& step) {
  if (step.has("timeout")) return std::chrono::milliseconds(step.number("timeout"));
  return step.is("call call_all send") ? kCallTimeout : kRequestTimeout;
}

CallOptions Envelope::call_options() const {
  const auto instance = node.empty() ? To::any : To::node(node);
  return {.timeout = timeout_of(*step),
          .retry = step->has("retry"),
          .to = step->has("any") && key.empty() ? instance : To(),
          .idempotency_key = key};
}

SendOptions Envelope::send_options() const {
  if (step->has("far"))
    return detail::BracedSendOptions{
        .after = std::chrono::hours::max(), .timeout = timeout_of(*step), .idempotency_key = key};
  return {.after = step->delay(), .timeout = timeout_of(*step), .idempotency_key = key};
}

std::optional<std::chrono::milliseconds> Recorder::expiry_of(int worker) const {
  const auto& step = *workers.at(worker);
  if (!step.has("expire") || !step.has("durable") || !is_entity(worker)) return std::nullopt;
  return std::chrono::milliseconds(step.number("expire"));
}

int Recorder::parent_of(int worker) const {
  const int parent = workers.at(worker)->number("parent", -1);
  return parent >= 0 && parent < worker && !is_entity(worker) && !is_entity(parent) ? parent : -1;
}

bool Recorder::starts_durable(const Action& start) const {
  const bool all_are_active =
      program.config("redundancy") == "replication" && program.config("redundancy.model").empty();
  return workers.at(start.worker)->has("durable") && !start.step->has("ordinary") && !all_are_active;
}

std::vector<ChildSpec> Recorder::specs_of(const Action& start) const {
  const auto& worker = *workers.at(start.worker);
  ChildSpec spec{.id = id_of(start.worker), .type = type_of(start.worker), .args = WorkerArgs{start.number}};
  if (worker.has("restart"))
    spec.restart = worker.text("restart") == "temporary" ? Restart::temporary : Restart::transient;
  if (worker.text("executor") == "dedicated") spec.executor = Executor::dedicated;
  if (worker.has("tagged")) spec.tag = kTag;
  if (worker.has("max_restarts")) spec.max_restarts = worker.number("max_restarts");
  if (worker.has("idle")) spec.passivate_after = std::chrono::milliseconds(worker.number("idle"));
  if (const int parent = parent_of(start.worker); parent >= 0) spec.parent = id_of(parent);
  spec.durable = starts_durable(start);
  spec.crashes_with_parent = !spec.parent.empty() && !spec.durable && worker.has("crashes_with_parent");
  spec.hosted = worker.text("executor") == "process";
  if (program.config("distribution") == "guided") {
    const int nodes = program.root.part("cluster").number("nodes", 1);
    for (int copy = 0; copy < std::min(nodes, program.config("redundancy").empty() ? 1 : 2); ++copy)
      spec.nodes.push_back("n" + std::to_string((start.worker + copy) % nodes));
  }
  if (!start.step->has("rollback")) return {spec};
  return {spec, {.id = "broken", .type = spec.type, .args = std::string("no args"), .nodes = spec.nodes}};
}

StartOptions Recorder::options_of(const Action& start) {
  return {.timeout = timeout_of(*start.step),
          .on_failure = start.step->has("rollback") ? OnFailure::rollback : OnFailure::cont,
          .ensure = start.step->is("ensure")};
}

Envelope Recorder::envelope_of(const Action& action) const {
  const auto& step = *action.step;
  return {id_of(action.worker),
          step.text("misfit") == "name" ? "unknown" : handler_name(form_of(step), mark_of(step)),
          step.has("misfit") ? encode(std::string("no order"))
          : step.has("pad")  ? encode(PaddedOrder{action.message, Bytes(step.number("pad") * 1'000UL, 'x')})
                             : encode(Order{action.message}),
          step.has("key") ? "key" + std::to_string(action.message) : "",
          step.has("node") ? "n" + step.text("node") : "",
          &step,
          is_routed(action) ? (step.has("twice") ? "twice." : "once.") + type_of(action.worker) + ".1" : ""};
}

bool Recorder::is_routed(const Action& action) const {
  const auto& step = *action.step;
  return may_be_routed(step, *workers.at(action.worker)) && (action.origin == nullptr || !step.has("key"));
}

bool Recorder::has_unsubscribed_node() const {
  return std::ranges::any_of(
      program.root.body, [](const Step& step) { return step.has("unsubscribed") || step.has("storeless"); });
}

std::vector<DurableSubscription> Recorder::subscriptions() const {
  std::vector<DurableSubscription> all;
  const auto add = [&all](DurableSubscription one) {
    if (std::ranges::count(all, one) == 0) all.push_back(std::move(one));
  };
  const std::function<void(const Step&)> add_for = [&](const Step& step) {
    if (step.is("workflow"))
      return add({.topic = "labels.{key}", .message = "post_label", .to = "ledger/{key}"});
    std::ranges::for_each(step.body, add_for);
    const int worker = target_of(step);
    if (!may_be_routed(step, *workers.at(worker))) return;
    const auto message = handler_name(form_of(step), mark_of(step));
    add({.topic = "*." + type_of(worker) + ".{key}",
         .message = message,
         .to = type_of(worker) + (is_entity(worker) ? "/{key}" : "")});
    add({.topic = "twice.>", .message = message, .to = kCopiesReceiver});
  };
  if (!workers.empty()) add_for(program.root);
  return all;
}

ConfirmOptions Envelope::confirm_options() const {
  return {.timeout = timeout_of(*step), .idempotency_key = key};
}

bool Recorder::admit(const Step& step) {
  const int most = step.is("throw error") ? 7 : 4;  // more failures than any message has attempts
  const std::lock_guard lock(mutex_);
  const int count = ++executions_[&step];
  return count <= most && count == step.number("only", count);
}

Action& Recorder::begin(const Step& step, const Segment* origin, int worker, std::string node) {
  return write([&](History& history, Moment now) -> Action& {
    auto& action = add_numbered(history.actions, {0, &step, origin, worker, 0, std::move(node), now});
    action.message = step.has("key") ? keyed_.emplace(&step, action.number).first->second : action.number;
    return action;
  });
}

void Recorder::end(Action& action, const Result<Receipt>& answer) {
  write([&](History& history, Moment now) {
    if (action.is_done()) history.findings.push_back({"one_answer", describe(action) + " ends twice"});
    action.ended = now;
    action.answered_by = answer ? answer->run : 0;
    if (!answer) action.error = answer.error();
    if (!answer && answer.error().reason == "declined")
      action.answered_by = std::stoul(answer.error().message);
  });
}

void Recorder::end(Action& action, const Result<void>& answer) {
  end(action, answer ? Result<Receipt>(Receipt()) : answer.error());
}

void Recorder::expect(bool holds, const std::string& rule, const std::string& what) {
  if (!holds && !is_in_dead_host())
    write([&](History& history, Moment) { history.findings.push_back({rule, what}); });
}

}  // namespace processhub::programs
