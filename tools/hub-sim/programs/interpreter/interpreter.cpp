#include "tools/hub-sim/programs/interpreter/interpreter.hpp"

namespace processhub::programs {

namespace {

/// Only the worker's own code resumes it.
struct ForeignGate {
  std::vector<std::coroutine_handle<>>* waiting;
  static bool await_ready() { return false; }
  void await_suspend(std::coroutine_handle<> handle) const { waiting->push_back(handle); }
  void await_resume() const {}
};
struct MarkedGate : ForeignGate {
  using ph_resumes_in_turn = void;
};

}  // namespace

// -- hooks

Interpreter::~Interpreter() {
  if (object_ != nullptr) recorder_.write([this](History&, Moment now) { object_->ended = now; });
}

void Interpreter::on_start(StartReason reason) {
  const auto& worker = *recorder_.workers[worker_];
  const bool is_durable = child_ != 0 ? recorder_.starts_durable(recorder_.action(child_))
                                      : worker.has("durable") && !recorder_.lacks_store(ctx().node().name());
  Object object{0,
                worker_,
                child_,
                is_durable,
                std::string(ctx().node().name()),
                ctx().role(),
                ctx().generation(),
                reason,
                segments(),
                marks() != nullptr};
  if (recorder_.is_in_dead_host()) throw std::runtime_error("the host is dead");
  recorder_.write([&](History& history, Moment now) {
    object.began = now;
    object_ = &add_numbered(history.objects, std::move(object));
  });
  if (auto* count = derived_count()) *count = segments().size();
  if (object_->is_new) check_new_fields();
  if (worker.has("subscribes")) ctx().subscribe(kTopic);
  if (worker.has("timer")) ctx().every(std::chrono::hours(1), [] {});
  run_hook("on_start");
}

void Interpreter::on_stop(StopReason reason) {
  recorder_.write([&](History& history, Moment now) {
    if (object_->stop_reason)
      history.findings.push_back({"last_turn", describe(*object_) + " is stopped twice"});
    object_->stop_reason = reason;
    object_->stopped = now;
  });
  run_hook("on_stop");
}

void Interpreter::on_role(Role /*role*/) { run_hook("on_role"); }

/// Changing messages and state: an older class keeps the fields that it does not know.
void Interpreter::check_new_fields() {
  const auto entries = marks_of_entries();
  const bool is_kept = recorder_.read([&](const History& history) {
    auto expected = segments();
    std::erase_if(expected, [&](Number one) { return !history.segment(one).run->object->is_new; });
    return *marks() == expected && std::ranges::all_of(entries, [&](const auto& entry) {
      return entry.second == (history.action(entry.first).origin->run->object->is_new ? entry.first : 0);
    });
  });
  recorder_.expect(is_kept, "new_fields_stay", describe(*object_) + " finds a wrong value in a new field");
}

void Interpreter::run_hook(std::string_view name) {
  const auto& script = recorder_.workers[worker_]->part(name);
  if (!script.body.empty() && !recorder_.is_closed) (void)run_at_once(begin_run(script, 0, false));
}

// -- handlers

Result<Receipt> Interpreter::direct(Order order) { return run_at_once(begin_handler(order)); }

Task<Result<Receipt>> Interpreter::task(Order order) { return run_as_coroutine(begin_handler(order)); }

// NOLINTNEXTLINE(performance-unnecessary-value-param): the usual signature
void Interpreter::reply(Order order, Reply<Receipt> to) { run_with_callbacks(begin_handler(order), to); }

Result<Bytes> Interpreter::raw(std::string_view /*name*/, std::string_view body) {
  const auto order = decode<Order>(body);
  const auto receipt = order ? direct(*order) : order.error();
  return receipt ? Result<Bytes>(encode(*receipt)) : receipt.error();
}

/// An answer has no script. It counts as a callback of its action.
void Interpreter::on_answer(const SendAnswer& answer) {
  static const Step kAnswer{"answer"};
  const auto asked = static_cast<Number>(std::stoul(answer.label));
  const auto cursor = begin_run(kAnswer, asked, false);
  auto& action = recorder_.begin(kAnswer, &segment_of(*cursor), worker_, object_->node);
  recorder_.write([&](History&, Moment) { action.message = asked; });
  recorder_.end(action, answer.result<Receipt>());
  (void)end_run(*cursor);
}

void Interpreter::on_missed(const Missed& loss) {
  static const Step kMissed{"missed"};
  if (recorder_.is_audited) return;
  // Each activation gets a report, so a segment for it would change the state whenever that is inspected.
  if (recorder_.is_entity(worker_))
    return recorder_.write(
        [&](History&, Moment now) { object_->notified = std::min(object_->notified, now); });
  const auto cursor = begin_run(kMissed, 0, false);
  const auto& segment = segment_of(*cursor);
  recorder_.write([&](History& history, Moment) { history.reports.push_back({loss, &segment}); });
  (void)end_run(*cursor);
}

// -- runs

Interpreter::CursorPtr Interpreter::begin_run(const Step& script, Number cause, bool is_handler) {
  return recorder_.write([&](History& history, Moment now) {
    return std::make_shared<Cursor>(
        Cursor{add_numbered(history.runs, {0, &script, object_, cause, is_handler, Ending::none, now})});
  });
}

Interpreter::CursorPtr Interpreter::begin_handler(Order order) {
  const auto& step = *recorder_.action(order.action).step;
  auto cursor = begin_run(step, order.action, true);
  cursor->writes = form_of(step) != "read" || mark_of(step) == "transactional";
  segment_of(*cursor);
  return cursor;
}

const Segment& Interpreter::segment_of(Cursor& cursor) {
  if (cursor.segment != nullptr) return *cursor.segment;
  Segment segment{0,
                  &cursor.run,
                  {},
                  cursor.writes,
                  segments().empty() ? 0 : segments().back(),
                  ctx().role(),
                  ctx().caller().user,
                  ctx().call_id()};
  if (recorder_.is_in_dead_host()) throw std::runtime_error("the host is dead");
  if (object_->is_durable && segment.role == Role::passive) segment.writes = false;
  if (cursor.run.is_handler && !cursor.run.script->is("publish"))
    recorder_.expect(ctx().topic() == nullptr, "own_identity", describe(cursor.run) + " has a topic");
  recorder_.write([&](History& history, Moment now) {
    segment.at = now;
    cursor.segment = &add_numbered(history.segments, std::move(segment));
    cursor.run.segments.push_back(cursor.segment->number);
  });
  if (!cursor.segment->writes) return *cursor.segment;
  segments().push_back(cursor.segment->number);
  if (auto* own = marks()) own->push_back(cursor.segment->number);
  if (auto* count = derived_count())
    recorder_.expect(++*count == segments().size(), "all_or_nothing",
                     describe(cursor.run) + " finds an omitted member that was not undone");
  return *cursor.segment;
}

/// Performs steps until one has to wait, which it returns. Null: the script has ended.
const Step* Interpreter::advance(Cursor& cursor) try {
  const auto& steps = cursor.run.script->body;
  while (cursor.next < steps.size() && cursor.ending == Ending::returned) {
    const auto& step = steps[cursor.next++];
    if (step.is("sleep await saved blocking completion gate")) return &step;
    if (fits(cursor, step) && recorder_.admit(step)) perform(cursor, step);
  }
  return nullptr;
} catch (...) {
  if (cursor.segment == nullptr && recorder_.is_in_dead_host())
    throw;  // segment_of has thrown, not the script
  cursor.ending = Ending::threw;
  (void)end_run(cursor);
  throw;
}

Result<Receipt> Interpreter::end_run(Cursor& cursor) {
  if (cursor.run.is_handler) segment_of(cursor);
  recorder_.write([&](History&, Moment now) {
    cursor.run.ending = cursor.ending;
    cursor.run.ended = now;
  });
  if (cursor.ending == Ending::error) return Error::of("declined", std::to_string(cursor.run.number));
  return Receipt{cursor.run.number};
}

Result<Receipt> Interpreter::run_at_once(const CursorPtr& cursor) {
  while (advance(*cursor) != nullptr) continue;
  return end_run(*cursor);
}

Task<Result<Receipt>> Interpreter::run_as_coroutine(CursorPtr cursor) {
  while (const auto* step = advance(*cursor)) {
    co_await wait(*cursor, *step);
    cursor->segment = nullptr;
  }
  co_return end_run(*cursor);
}

/// Every wait but `await` is a timer.
void Interpreter::run_with_callbacks(const CursorPtr& cursor, const Reply<Receipt>& to) {
  const auto* step = advance(*cursor);
  if (step == nullptr) {
    const auto receipt = end_run(*cursor);
    if (cursor->ending != Ending::dropped) receipt ? to(*receipt) : to.fail(receipt.error());
    return;
  }
  const auto go_on = [this, cursor, to] {
    cursor->segment = nullptr;
    run_with_callbacks(cursor, to);
  };
  if (const auto open = std::exchange(cursor->open, {}); step->is("await") && !open.empty())
    return open.back().then(go_on);
  ctx().after(step->delay(), go_on);
}

// -- waits

Task<> Interpreter::wait(Cursor& cursor, const Step& step) {
  if (step.is("sleep")) co_return co_await ctx().sleep(step.delay());
  if (step.is("await")) {
    std::vector<Task<>> all;
    for (const auto& request : std::exchange(cursor.open, {})) all.push_back(request.await());
    if (all.size() == 1) co_return co_await std::move(all.front());
    co_await when_all(std::move(all));
    co_return;
  }
  // A wait need not follow a change.
  const auto& runs = cursor.run.segments;
  const auto* last =
      runs.empty() ? &segment_of(cursor)
                   : recorder_.read([&](const History& history) { return &history.segment(runs.back()); });
  auto& action = recorder_.begin(step, last, worker_, object_->node);
  if (step.is("gate")) {
    const auto timer = ctx().after(step.delay(), [this] { open_gate(); });
    // Otherwise the first one in a process would keep a stopped object for ever.
    detail::resumptions_of<ForeignGate> = detail::ResumedIn::own_turns;
    const MarkedGate gate{{&at_gate_}};
    if (step.has("foreign")) co_await static_cast<const ForeignGate&>(gate);
    if (!step.has("foreign")) co_await gate;
    ctx().cancel(timer);
  } else if (step.is("blocking")) {
    const auto work = [this, &action] { recorder_.end(action); };
    (void)co_await ctx().blocking(work);
  } else if (step.is("completion")) {
    const auto start = [&](const WorkerCompletion<void>& done) {
      ctx().after(step.delay() * (step.has("unanswered") ? 3 : 1), [done] { done(); });
    };
    (void)co_await ctx().completion(start, 2 * step.delay());
  } else {
    try {
      co_await ctx().saved();
      if (!recorder_.is_in_dead_host()) recorder_.end(action);
    } catch (const std::logic_error& refusal) {
      recorder_.end(action, Result<void>(ErrorCode::refused, refusal.what()));
    }
  }
}

void Interpreter::open_gate() {
  for (const auto handle : std::exchange(at_gate_, {})) handle.resume();
}

}  // namespace processhub::programs
