#include "core/protocol/durable/erasures.hpp"

#include <utility>

#include "core/base/check.hpp"
#include "core/base/mutation.hpp"
#include "core/protocol/children/stored_spec.hpp"

namespace processhub::protocol {

/// A child's spec differs from its section after a start by hand or a change of metadata, so the tombstone
/// names the section that stays stopped.
void Erasures::erase(store::Erase request) {
  const auto uid = request.uid;
  auto& spec = request.spec;
  const auto section = events_.stopped_section(request.id);
  if (const auto record = section != 0 && spec ? read_spec(*spec) : nullptr) {
    spec = stored_spec(*record, section);
    edits_.write(uid, spec, ctx_.now);  // an erasure keeps the spec of an existing row
  }
  table_.change(uid, request.id, [](Erasure& erasure) { ++erasure.unanswered; });
  ctx_.emit(effect::AskStore{std::move(request)});
}

void Erasures::on_removing(const Child& child, Removal cause) {
  if (!child.durable() || child.is_entity()) return;
  PH_CHECK(may_concern_durable(cause));
  if (cause != Removal::settled_by_store)
    ctx_.note(LogPart::children, LogLevel::info, erasure_text(cause), child.spec->spec.id);
  if (!feed_.has_store()) return;
  set(child.uid, child.spec->spec.id, &Erasure::is_own, true);
  erase({child.uid, child.spec->spec.id, current_spec(child)});
}

void Erasures::erase_for_remover(store::Erase request) {
  if (!is_erasing(request.uid))
    table_.change(request.uid, request.id, [](Erasure& erasure) { erasure.proxied = kNever; });
  feed_.vacate(request.id);
  erase(std::move(request));
}

bool Erasures::erases_first(const LocalChild& child) {
  if (!feed_.has_store() || !child.saves() || child.is_entity()) return false;
  const auto& id = child.spec->spec.id;
  if (const auto known = table_.of(child.uid); !known.has_worker) {
    table_.change(child.uid, id, [](Erasure& erasure) { erasure.has_worker = erasure.is_own = true; });
    if (!known.is_own) erase({child.uid, id, stored_spec(*child.spec)});
  }
  return is_erasing(child.uid) && !feed_.is_silent() && !mutated(Mutation::answers_stops_early);
}

void Erasures::withdraw(const Child& child) {
  if (!feed_.has_store() || !child.durable() || is_withdrawing(child.uid)) return;
  set(child.uid, child.spec->spec.id, &Erasure::is_withdrawal, true);
  erase({.uid = child.uid, .id = child.spec->spec.id, .spec = current_spec(child), .only_if_unsaved = true});
}

void Erasures::on_withdrawn(const Uid& uid, store::Outcome outcome) {
  const auto* child = registry_.find(uid);
  if (outcome == store::Outcome::done) {
    registry_sync_.remove_spec(uid, Removal::first_start_failed);
  } else if (child != nullptr && child->spec && child->value->version == 0) {
    // The node that failed waits for a decision, and tries again when it sees a new version.
    registry_sync_.set_value(uid, child->value->next(ctx_.self()));
  }
  set(uid, {}, &Erasure::is_withdrawal, false);  // last, or a change above could complete the start
  events_.on_erase_answered(uid);
}

void Erasures::on_going(const Child& child) {
  if (!feed_.has_store() || !child.durable() || child.is_entity()) return;
  edits_.on_going(child);
  feed_.vacate(child.spec->spec.id);
  if (is_erasing(child.uid)) return;
  table_.await(child.spec, ctx_.now);
  const auto* local = supervisor_.find(child.uid);
  if (find_owned(registry_, child.uid, ctx_.self()) != nullptr && (local == nullptr || !local->saves()))
    without_worker_.push_back(child.spec);
}

/// As erases_first does for a child that runs, because the remover may have no store. This waits for the end
/// of the turn, which may bring the tombstone, or the stop of the child's static section.
void Erasures::erase_without_worker() {
  for (const auto& record : std::exchange(without_worker_, {}))
    if (table_.of(record->uid).awaited) erase({record->uid, record->spec.id, stored_spec(*record)});
}

void Erasures::on(const store::Erase& erase, const store::Status& answer) {
  const bool ends_own = !erase.only_if_unsaved && is_erasing(erase.uid);
  table_.change(erase.uid, erase.id, [&](Erasure& erasure) {
    PH_CHECK(erasure.unanswered > 0);
    --erasure.unanswered;
    if (erase.only_if_unsaved) return;
    erasure.is_own = false;
    if (erasure.proxied) erasure.proxied = ctx_.now;
  });
  if (erase.only_if_unsaved) on_withdrawn(erase.uid, answer.outcome);
  if (ends_own) events_.on_erase_answered(erase.uid);
}

void Erasures::on_polled(Time asked_at, bool is_complete) {
  for (const auto& record : table_.take_overdue(ctx_.now))
    erase_for_remover({record->uid, record->spec.id, stored_spec(*record)});
  if (is_complete)
    table_.purge(asked_at, [this](const Uid& uid) { return supervisor_.find(uid) != nullptr; });
}

}  // namespace processhub::protocol
