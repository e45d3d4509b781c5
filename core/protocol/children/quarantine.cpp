#include "core/protocol/children/quarantine.hpp"

#include <algorithm>
#include <utility>

#include "core/base/mutation.hpp"
#include "core/base/text/strings.hpp"
#include "core/protocol/wire/note_text.hpp"

namespace processhub::protocol {

namespace {

std::string failure_of(const CrashMark& mark) { return std::string(kQuarantined) + mark.text(); }

/// The code that has crashed one node must not run on a thread of the others.
effect::Teardown teardown_for_host(const CrashMark& mark) {
  if (mark.place.starts_with(kInDestructor)) return effect::Teardown::none;
  const bool in_last_turn = mark.place.starts_with("state()") || mark.place.starts_with("on_stop");
  return in_last_turn ? effect::Teardown::destructor_only : effect::Teardown::with_state;
}

effect::Teardown teardown_in_quarantine(const CrashMark& mark) {
  return mark.place == kInDestructor ? effect::Teardown::none : effect::Teardown::destructor_only;
}

}  // namespace

void Quarantine::start() {
  if (ctx_.identity.notes && !mutated(Mutation::forgets_crash_marks)) on_read(*ctx_.identity.notes);
  started_ = true;
}

void Quarantine::merge(CrashMark mark, NodeId from) {
  if (!mark.node) return;
  mark.stopped = mark.stopped && mark.released;
  if (mark.released) mark.stack.clear();
  const auto [at, fresh] = marks_.try_emplace(mark.node, mark);
  auto& known = at->second;
  if (!known.uid) known.uid = mark.uid;  // a node of 0.2.0 forwards a mark without it
  const bool was_released = !fresh && known.released;
  if (!fresh && std::pair(mark.released, mark.stopped) <= std::pair(known.released, known.stopped)) {
    if (known.released || !known.stack.empty() || mark.stack.empty()) return;
    // The crashed node's publication and forwarded marks have no stack. The reporter brings it later.
    auto without_stack = note_text(known);
    known.stack = std::move(mark.stack);
    if (started_) persist({known.note().name, note_text(known), std::move(without_stack)});
    return log_stack(known);
  }
  known.released = mark.released;
  known.stopped = mark.stopped;
  known.stack = mark.stack;
  by_child_[known.child].insert(known.node);
  changed_.insert(known.child);
  if (!known.released) log(known);
  if (known.holds_child() && known.uid) stop_if_removed(known);
  if (!known.isolated_type.empty()) apply_isolation(known);
  if (known.released && !was_released && ++released_ > kMostReleased && drop_oldest_released(mark.node) &&
      fresh)
    return;
  if (!started_) return;
  persist(mark.note());
  // Every node passes a change on once, so it spreads even if its origin dies. The stack would be too large
  // for that.
  mark.stack.clear();
  const SpecDelta delta{.crashes = {std::move(mark)}};
  for (const auto peer : membership_.up_peers())
    if (peer != from) links_.send(peer, Lane::control, delta);
}

void Quarantine::apply_isolation(const CrashMark& mark) {
  if (!mark.released) {
    isolating_.insert(mark.node);
    return supervisor_.isolate(mark.isolated_type, teardown_for_host(mark));
  }
  isolating_.erase(mark.node);
  const auto is_of_type = [&](NodeId node) { return marks_.at(node).isolated_type == mark.isolated_type; };
  if (std::ranges::none_of(isolating_, is_of_type)) supervisor_.unisolate(mark.isolated_type);
}

Result<void> Quarantine::unisolate(const std::string& type) {
  bool was_isolated = false;
  for (const auto node : std::set(isolating_)) {
    auto mark = marks_.at(node);
    if (mark.isolated_type != type) continue;
    was_isolated = mark.released = true;
    merge(std::move(mark));
  }
  if (!was_isolated) return {ErrorCode::invalid, "the type '" + shortened(type) + "' is not isolated"};
  ctx_.log(LogPart::children, LogLevel::info, "children of type '" + type + "' start on threads again");
  return {};
}

/// True: the mark of `newest` was the oldest.
bool Quarantine::drop_oldest_released(NodeId newest) {
  const auto oldest = std::ranges::min_element(
      marks_, {}, [](const auto& entry) { return std::pair(!entry.second.released, entry.second.time_us); });
  const auto mark = std::move(marks_.extract(oldest).mapped());
  --released_;
  const auto of_child = by_child_.find(mark.child);
  of_child->second.erase(mark.node);
  if (of_child->second.empty()) by_child_.erase(of_child);
  persist({mark.note().name, {}, {}});
  return mark.node == newest;
}

void Quarantine::log(const CrashMark& mark) {
  const bool old = predates_this_node(mark);
  if (!old) ++ctx_.meters.native_crashes;
  auto text = old ? "is still quarantined: before this node started, it " + mark.text()
                  : mark.text() + "; it is quarantined until it is restarted or removed";
  if (!mark.isolated_type.empty())
    text =
        mark.text() + "; children of type '" + mark.isolated_type + "' run in hosts until hubctl unisolate";
  ctx_.emit(effect::Log{LogPart::children,
                        old ? LogLevel::warn : LogLevel::error,
                        "child '" + mark.child + "' " + text,
                        {mark.child}});
  log_stack(mark);
}

void Quarantine::log_stack(const CrashMark& mark) {
  const auto level = predates_this_node(mark) ? LogLevel::warn : LogLevel::error;
  for (const auto& frame : mark.stack) ctx_.log(LogPart::workers, level, "  " + frame);
}

/// An incarnation is the wall-clock time of a node's start.
bool Quarantine::predates_this_node(const CrashMark& mark) const {
  return !started_ || mark.time_us < ctx_.self().incarnation();
}

void Quarantine::persist(store::PutNote note) {
  if (ctx_.identity.notes) ctx_.emit(effect::AskStore{std::move(note)});
}

template <class Select>
bool Quarantine::release_if(const std::string& id, Select select, bool stopped) {
  const auto found = by_child_.find(id);
  if (found == by_child_.end()) return false;
  std::vector<CrashMark> chosen;
  for (const auto node : found->second)
    if (const auto& mark = marks_.at(node); mark.holds_child() && select(mark)) chosen.push_back(mark);
  for (auto& mark : chosen) {
    mark.released = true;
    mark.stopped = stopped;
    mark.stack.clear();
    // A node that saw the child's next change without the release would fail the child again.
    registry_sync_.set_crash(mark);
    merge(mark);
  }
  if (!chosen.empty()) ctx_.note(LogPart::children, LogLevel::info, "released from quarantine", id);
  return !chosen.empty();
}

bool Quarantine::release(const std::string& id) {
  return release_if(id, [](const CrashMark&) { return true; });
}

bool Quarantine::stop(const std::string& id) {
  const auto all = [](const CrashMark&) { return true; };
  if (!release_if(id, all, true)) return false;
  events_.on_mark_stopped(id);
  return true;
}

std::string Quarantine::why_held(const std::string& id, const ChildSpec& kind) const {
  if (const auto found = by_child_.find(id); found != by_child_.end())
    for (const auto node : found->second)
      if (const auto& mark = marks_.at(node); mark.holds_child() && mark.spec == spec_fingerprint(kind))
        return failure_of(mark);
  return {};
}

/// Only the starting node decides this: another node may still list an older child of the id.
void Quarantine::on_spec_added(const Child& child) {
  if (by_child_.empty() || child.uid.origin != ctx_.self()) return;
  const auto& spec = child.spec->spec;
  release_if(spec.id, [&](const CrashMark& mark) { return mark.spec != spec_fingerprint(*spec.kind); });
  // A node that saw this start before an earlier stop would quarantine the new child, and then remove it.
  if (const auto found = by_child_.find(spec.id); found != by_child_.end())
    for (const auto node : found->second)
      if (const auto& mark = marks_.at(node); mark.stopped) registry_sync_.set_crash(mark);
}

void Quarantine::on_session_up(NodeId peer) {
  if (marks_.empty()) return;
  SpecDelta delta;
  for (const auto& [node, mark] : marks_) delta.crashes.push_back(mark);
  links_.send(peer, Lane::control, delta);
}

void Quarantine::read_stored() {
  if (ctx_.identity.notes && !std::exchange(reading_, true))
    ctx_.emit(effect::AskStore{store::ReadNotes{std::string(kCrashNotes)}});
}

void Quarantine::on_read(const store::Notes& notes) {
  reading_ = false;
  for (const auto& [name, text] : notes) {
    if (!name.starts_with(kCrashNotes)) continue;
    if (auto mark = read_note<CrashMark>(text))
      merge(std::move(*mark));
    else if (!started_)
      ctx_.log(LogPart::children, LogLevel::error,
               "the stored crash mark '" + name + "' is damaged and is ignored");
  }
}

void Quarantine::apply_to_changed() {
  while (!changed_.empty()) {
    const auto id = std::move(changed_.extract(changed_.begin()).value());
    if (!by_child_.contains(id)) continue;
    for (const auto slot : registry_.all_of(id))
      if (auto* child = registry_.at(slot); child != nullptr && child->spec) apply(*child);
  }
}

void Quarantine::apply(Child& child) {
  const auto fingerprint = spec_fingerprint(*child.spec->spec.kind);
  const CrashMark* active = nullptr;
  bool failed_by_released = false;
  for (const auto node : by_child_.at(child.spec->spec.id)) {
    const auto& mark = marks_.at(node);
    if (mark.holds_child() && mark.spec == fingerprint) active = &mark;
    const bool failed_by_mark = child.value->failed && child.value->why == failure_of(mark);
    if (mark.released && failed_by_mark) failed_by_released = true;
    // A durable child with another uid may have been started after the stop, and be known through the store.
    if (mark.stopped && (mark.uid == child.uid || (failed_by_mark && !child.durable())))
      return events_.on_stopped_in_quarantine(child);
  }
  if (active == nullptr) {
    if (failed_by_released) registry_sync_.set_value(child.uid, child.value->without_failure(ctx_.self()));
    return;
  }
  if (mutated(Mutation::ignores_crash_marks)) return;
  const auto uid = child.uid;
  if (!child.value->quarantined() || failed_by_released) {
    auto value = child.value->next(ctx_.self());
    value.failed = true;
    value.why = failure_of(*active);
    value.failed_at = {};
    registry_sync_.set_value(uid, value);
    events_.on_quarantined(child);
  }
  // A replica, or the other end of a move.
  supervisor_.stop(uid, StopReason::crash, teardown_in_quarantine(*active));
}

/// The worker of a removed child can outlast its spec, as on a node that was paused.
void Quarantine::stop_if_removed(const CrashMark& mark) {
  const auto* child = registry_.find(mark.uid);
  if (child == nullptr || !child->spec)
    supervisor_.stop(mark.uid, StopReason::crash, teardown_in_quarantine(mark));
}

std::vector<CrashMark> Quarantine::active() const {
  std::vector<CrashMark> out;
  for (const auto& [node, mark] : marks_)
    if (!mark.released) out.push_back(mark);
  return out;
}

}  // namespace processhub::protocol
