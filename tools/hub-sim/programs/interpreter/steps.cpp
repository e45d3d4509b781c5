// What the steps of a script do. tests/checks/program_coverage.py checks that they use every function of
// ctx().
#include "tools/hub-sim/programs/interpreter/interpreter.hpp"

namespace processhub::programs {

namespace {

constexpr std::string_view kMessageVerbs = "call call_all cast send ask publish broadcast remind";
constexpr std::string_view kChildVerbs = "start ensure stop restart migrate metadata";

template <class Awaitable>
Task<> await_and_drop(Awaitable awaitable) {
  if constexpr (std::is_copy_constructible_v<Awaitable>)
    (void)co_await awaitable;
  else
    (void)co_await std::move(awaitable);
}

}  // namespace

/// A worker waits only for workers with a higher number, so no cycle forms.
bool Interpreter::fits(const Cursor& cursor, const Step& step) const {
  const auto form = form_of(*cursor.run.script);
  if (step.is("call call_all") && recorder_.target_of(step) <= worker_) return false;
  if (step.is(kChildVerbs) && recorder_.target_of(step) < worker_) return false;
  if (step.is("ask remind") && !object_->is_durable) return false;
  if (step.has("moved") && object_->reason != StartReason::move) return false;
  if (step.is("stop") && step.has("erase") && Step{step.text("by")}.is("prefix tag")) return false;
  // There it acts as `throw` does.
  if (step.is("stop_self") && !step.has("erase") && object_->is_durable && recorder_.is_entity(worker_))
    return false;
  if (step.is("error")) return cursor.run.is_handler && form != "sure";
  if (step.is("drop")) return form == "reply";
  if (step.is("spoil") && (!object_->is_durable || cursor.run.cause == 0)) return false;
  return cursor.writes || step.is(kMessageVerbs) || step.is("throw look stop_self");
}

void Interpreter::perform(Cursor& cursor, const Step& step) {
  const bool has_target = step.is(kChildVerbs) || step.is("call call_all cast send ask monitor");
  auto& action = recorder_.begin(step, &segment_of(cursor), has_target ? recorder_.target_of(step) : worker_,
                                 object_->node);
  if (step.is(kMessageVerbs)) return send_message(cursor, action);
  if (step.is(kChildVerbs)) return manage_child(cursor, action);
  if (step.is("lock operate find")) return ask_hub(cursor, action);
  if (step.is("after every post spawn monitor")) set_callback(action);
  if (step.is("error drop")) cursor.ending = step.is("error") ? Ending::error : Ending::dropped;
  if (step.is("open spawn")) cursor.segment = nullptr;  // other code runs in between
  change_self(action);
}

template <class T>
void Interpreter::expect(Cursor& cursor, Action& action, Asked<T> asked) {
  if (action.step->has("dropped")) return;
  asked.then([this, &action](const auto& answer) {
    if constexpr (std::is_same_v<T, StartResult> || std::is_same_v<T, StopResult>)
      recorder_.end_children(action, answer);
    else if constexpr (std::is_same_v<T, Receipt>)
      recorder_.end(action, answer);
    else
      recorder_.end(action, answer ? Result<void>() : answer.error());
  });
  if (action.step->is("restart stop") && (action.worker == worker_ || action.step->has("by"))) return;
  cursor.open.push_back(
      {[asked] { return await_and_drop(asked); },
       [asked](const std::function<void()>& go_on) { asked.then([go_on](const auto&) { go_on(); }); }});
}

void Interpreter::send_message(Cursor& cursor, Action& action) {
  using namespace std::chrono;
  const auto& step = *action.step;
  const auto m = recorder_.envelope_of(action);
  const Order order{action.message};
  const TraceScope scope(step.has("traced") ? Trace{{1, static_cast<std::uint8_t>(action.number)}, {1}, 1}
                                            : Trace(present_trace()));
  if (!m.topic.empty())
    return m.name == "order" ? ctx().publish(m.topic, order) : ctx().publish_raw(m.topic, m.name, m.body, {});
  if (m.name == "order" && !step.has("misfit") && !step.has("all")) {
    if (step.is("call")) return expect(cursor, action, ctx().call<Receipt>(m.id, order, m.call_options()));
    if (step.is("cast")) return ctx().cast(m.id, order);
    if (step.is("broadcast")) return ctx().broadcast(kTag, order);
    if (step.is("publish")) return ctx().publish(kTopic, order, {.reliable = !step.has("lossy")});
    if (step.is("send")) return ctx().send(m.id, order, m.send_options());
    if (step.is("ask")) return ctx().send_for_answer(m.id, order, std::to_string(action.number));
  }
  if (step.is("call")) {
    // As call() does it, which cannot choose the name.
    const auto state = std::make_shared<detail::AskedState<Receipt>>(ctx());
    ctx().call_raw(m.id, m.name, m.body, m.call_options(), [state](const Result<Bytes>& answer) {
      state->finish(detail::decode_answer<Receipt>(answer));
    });
    expect(cursor, action, Asked<Receipt>(state));
  }
  if (step.is("call_all")) expect(cursor, action, ctx().call_all<Receipt>(m.id, order, m.call_options()));
  if (step.is("cast")) step.has("all") ? ctx().cast_all(m.id, order) : ctx().cast_raw(m.id, m.name, m.body);
  if (step.is("broadcast"))
    step.has("all") ? ctx().broadcast_all(kTag, order) : ctx().broadcast_raw(kTag, m.name, m.body);
  if (step.is("publish")) ctx().publish_raw(kTopic, m.name, m.body, {.reliable = !step.has("lossy")});
  if (step.is("send")) ctx().send_raw(m.id, m.name, m.body, m.send_options());
  if (step.is("ask")) ctx().send_for_answer_raw(m.id, m.name, m.body, std::to_string(action.number));
  if (!step.is("remind")) return;
  const auto name = step.has("shared") ? "shared" : std::to_string(action.number);
  if (step.text("far") == "date") return ctx().remind(name, sys_days{9999y / 12 / 31}, order);
  if (step.has("far")) return ctx().remind(name, hours::max(), order);
  ctx().remind_raw(name, ctx().now() + step.delay(), m.name, m.body);
}

void Interpreter::manage_child(Cursor& cursor, Action& action) {
  const auto& step = *action.step;
  const auto id = recorder_.id_of(action.worker);
  if (step.is("start ensure")) {
    const auto specs = recorder_.specs_of(action);
    const auto options = Recorder::options_of(action);
    expect(cursor, action,
           step.has("timeout") || step.has("rollback") ? ctx().start_children(specs, options)
           : step.is("start")                          ? ctx().start_child(specs.front())
           : step.has("ordinary")                      ? ctx().ensure_children(specs)
                                                       : ctx().ensure_child(specs.front()));
  } else if (const auto by = step.text("by"); step.is("stop") && step.has("erase")) {
    expect(cursor, action,
           by == "ids"      ? ctx().erase_children(std::vector{id})
           : by == "parent" ? ctx().erase_children_of(id)
                            : ctx().erase_child(id));
  } else if (step.is("stop")) {
    expect(cursor, action,
           by == "ids"      ? ctx().stop_children(std::vector{id})
           : by == "prefix" ? ctx().stop_by_prefix(id)
           : by == "parent" ? ctx().stop_children_of(id)
           : by == "tag"    ? ctx().stop_by_tag(kTag)
                            : ctx().stop_child(id));
  } else if (step.is("migrate")) {
    const auto nodes = ctx().nodes();
    const std::string target(nodes.empty() ? "none" : nodes[step.number("node") % nodes.size()].id.name());
    recorder_.write([&](History&, Moment) { action.detail = target; });
    expect(cursor, action, ctx().migrate(id, target));
  } else {
    const Metadata metadata{{"by", std::to_string(action.number)}};
    expect(cursor, action,
           step.is("restart") ? ctx().restart_child(id) : ctx().update_metadata(id, metadata));
  }
}

void Interpreter::ask_hub(Cursor& cursor, Action& action) {
  if (action.step->is("find")) return expect(cursor, action, ctx().find(recorder_.type_of(worker_)));
  if (action.step->is("operate")) {
    ctx().dispatch("event", {}, Scope::global);
    return expect(cursor, action, ctx().forget("nobody"));
  }
  const auto lock = ctx().lock("a step");
  lock.then([this, delay = action.step->delay()](const Result<std::uint64_t>& token) {
    if (token) ctx().after(delay, [this, token] { (void)ctx().unlock(*token); });
  });
  expect(cursor, action, lock);
}

void Interpreter::set_callback(Action& action) {
  const auto& step = *action.step;
  const auto run = [this, &action] {
    if (!action.step->is("monitor") || !recorder_.is_closed)
      (void)run_at_once(begin_run(*action.step, action.number, false));
  };
  const auto on_news = [this, &action, run](const ChildNews& news) {
    recorder_.write([&](History&, Moment) { action.detail = to_string(news.state); });
    run();
  };
  if (step.is("after"))
    timers_.emplace_back(
        step.has("far") ? ctx().after(std::chrono::seconds::max(), run) : ctx().after(step.delay(), run),
        &action);
  if (step.is("every")) {
    const auto own = std::make_shared<TimerId>();
    *own = ctx().every(step.delay(), [this, own, run, left = 2]() mutable {
      if (--left == 0) ctx().cancel(*own);
      run();
    });
    timers_.emplace_back(*own, &action);
  }
  if (step.is("post")) static_cast<void>(ctx().handle().post(run));
  if (step.is("spawn")) spawn(await_and_drop(run_as_coroutine(begin_run(step, action.number, false))));
  if (step.is("monitor"))
    monitors_.emplace_back(step.has("children") ? ctx().monitor_children(on_news)
                                                : ctx().monitor(recorder_.id_of(action.worker), on_news),
                           &action);
}

void Interpreter::change_self(Action& action) {
  const auto& step = *action.step;
  if (step.is("put") && action.origin->writes) put(action.number);
  if (step.is("spoil") && action.origin->writes && !(step.has("large") && inflate()))
    ctx().send(kRejectedReceiver, Order{action.number});
  if (step.is("open")) open_gate();
  if (step.is("busy")) busy_until_ = ctx().now() + step.delay();
  if (step.is("forget_reminder")) ctx().forget_reminder("shared");
  if (step.is("subscribe")) ctx().subscribe(kTopic);
  if (step.is("unsubscribe")) ctx().unsubscribe(kTopic);
  if (step.is("finish")) ctx().finish();
  if (step.is("stop_self")) step.has("erase") ? ctx().erase_self() : ctx().stop_self();
  if (step.is("look")) check_context();
  if (step.is("throw")) throw std::runtime_error("thrown by " + describe(action));
  auto& callbacks = step.is("cancel") ? timers_ : monitors_;
  if (!step.is("cancel unmonitor") || callbacks.empty()) return;
  step.is("cancel") ? ctx().cancel(callbacks.back().first) : ctx().unmonitor(callbacks.back().first);
  recorder_.end(*callbacks.back().second);
  callbacks.pop_back();
}

/// The registry may change between two queries, so each result is checked by itself.
void Interpreter::check_context() {
  const auto id = recorder_.id_of(worker_);
  const auto check = [this](bool holds, const char* function) {
    recorder_.expect(holds, "context", describe(*object_) + " gets a wrong result from " + function);
  };
  const auto all = [](const std::vector<ChildInfo>& children, auto fits) {
    return std::ranges::all_of(children, fits, &ChildInfo::spec) &&
           std::ranges::is_sorted(children, {}, [](const ChildInfo& child) { return child.spec.id; });
  };
  const auto is_own = [&](const ChildSpec& spec) { return spec.parent == id; };
  check(ctx().id() == id && ctx().key() == (child_ == 0 ? "1" : id), "id or key");
  check(ctx().hub_id() == "default" && ctx().status().hub_id == "default", "hub_id or status");
  check(object_->is_durable || ctx().metadata().empty(), "metadata");
  check(object_->is_durable ? ctx().recovered() || object_->loaded.empty() : !ctx().recovered(), "recovered");
  check(ctx().lookup(id).value_or(ChildInfo{{.id = id}}).spec.id == id && !ctx().hub().lookup("nobody"),
        "lookup");
  check(
      all(ctx().list(),
          [](const ChildSpec& spec) { return spec.type.starts_with('w') || spec.id.starts_with(spec.type); }),
      "list");
  check(all(ctx().by_tag(kTag), [](const ChildSpec& spec) { return spec.tag == kTag; }), "by_tag");
  check(ctx().by_metadata({{"by", "nobody"}}).empty(), "by_metadata");
  check(all(ctx().children(), is_own) && all(ctx().children_of(id), is_own), "children");
}

}  // namespace processhub::programs
