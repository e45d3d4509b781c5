#include "core/store/referee.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/check.hpp"

namespace processhub::store {

Answer Referee::judge(const Request& request, Time now) {
  node_now_ = static_cast<std::uint64_t>(std::max(now, Time(1)).count());
  now_ = static_cast<std::uint64_t>(std::max(now + clock_lead_, Time(1)).count());
  if (needs_format_2(request))
    return format_ < 2 ? Answer{.outcome = Outcome::conflict} : transactions().judge(request);
  if (const auto* upgrade = std::get_if<Upgrade>(&request)) return judge(*upgrade);
  if (const auto* look = std::get_if<Look>(&request)) return judge(*look, Time(now_));
  if (const auto* save = std::get_if<Save>(&request)) return judge(*save);
  if (const auto* claim = std::get_if<Claim>(&request)) return judge(*claim);
  if (const auto* read = std::get_if<Read>(&request)) return judge(*read);
  if (const auto* edit = std::get_if<Edit>(&request)) return judge(*edit);
  if (const auto* reset = std::get_if<Reset>(&request)) return judge(*reset);
  if (const auto* renew = std::get_if<Renew>(&request)) return judge(*renew);
  if (const auto* read = std::get_if<ReadNotes>(&request)) return judge(*read);
  if (const auto* put = std::get_if<PutNote>(&request)) return judge(*put);
  return judge(std::get<Erase>(request));
}

void Referee::touch(const Uid& uid, Held& row) {
  changes_.erase(row.changed);
  row.changed = ++last_change_;
  changes_[row.changed] = uid;
  PH_CHECK(changes_.size() <= rows_.size());  // the change feed lists a row at most once
  PH_CHECK(!row.erased || !row.record);
  // An id leads to its one living row, and never to a tombstone.
  PH_CHECK_COSTLY(row.erased != (living_.contains(row.id) && living_.at(row.id) == uid));
}

Answer Referee::judge(const Claim& claim) {
  Answer answer;
  auto at = rows_.find(claim.uid);
  if (at == rows_.end()) {
    if (is_purged(claim.uid)) return {.outcome = Outcome::erased};
    if (!living_.try_emplace(claim.id, claim.uid).second) {
      answer.outcome = Outcome::taken;
      return answer;
    }
    at = rows_.emplace(claim.uid, Held{claim.id, claim.spec}).first;
    transactions().on_child_created(claim.id);
  }
  auto& row = at->second;
  if (row.erased) {
    answer.outcome = Outcome::erased;
  } else if (claim.generation < row.generation) {
    answer.outcome = Outcome::outdated;
    answer.generation = row.generation;
  } else {
    if (row.generation != claim.generation) {
      row.generation = claim.generation;
      touch(claim.uid, row);
    }
    answer.revision = row.revision;
    answer.record = row.record;
  }
  return answer;
}

Answer Referee::judge(const Save& save) {
  Answer answer;
  const auto at = rows_.find(save.uid);
  if (at == rows_.end() || at->second.erased || at->second.generation < save.generation) {
    answer.outcome = Outcome::erased;
    return answer;
  }
  auto& row = at->second;
  if (std::tie(save.generation, save.revision) < std::tie(row.generation, row.revision)) {
    answer.outcome = Outcome::outdated;
    answer.generation = row.generation;
    return answer;
  }
  PH_CHECK(save.generation == row.generation && save.revision >= row.revision);
  row.revision = save.revision;
  row.record = save.record;
  return answer;
}

Answer Referee::judge(const Erase& erase) {
  const auto [at, unknown] = rows_.try_emplace(erase.uid, Held{erase.id, erase.spec});
  auto& row = at->second;
  if (row.erased) return {};
  if (erase.only_if_unsaved && row.revision != 0) return {.outcome = Outcome::outdated};
  if (!unknown) living_.erase(row.id);
  if (!unknown) transactions().on_child_cleared(row.id);
  row.record = nullptr;
  row.erased = true;
  row.erased_at = now_;
  touch(erase.uid, row);
  return {};
}

Answer Referee::judge(const Read& read) const {
  Answer answer;
  for (auto at = living_.lower_bound(read.from); at != living_.end(); ++at) {
    answer.more = answer.rows.size() == read.most;
    if (answer.more) break;
    const auto& row = rows_.at(at->second);
    answer.rows.push_back(
        {at->second, row.id, row.spec, row.generation, false, row.revision, row.saved, row.record});
  }
  return answer;
}

Answer Referee::judge(const Edit& edit) {
  const auto row = rows_.find(edit.uid);
  if (row == rows_.end() || row->second.erased) return {};
  auto answer = judge_edit(*edit.spec, *row->second.spec);
  if (is_new_version(*edit.spec, *row->second.spec)) touch(edit.uid, row->second);
  if (answer.outcome == Outcome::done) row->second.spec = edit.spec;
  return answer;
}

Answer Referee::judge(const Reset& reset) {
  Answer answer;
  const auto living = living_.find(reset.id);
  if (living == living_.end()) {
    answer.outcome = Outcome::unknown;
    return answer;
  }
  auto& row = rows_.at(living->second);
  if (living->second != reset.uid || row.generation.epoch != reset.epoch) {
    answer.outcome = Outcome::outdated;
    answer.generation = row.generation;
    return answer;
  }
  row.generation = {row.generation.epoch + 1, 0, {}};
  row.record = nullptr;
  transactions().on_child_cleared(row.id);
  touch(living->second, row);
  return answer;
}

/// Said again, it finds the heir.
Answer Referee::judge(const Renew& renew) {
  Answer answer;
  if (rows_.contains(renew.heir)) return answer;
  const auto at = rows_.find(renew.uid);
  if (at == rows_.end() || at->second.erased) {
    answer.outcome = Outcome::erased;
    return answer;
  }
  auto& row = at->second;
  auto& heir = rows_.emplace(renew.heir, Held{row.id, renew.spec}).first->second;
  heir.revision = row.revision;
  heir.record = std::exchange(row.record, nullptr);
  living_[row.id] = renew.heir;
  row.erased = true;
  row.erased_at = now_;
  touch(renew.uid, row);
  touch(renew.heir, heir);
  return answer;
}

Answer Referee::judge(const ReadNotes& read) const {
  Answer answer;
  for (const auto& note : notes_)
    if (note.first.starts_with(read.prefix)) answer.notes.insert(note);
  return answer;
}

Answer Referee::judge(const PutNote& put) {
  auto& stored = notes_[put.name];
  auto answer = compare_note(put, stored);
  if (answer.outcome == Outcome::done) stored = put.value;
  if (stored.empty()) notes_.erase(put.name);
  return answer;
}

Answer Referee::judge(const Look& look, Time now) {
  heard_[look.node] = now;
  std::erase_if(heard_, [&](const auto& node) { return now - node.second > kAlive; });
  Answer answer{.format = format_};
  if (look.counts && format_ >= 2) answer.totals = transactions().totals();
  for (const auto& [node, at] : heard_) answer.alive.push_back(node);
  answer.upto = look.since;
  for (auto at = changes_.upper_bound(look.since); at != changes_.end(); ++at) {
    if (answer.rows.size() == kRowsOfALook) {
      answer.more = true;
      break;
    }
    const auto& row = rows_.at(at->second);
    answer.rows.push_back({at->second, row.id, row.spec, row.generation, row.erased});
    answer.upto = at->first;
  }
  return answer;
}

Answer Referee::judge(const Upgrade& upgrade) {
  Answer answer;
  for (const auto& [node, at] : heard_)
    if (node && format_ < kLatestFormat && std::ranges::count(upgrade.ready, node) == 0 &&
        Time(now_) - at <= kAlive)
      answer.alive.push_back(node);
  if (!answer.alive.empty()) answer.outcome = Outcome::taken;
  if (answer.alive.empty()) format_ = kLatestFormat;
  return answer;
}

std::optional<Tables::ChildHead> Referee::child(const Uid& uid) {
  const auto row = rows_.find(uid);
  if (row == rows_.end() || row->second.erased) return std::nullopt;
  return ChildHead{row->second.generation, row->second.revision};
}

void Referee::save_child(const Uid& uid, std::uint64_t revision, const std::shared_ptr<const Bytes>& record) {
  rows_.at(uid).revision = revision;
  rows_.at(uid).record = record;
}

/// It has no row, and a later child of its origin has been purged: so has this one, or it never ran.
bool Referee::is_purged(const Uid& uid) const {
  const auto origin = purged_.find(uid.origin);
  return origin != purged_.end() && uid.counter <= origin->second;
}

/// The last change stays, because SQLite goes on counting from it.
std::uint64_t Referee::purge_tombstones(std::uint64_t erased_by) {
  std::uint64_t count = 0;
  std::erase_if(changes_, [&](const auto& change) {
    const auto uid = change.second;
    const auto& row = rows_.at(uid);
    if (row.erased_at == 0 || row.erased_at > erased_by || change.first == last_change_ ||
        count == kPurgeSlice)
      return false;
    PH_CHECK(row.erased);
    ++count;
    purged_[uid.origin] = std::max(purged_[uid.origin], uid.counter);
    rows_.erase(uid);
    return true;
  });
  return count;
}

void Referee::keep_tombstone(const Uid& uid) {
  if (const auto row = rows_.find(uid); row != rows_.end()) row->second.erased_at = 0;
}

}  // namespace processhub::store
