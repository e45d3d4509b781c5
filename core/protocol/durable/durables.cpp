#include "core/protocol/durable/durables.hpp"

#include <utility>

#include "core/api/store_id.hpp"
#include "core/base/check.hpp"
#include "core/base/mutation.hpp"
#include "core/protocol/children/stored_spec.hpp"

namespace processhub::protocol {

namespace {

std::vector<store::Finding> findings_of(const store::Look::Answer& look) {
  auto findings = look.findings;
  if (look.risk != nullptr)
    findings.push_back(
        {"store_unsafe",
         std::string("the store can lose changes that durable children have acknowledged: ") + look.risk,
         "turn fsync and synchronous_commit on, and name standbys in synchronous_standby_names"});
  return findings;
}

/// With the metadata that the child has now.
std::shared_ptr<const Bytes> current_spec(const Child& child) {
  if (!child.value->noted.metadata) return stored_spec(*child.spec);
  SpecRecord record = *child.spec;
  auto spec = record.spec.whole();
  spec.metadata = *child.value->noted.metadata;
  record.spec = SharedSpec(std::move(spec));
  return stored_spec(record);
}

}  // namespace

/// A member that cannot be reached may have taken over the children of a node that cannot poll the store.
/// Reads wait behind a save, so each child saves: it answers again when the store has confirmed that it may.
void Durables::fence_reads() {
  if (!is_silent()) return fenced_upto_.reset();
  if (!fenced_upto_ && !membership_.misses_a_member()) return;
  if (const auto from = fenced_upto_.value_or(0); from != kNoNumber)
    fenced_upto_ = supervisor_.save_again(from);
}

std::string Durables::silence() const {
  return is_silent() ? "the store has not answered for " + seconds_text(ctx_.now - asked_at_) : std::string();
}

bool Durables::look_for(const std::string& id) {
  if (!knows_all()) return true;
  if (!vacancies_.seek(id)) return false;
  if (asked_at_ == kNever) next_.look = ctx_.now;
  return true;
}

bool Durables::has_polled_since(Time time) {
  if (!on() || polled_at_ >= time || mutated(Mutation::answers_stops_early)) return true;
  if (asked_at_ == kNever) next_.look = ctx_.now;
  return is_silent() && read_ && !membership_.misses_a_member() && registry_sync_.tables_current();
}

void Durables::tick() {
  if (!on()) return;
  if (ctx_.now >= next_.look) look();
  store_missed_edits();
  erase_without_worker();
  judge_reach();
  fence_reads();
  stopped_.expire(ctx_.now);
}

/// While this node alone does not reach the store, others have to run its durable children. Both must have
/// been so for a while: when a store comes back, nodes notice one after the other.
void Durables::judge_reach() {
  const Duration wait = ctx_.config.store_wait;
  const auto silent = asked_at_ == kNever ? Duration::zero() : Duration(ctx_.now - asked_at_);
  if (silent >= kPatience) steady_from_ = kNever;
  const bool steady = steady_from_ != kNever && ctx_.now - steady_from_ >= wait;
  const auto reach = silent >= wait ? StoreReach::lost : steady ? StoreReach::steady : StoreReach::unsure;
  if (reach == std::exchange(reach_, reach)) return;
  if (reach == StoreReach::lost)
    ctx_.log(LogPart::children, LogLevel::warn,
             silence() + ": nodes that reach it take over this node's durable children");
  events_.on_store_reach(reach);
}

Time Durables::next_deadline() const {
  if (!on()) return kNever;
  if (fenced_upto_.value_or(kNoNumber) != kNoNumber || !for_others_.edits_to_check.empty() ||
      !for_others_.without_worker.empty())
    return ctx_.now;
  auto next = next_.look;
  if (asked_at_ != kNever && reach_ != StoreReach::lost)
    next = std::min(next, is_silent() ? asked_at_ + ctx_.config.store_wait : asked_at_ + kPatience);
  return next;
}

/// Who runs nothing does not say that it lives: what it had is free.
void Durables::look() {
  // One poll at a time: Vacancies relies on the next answer being the answer to this poll.
  PH_CHECK(asked_at_ == kNever);
  next_.look = kNever;  // until it is answered
  asked_at_ = ctx_.now;
  vacancies_.on_look();
  const bool counts = ctx_.now >= next_.count;
  if (counts) next_.count = ctx_.now + kLookEvery;
  ctx_.emit(effect::AskStore{store::Look{since_, events_.runs_children() ? ctx_.self() : NodeId(), counts}});
}

/// A child's spec differs from its section after a start by hand or a change of metadata, so the tombstone
/// names the section that stays stopped.
void Durables::erase(store::Erase request) {
  const auto uid = request.uid;
  auto& spec = request.spec;
  const auto section = events_.stopped_section(request.id);
  if (const auto record = section != 0 && spec ? read_spec(*spec) : nullptr) {
    spec = stored_spec(*record, section);
    ctx_.emit(effect::AskStore{store::Edit{uid, spec}});  // an erasure keeps the spec of an existing row
    unanswered_.edits.emplace(uid, ctx_.now);
  }
  unanswered_.erased_ids.insert(local_hash(request.id));
  ctx_.emit(effect::AskStore{std::move(request)});
}

void Durables::on_removing(const Child& child, Removal cause) {
  if (!child.durable() || child.is_entity()) return;
  PH_CHECK(may_concern_durable(cause));
  if (cause != Removal::settled_by_store)
    ctx_.note(LogPart::children, LogLevel::info, erasure_text(cause), child.spec->spec.id);
  if (!on()) return;
  unanswered_.erasures.insert(child.uid);
  erase({child.uid, child.spec->spec.id, current_spec(child)});
}

/// The node that has removed the child may have ended before the store knew of it.
void Durables::erase_for_remover(store::Erase request) {
  if (!is_erasing(request.uid)) for_others_.erasures.on_asked(request.uid);
  vacancies_.add(request.id);
  erase(std::move(request));
}

bool Durables::erases_first(LocalChild& child) {
  if (!on() || !child.saves() || child.is_entity()) return false;
  if (!std::exchange(child.is_erased, true) && unanswered_.erasures.insert(child.uid).second)
    erase({child.uid, child.spec->spec.id, stored_spec(*child.spec)});
  return is_erasing(child.uid) && !is_silent() && !mutated(Mutation::answers_stops_early);
}

void Durables::withdraw(const Child& child) {
  if (!on() || !child.durable() || !unanswered_.withdrawals.insert(child.uid).second) return;
  erase({.uid = child.uid, .id = child.spec->spec.id, .spec = current_spec(child), .only_if_unsaved = true});
}

void Durables::on_withdrawn(const Uid& uid, store::Outcome outcome) {
  const auto* child = registry_.find(uid);
  if (outcome == store::Outcome::done) {
    registry_sync_.remove_spec(uid, Removal::first_start_failed);
  } else if (child != nullptr && child->spec && child->value->version == 0) {
    // The node that failed waits for a decision, and tries again when it sees a new version.
    registry_sync_.set_value(uid, child->value->next(ctx_.self()));
  }
  unanswered_.withdrawals.erase(uid);  // last, or a change above could complete the start
  events_.on_erase_answered(uid);
}

void Durables::on_going(const Child& child) {
  if (!on() || !child.durable() || child.is_entity()) return;
  for_others_.stored_edits.erase(child.uid);
  vacancies_.add(child.spec->spec.id);
  if (is_erasing(child.uid)) return;
  for_others_.awaited.add(child.spec, ctx_.now);
  const auto* local = supervisor_.find(child.uid);
  if (find_owned(child.uid) != nullptr && (local == nullptr || !local->saves()))
    for_others_.without_worker.push_back(child.spec);
}

/// As erases_first does for a child that runs, because the remover may have no store. This waits for the end
/// of the turn, which may bring the tombstone, or the stop of the child's static section.
void Durables::erase_without_worker() {
  for (const auto& record : std::exchange(for_others_.without_worker, {}))
    if (for_others_.awaited.contains(record->uid))
      erase({record->uid, record->spec.id, stored_spec(*record)});
}

void Durables::store_edit(const Child& child, Time asked_at) {
  if (!on() || !child.durable() || !child.value->noted.metadata) return;
  // Before its first worker has claimed it, the child has no row. A claim below all workers' creates that.
  if (std::ranges::none_of(child.entries(), &Entry::runs_as_active))
    ctx_.emit(effect::AskStore{
        store::Claim{child.uid, child.spec->spec.id, stored_spec(*child.spec), {0, 0, ctx_.self()}}});
  unanswered_.edits.emplace(child.uid, asked_at);
  auto spec = store::with_spec_version(*current_spec(child), child.value->noted.version);
  ctx_.emit(effect::AskStore{store::Edit{child.uid, std::make_shared<const Bytes>(std::move(spec))}});
}

/// The store may have a concurrent change, or one from before a full stop. A change whose request is still
/// open then gets a higher version. Any other would undo changes that were confirmed after it.
void Durables::on(const store::Edit& edit, const store::Edit::Answer& answer) {
  const auto sent = unanswered_.edits.extract(edit.uid);
  const auto* child = registry_.find(edit.uid);
  if (answer.outcome != store::Outcome::outdated || !sent || ctx_.now > sent.mapped() + kChangeTimeout ||
      child == nullptr || !child->spec || child->value->noted.version != store::spec_version(*edit.spec))
    return events_.on_edit_stored();
  auto value = *child->value;
  value.noted.version = answer.stored_version + 1;
  value.noted.writer = ctx_.self();
  registry_sync_.set_value(edit.uid, value);
  on_edited(*child);
  events_.on_edit_stored();
}

bool Durables::lacks_store(NodeId member) const {
  const auto found = membership_.members().find(member);
  if (found == membership_.members().end()) return false;
  const auto& types = found->second.record.types;
  return types && !offers_store(types);
}

/// Such a writer may have ended before this node joined. An edit that was read from the store has no writer.
bool Durables::may_lack_store(NodeId writer) const {
  if (!writer || writer == ctx_.self()) return false;
  const auto found = membership_.members().find(writer);
  return found == membership_.members().end() || !found->second.record.types || lacks_store(writer);
}

/// Null unless the child lives and this node is its first owner.
const Child* Durables::find_owned(const Uid& uid) const {
  const auto* child = registry_.find(uid);
  if (child == nullptr || !child->spec || child->owners().empty()) return nullptr;
  return child->owners()[0] == ctx_.self() ? child : nullptr;
}

void Durables::store_edits_of(NodeId member, const SpecDelta& delta) {
  if (!on() || delta.values.empty() || !lacks_store(member)) return;
  for (const auto& [uid, value] : delta.values)
    if (const auto* child = find_owned(uid); child != nullptr && value.noted.writer == member)
      store_edit_for_writer(*child, ctx_.now);
}

void Durables::store_edit_for_writer(const Child& child, Time asked_at) {
  const std::pair edit(child.value->noted.version, child.value->noted.writer);
  if (std::exchange(for_others_.stored_edits[child.uid], edit) != edit) store_edit(child, asked_at);
}

/// An edit may also come with a pull, or before this node owns the child.
void Durables::on_child_changed(const Child& child) {
  if (on() && child.spec && child.value->noted.metadata && child.durable() &&
      may_lack_store(child.value->noted.writer))
    for_others_.edits_to_check.insert(child.uid);
}

/// Their age is unknown, so they yield to a later version in the store.
void Durables::store_missed_edits() {
  for (const auto& uid : std::exchange(for_others_.edits_to_check, {}))
    if (const auto* child = find_owned(uid); child != nullptr && may_lack_store(child->value->noted.writer))
      store_edit_for_writer(*child, Time::min());
}

void Durables::renew(const Child& child, const SpecRecord& heir) {
  ctx_.emit(effect::AskStore{store::Renew{child.uid, heir.uid, stored_spec(heir)}});
}

/// A claim below all others: it takes the child from nobody.
void Durables::judge_rivals(const Child& a, const Child& b) {
  if (!on()) return;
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

void Durables::on(const store::Erase& erase, const store::Status& answer) {
  unanswered_.erased_ids.extract(local_hash(erase.id));
  if (erase.only_if_unsaved) return on_withdrawn(erase.uid, answer.outcome);
  for_others_.erasures.on_answered(erase.uid, ctx_.now);
  if (unanswered_.erasures.erase(erase.uid) != 0) events_.on_erase_answered(erase.uid);
}

/// Both are told together, so that few nodes see the id without a child.
void Durables::on(const store::Renew& renew, const store::Status& answer) {
  registry_sync_.remove_spec(renew.uid, Removal::settled_by_store);
  if (answer.outcome == store::Outcome::done && !registry_.seen().contains(renew.heir))
    registry_sync_.add_spec(read_spec(*renew.spec));
}

void Durables::on(const store::Look& /*look*/, const store::Look::Answer& news) {
  PH_CHECK(asked_at_ != kNever);
  constexpr Duration kSlowIsShown = std::chrono::seconds(5);
  const Duration took = std::max(ctx_.now - asked_at_, news.slowest);
  if (took >= kSlow || ctx_.now - slowest_.at > kSlowIsShown) {
    slowest_.took = took;
    slowest_.at = ctx_.now;
  }
  note_refused(news.refused);
  if (steady_from_ == kNever) steady_from_ = ctx_.now;
  const auto asked_at = std::exchange(asked_at_, kNever);
  for (const auto& finding : news.findings)
    if (std::ranges::count(findings_, finding.code, &store::Finding::code) == 0)
      ctx_.log(LogPart::children, LogLevel::warn, finding.text);
  findings_ = findings_of(news);
  if (std::exchange(server_, news.server).value_or(news.server) != news.server) {
    ctx_.log(LogPart::children, LogLevel::warn,
             "the store has restarted, failed over or been restored: durable children save again");
    since_ = 0;  // it may count from further back, and have children that were removed
    to_save_again_ = 0;
    events_.on_store_rewound();
    return look();
  }
  const auto format_before = std::exchange(format_, news.format);
  if (format_before != 0 && format_ > format_before) {
    ctx_.log(LogPart::children, LogLevel::info, "the store has format " + std::to_string(format_) + " now");
    if (!ctx_.identity.views.empty()) to_save_again_ = 0;  // so that the running workers get their rows
  }
  if (format_before == 1 && format_ > 1) {
    since_ = 0;  // for the tombstones that must be kept
    return look();
  }
  if (news.totals) events_.on_store_counted(*news.totals);
  take(news);
  for (const auto& record : for_others_.awaited.take_overdue(ctx_.now))
    erase_for_remover({record->uid, record->spec.id, stored_spec(*record)});
  since_ = std::max(since_, news.upto);
  if (!news.more && !read_) note_read(news.totals.value_or(store::Totals{}));
  // Some after each look, which waits behind their saves: the store sets the pace.
  to_save_again_ = supervisor_.save_again(to_save_again_);
  next_.look = ctx_.now + kLookEvery;  // sooner if somebody still looks for an id
  if (!news.more) polled_at_ = asked_at;
  if (!news.more) for_others_.erasures.on_polled(asked_at);
  if (!news.more) events_.on_looked_for(vacancies_.close());
  if (news.more || to_save_again_ != kNoNumber) look();
}

/// A store that was lost, or whose name has a slip, looks like a first start in all else.
void Durables::note_read(const store::Totals& totals) {
  read_ = true;
  const bool is_new =
      since_ == 0 && totals.entities + totals.messages + totals.dead_letters + totals.delayed == 0;
  ctx_.log(
      LogPart::children, LogLevel::info,
      (is_new ? "the store is new, it has no children, entities or messages: " : "the store is loaded: ") +
          store::shown_store(ctx_.config.store));
  events_.on_store_read();
}

/// Who removed a child may have ended before the store knew of it: whoever meets it there sees to it.
void Durables::take(const store::Look::Answer& news) {
  alive_ = news.alive;
  see_strangers();
  std::vector<SpecPtr> fresh;
  for (const auto& row : news.rows) {
    auto* child = registry_.find(row.uid);
    const bool lives = child != nullptr && child->spec;
    unreadable_.erase(row.uid);
    if (row.erased) {
      if (lives) {
        events_.on_erased_elsewhere(row.id);
        registry_.remove_spec(row.uid);
      }
      for_others_.awaited.on_erased(row.uid);
      // A child that no node has claimed, such as the loser of two starts, has stored nothing.
      if (for_others_.erasures.take(row.uid) && row.generation.node)
        ctx_.note(LogPart::children, LogLevel::info, erasure_text(Removal::removed_elsewhere), row.id);
      const auto record = ctx_.config.static_children.empty() ? nullptr : read_spec(row);
      if (record &&
          events_.on_stopped_before(record->spec.whole(), read_stopped_section(*row.spec), row.uid.origin) &&
          format_ >= 2)
        ctx_.emit(effect::AskStore{store::KeepTombstone{row.uid}});
    } else if (lives) {
      see_claim(*child, row.generation);
    } else if (registry_.seen().contains(row.uid)) {
      erase_for_remover({row.uid, row.id, row.spec});
    } else if (auto record = read_spec(row)) {
      fresh.push_back(std::move(record));
    } else {
      unreadable_.emplace(row.uid, row.id);
      ctx_.log(LogPart::children, LogLevel::error,
               "the store has a child that this version cannot read: '" + row.id + "'");
    }
  }
  if (!fresh.empty()) registry_sync_.learn(fresh);
  // The node that has stored a change of metadata may have ended before any other node knew of it.
  for (const auto& row : news.rows)
    if (!row.erased && !is_editing(row.uid)) registry_.merge_value(row.uid, read_edited_value(row));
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

/// An instance here that only reads would never be told by the store.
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
      if (asked_at_ == kNever) next_.look = ctx_.now;  // that child may not be known here
      return registry_sync_.remove_spec(uid, Removal::settled_by_store);
    case store::Outcome::outdated:
      if (auto* known = registry_.find(uid)) registry_.note_epoch(*known, down.latest.epoch);
      return note_displaced(uid, down.latest);
    case store::Outcome::conflict:
      return down.undone ? void() : note_conflict(id);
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
         std::binary_search(alive_.begin(), alive_.end(), node);
}

}  // namespace processhub::protocol
