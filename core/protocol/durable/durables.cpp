#include "core/protocol/durable/durables.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/protocol/children/stored_spec.hpp"

namespace processhub::protocol {

void Durables::tick() {
  if (!feed_.has_store()) return;
  feed_.poll_if_due();
  edits_.store_edits_of_others();
  erasures_.erase_without_worker();
  feed_.check_reach();
}

Time Durables::next_deadline() const {
  if (!feed_.has_store()) return kNever;
  return edits_.has_work() || erasures_.has_work() ? ctx_.now : feed_.next_deadline();
}

void Durables::on(const store::Look& /*poll*/, const store::Look::Answer& answer) {
  const auto asked_at = feed_.on_answer(answer);
  if (!asked_at) return;
  apply(answer);
  erasures_.on_polled(*asked_at, !answer.more);
  feed_.on_applied(answer, *asked_at);
}

void Durables::apply(const store::Look::Answer& answer) {
  std::vector<SpecPtr> fresh;
  for (const auto& row : answer.rows) {
    auto* child = registry_.find(row.uid);
    const bool lives = child != nullptr && child->spec;
    feed_.concerns().forget_unreadable(row.uid);
    if (row.erased) {
      if (lives) {
        events_.on_erased_elsewhere(row.id);
        registry_.remove_spec(row.uid);
      }
      // A child that no node has claimed, such as the loser of two starts, has stored nothing.
      if (erasures_.on_tombstone(row.uid) && row.generation.node)
        ctx_.note(LogPart::children, LogLevel::info, erasure_text(Removal::removed_elsewhere), row.id);
      const auto record = ctx_.config.static_children.empty() ? nullptr : read_spec(row);
      if (record &&
          events_.on_stopped_before(record->spec.whole(), read_stopped_section(*row.spec), row.uid.origin) &&
          feed_.format() >= 2)
        ctx_.emit(effect::AskStore{store::KeepTombstone{row.uid}});
    } else if (lives) {
      see_claim(*child, row.generation);
    } else if (registry_.seen().contains(row.uid)) {
      erasures_.erase_for_remover({row.uid, row.id, row.spec});
    } else if (auto record = read_spec(row)) {
      fresh.push_back(std::move(record));
    } else {
      feed_.concerns().note_unreadable(row.uid, row.id);
    }
  }
  if (!fresh.empty()) registry_sync_.learn(fresh);
  // The node that has stored a change of metadata may have ended before any other node knew of it.
  for (const auto& row : answer.rows)
    if (!row.erased && !edits_.is_editing(row.uid)) registry_.merge_value(row.uid, read_edited_value(row));
}

void Durables::renew(const Child& child, const SpecRecord& successor) {
  ctx_.emit(effect::AskStore{store::Renew{child.uid, successor.uid, stored_spec(successor)}});
}

/// Both are published together, so that few nodes see the id without a child.
void Durables::on(const store::Renew& renew, const store::Status& answer) {
  registry_sync_.remove_spec(renew.uid, Removal::settled_by_store);
  if (answer.outcome == store::Outcome::done && !registry_.seen().contains(renew.heir))
    registry_sync_.add_spec(read_spec(*renew.spec));
}

/// A claim below all others: it takes the child from nobody.
void Durables::judge_rivals(const Child& a, const Child& b) {
  if (!feed_.has_store()) return;
  for (const auto* child : {&a, &b})
    if (judged_.insert(child->uid).second)
      ctx_.emit(effect::AskStore{
          store::Claim{child->uid, child->spec->spec.id, stored_spec(*child->spec), Generation()}});
}

void Durables::on(const store::Claim& claim, const store::Claim::Answer& answer) {
  const auto* child = registry_.find(claim.uid);
  if (child != nullptr && child->spec && answer.outcome == store::Outcome::taken)
    registry_sync_.remove_spec(claim.uid, Removal::settled_by_store);
}

void Durables::note_displaced(const Uid& uid, const Generation& latest) {
  displaced_by_[uid] = latest;
  if (latest.node) ++ctx_.meters.displaced;
  const auto* child = registry_.find(uid);
  if (child == nullptr || !child->spec) return;
  const auto& id = child->spec->spec.id;
  const auto why = latest.node ? latest.node.str() + " has claimed it" : std::string("its record was reset");
  ctx_.note(LogPart::children, LogLevel::warn, "stopped, " + why, id);
  if (latest.node) ctx_.hook(hook::ChildConflict{id, uid, uid});
}

/// An instance here that only reads would never be refused by the store.
void Durables::see_claim(Child& child, const Generation& latest) {
  registry_.note_epoch(child, latest.epoch);
  if (const auto before = displaced_by_.find(child.uid); before != displaced_by_.end())
    before->second = latest;
  const auto* local = supervisor_.find(child.uid);
  if (local == nullptr || local->follows() || !(local->generation(ctx_.self()) < latest)) return;
  note_displaced(child.uid, latest);
  supervisor_.stop(child.uid, StopReason::conflict);
}

void Durables::on_displaced(const LocalChild& child, const event::WorkerDown& down) {
  const auto uid = child.uid;
  const auto& id = child.spec->spec.id;
  switch (down.outcome) {
    case store::Outcome::erased:
      return registry_.remove_spec(uid);
    case store::Outcome::taken:
      ctx_.note(LogPart::children, LogLevel::warn,
                "is not started: another durable child with this id exists", id);
      feed_.poll_soon();  // that child may not be known here
      return registry_sync_.remove_spec(uid, Removal::settled_by_store);
    case store::Outcome::outdated:
      if (auto* known = registry_.find(uid)) registry_.note_epoch(*known, down.latest.epoch);
      return note_displaced(uid, down.latest);
    case store::Outcome::conflict:
      return down.undone ? void() : feed_.concerns().note_conflict(id);
    case store::Outcome::done:
    case store::Outcome::unknown:
    case store::Outcome::full:
    case store::Outcome::locked:
    case store::Outcome::overloaded:
    case store::Outcome::rejected:
      return;
  }
}

bool Durables::is_elsewhere(const Child& child) const {
  const auto found = displaced_by_.empty() ? displaced_by_.end() : displaced_by_.find(child.uid);
  if (found == displaced_by_.end()) return false;
  const auto [epoch, restarts, node] = found->second;
  if (epoch < child.highest_epoch()) return false;  // it has gone on since, where it can be seen
  return node && node != ctx_.self() && !membership_.is_up(node) &&
         std::binary_search(feed_.alive().begin(), feed_.alive().end(), node);
}

}  // namespace processhub::protocol
