// The table "What erases durable data" of docs/concepts/guarantees.md. That nothing else loses data is the
// rule state_is_kept; here each erasure must be in a log, and the log must tell the truth.
#include "tools/hub-sim/programs/audit/evidence.hpp"

namespace processhub::programs {

namespace {

bool is_at_or_below(const Evidence& e, int worker, int ancestor) {
  return worker >= 0 && (worker == ancestor || is_at_or_below(e, e.recorder.parent_of(worker), ancestor));
}

bool has_cause(const Evidence& e, const Erasure& erasure) {
  const auto says = [&](std::string_view words) { return erasure.line.find(words) != std::string::npos; };
  const auto happened = [&](std::string_view verbs, auto fits) {
    return e.any(verbs, [&](const Action& one) { return one.issued < erasure.logged && fits(one); });
  };
  const auto is_own = [&](const Action& one) { return one.worker == erasure.worker; };
  const auto erases_family = [&](const Action& stop) {
    for (int one = erasure.worker; one >= 0; one = e.recorder.parent_of(one))
      if (stop.step->has("erase") && e.selects(stop, one)) return true;
    return false;
  };
  const auto ends_family = [&](const Action& end) {
    return end.step->has("erase") && is_at_or_below(e, erasure.worker, end.worker);
  };
  if (says("expire_after")) return e.may_expire(erasure.worker, {});
  if (says("has called erase_self")) return happened("stop_self", ends_family);
  if (says("was erased")) return happened("stop", erases_family);
  if (says("rolled back"))
    return happened("start",
                    [&](const Action& start) { return is_own(start) && start.step->has("rollback"); });
  if (says("first start"))
    return happened("start ensure",
                    [&](const Action& start) { return is_own(start) && !start.has_succeeded(); });
  const auto has_failed = [&](const Action& start) { return is_own(start) && !start.has_succeeded(); };
  if (says("another node") && happened("start ensure", has_failed)) return true;
  return (says("another node") || (says("its parent") && e.recorder.parent_of(erasure.worker) >= 0)) &&
         e.may_be_removed(erasure.worker, {}, true);
}

}  // namespace

void audit_erasures(const Evidence& e) {
  if (!e.history.erasures) return;
  for (const auto& erasure : *e.history.erasures)
    require(has_cause(e, erasure), "erased_for_a_cause", "worker ", std::to_string(erasure.worker),
            " has no such cause: ", erasure.line);
  for (const auto& segment : e.history.segments) {
    const int worker = segment.run->object->worker;
    const auto covers = [&](const Erasure& one) { return one.worker == worker; };
    // A node logs it "unless it is killed at that moment".
    if (e.any("crash vanish full_stop", [&](const Action& death) { return death.issued > segment.at; }))
      continue;
    require(e.saved(segment) != Saved::yes ||
                std::ranges::count(e.remainders[worker].segments, segment.number) != 0 ||
                std::ranges::any_of(*e.history.erasures, covers),
            "erased_for_a_cause", *segment.run, " was saved, and no log says why it is gone");
  }
}

}  // namespace processhub::programs
