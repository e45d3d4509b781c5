#include "core/store/sqlite/sqlite_rules.hpp"

#include <algorithm>
#include <chrono>
#include <map>

#include "core/store/referee.hpp"
#include "core/store/sqlite/schema.hpp"
#include "core/store/sqlite/store_file.hpp"

namespace processhub::store {

namespace {

std::uint64_t calendar() {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(
                                        std::chrono::system_clock::now().time_since_epoch())
                                        .count());
}

std::shared_ptr<const Bytes> bytes_of(std::string_view text) { return std::make_shared<const Bytes>(text); }

Generation generation_in(const Statement& row, int column) {
  return {row.number(column), static_cast<std::uint32_t>(row.number(column + 1)),
          node_of(row.text(column + 2), row.number(column + 3))};
}

}  // namespace

void SqliteRules::begin() {
  rewinds_at_begin_ = rewinds_;
  const auto format = db_.number("PRAGMA user_version");
  refuse_later_format(format);
  format_ = static_cast<std::uint32_t>(format);
  now_ = calendar();
  last_change_ = sql("SELECT max(changed) FROM children").only_number();
}

void SqliteRules::end(bool commits) {
  if (commits) write_back();
  if (!commits) rewinds_ = rewinds_at_begin_;
  end_transaction();
  reset_own_statements();
}

void SqliteRules::reset_own_statements() {
  for (auto* statement : {&claim_, &living_, &insert_, &take_, &save_, &save_at_, &erase_, &news_, &times_,
                          &hear_, &forget_, &heard_, &read_, &edit_, &reset_, &inherit_, &leave_, &bequeath_})
    statement->reset();
}

Answer SqliteRules::judge(const Request& request) {
  if (needs_format_2(request))
    return format_ < 2 ? Answer{.outcome = Outcome::conflict} : transactions().judge(request);
  return std::visit(
      [this]<class R>(const R& one) -> Answer {
        using Judge = Answer (SqliteRules::*)(const R&);
        if constexpr (requires { static_cast<Judge>(&SqliteRules::judge); }) return judge(one);
        return {.outcome = Outcome::unknown};
      },
      request);
}

Answer SqliteRules::judge(const Claim& claim) {
  Answer answer;
  const auto uid = claim.uid.str();
  const auto& [epoch, restarts, node] = claim.generation;
  if (!claim_.with(uid).step()) {
    if (is_purged(claim.uid)) return {.outcome = Outcome::erased};
    if (living_.with(claim.id).step()) {
      answer.outcome = Outcome::taken;
      return answer;
    }
    insert_
        .with(uid, claim.id, Blob{*claim.spec}, epoch, std::uint64_t{restarts}, node.name(),
              node.incarnation(), std::uint64_t{0}, ++last_change_, std::uint64_t{0})
        .run();
    answer.bookmark = {static_cast<std::uint64_t>(sqlite3_last_insert_rowid(db_.get())), last_change_};
    transactions().on_child_created(claim.id);
    return answer;
  }
  const auto latest = generation_in(claim_, 1);
  if (claim_.number(7) != 0) {
    answer.outcome = Outcome::erased;
  } else if (claim.generation < latest) {
    answer.outcome = Outcome::outdated;
    answer.generation = latest;
  } else {
    answer.revision = claim_.number(5);
    if (!claim_.is_null(6)) answer.record = bytes_of(claim_.text(6));
    answer.bookmark = {claim_.number(8), claim_.number(9)};
    if (claim.generation == latest) return answer;
    answer.bookmark.change = ++last_change_;
    take_.with(epoch, std::uint64_t{restarts}, node.name(), node.incarnation(), last_change_, uid).run();
  }
  return answer;
}

Answer SqliteRules::judge(const Save& save) {
  const auto uid = uid_texts_.of(save.uid);
  save_at_.with(save.revision, Blob{*save.record}, now_, save.bookmark.row, save.bookmark.change, uid).run();
  if (db_.changed() == 1) return {};
  const auto& [epoch, restarts, node] = save.generation;
  save_
      .with(save.revision, Blob{*save.record}, now_, uid, epoch, std::uint64_t{restarts}, node.name(),
            node.incarnation(), save.revision)
      .run();
  Answer answer;
  if (db_.changed() == 1) return answer;
  const bool lives = claim_.with(uid).step() && claim_.number(7) == 0;
  const bool outdated = lives && !(generation_in(claim_, 1) < save.generation);
  answer.outcome = outdated ? Outcome::outdated : Outcome::erased;
  if (outdated) answer.generation = generation_in(claim_, 1);
  return answer;
}

Answer SqliteRules::judge(const Erase& erase) {
  const auto uid = erase.uid.str();
  if (!claim_.with(uid).step()) {
    const std::uint64_t none = 0;
    insert_
        .with(uid, erase.id, Blob{*erase.spec}, none, none, std::string_view(), none, now_, ++last_change_,
              std::uint64_t{1})
        .run();
  } else if (claim_.number(7) == 0) {
    if (erase.only_if_unsaved && claim_.number(5) != 0) return {.outcome = Outcome::outdated};
    transactions().on_child_cleared(std::string(claim_.text(0)));
    erase_.with(now_, ++last_change_, uid).run();
  }
  return {};
}

Answer SqliteRules::judge(const Look& look) {
  Answer answer{.format = format_};
  if (look.counts && format_ >= 2) answer.totals = transactions().totals();
  times_.with(look.node.name(), look.node.incarnation()).step();
  // A clock that was set back must neither keep ended nodes alive nor make this one look silent.
  const auto newest = times_.number(1);
  if (newest > now_ + behind_) behind_ = newest - now_;
  const auto now = now_ + behind_;
  answer.server = rewinds_.count(look.node, {times_.number(0), newest, now});
  hear_.with(look.node.name(), look.node.incarnation(), now).run();
  forget_.with(now - static_cast<std::uint64_t>(Referee::kAlive.count())).run();
  heard_.with();
  while (heard_.step()) answer.alive.push_back(node_of(heard_.text(0), heard_.number(1)));
  answer.upto = look.since;
  news_.with(look.since, std::uint64_t{Referee::kRowsOfALook + 1});
  while (news_.step()) {
    if (answer.rows.size() == Referee::kRowsOfALook) {
      answer.more = true;
      continue;
    }
    answer.rows.push_back({uid_of(news_.text(0)), std::string(news_.text(1)), bytes_of(news_.text(2)),
                           generation_in(news_, 3), news_.number(7) != 0});
    answer.upto = news_.number(8);
  }
  return answer;
}

Answer SqliteRules::judge(const Read& read) {
  Answer answer;
  read_.with(read.from, std::uint64_t{read.most} + 1);
  while (read_.step()) {
    answer.more = answer.rows.size() == read.most;
    if (answer.more) continue;
    auto& row = answer.rows.emplace_back(Row{uid_of(read_.text(0)), std::string(read_.text(1)),
                                             bytes_of(read_.text(2)), generation_in(read_, 3)});
    row.revision = read_.number(7);
    if (read_.is_null(8)) continue;
    row.record = bytes_of(read_.text(8));
    row.saved = read_.number(9);
  }
  return answer;
}

Answer SqliteRules::judge(const Edit& edit) {
  const auto uid = edit.uid.str();
  Answer answer;
  std::uint64_t change = 0;
  for (spec_.with(uid); spec_.step();) {
    answer = judge_edit(*edit.spec, spec_.text(0));
    if (is_new_version(*edit.spec, spec_.text(0))) change = ++last_change_;
  }
  if (answer.outcome == Outcome::done) edit_.with(Blob{*edit.spec}, change, uid).run();
  return answer;
}

Answer SqliteRules::judge(const Reset& reset) {
  if (!living_.with(reset.id).step()) return {.outcome = Outcome::unknown};
  if (uid_of(living_.text(0)) != reset.uid || living_.number(1) != reset.epoch)
    return {.outcome = Outcome::outdated, .generation = generation_in(living_, 1)};
  reset_.with(++last_change_, reset.id).run();
  transactions().on_child_cleared(reset.id);
  return {};
}

/// The old row is erased first: only one of an id may live.
Answer SqliteRules::judge(const Renew& renew) {
  Answer answer;
  const auto uid = renew.uid.str();
  const auto heir = renew.heir.str();
  if (claim_.with(heir).step()) return answer;
  if (!claim_.with(uid).step() || claim_.number(7) != 0) {
    answer.outcome = Outcome::erased;
    return answer;
  }
  leave_.with(++last_change_, uid).run();
  inherit_.with(heir, Blob{*renew.spec}, ++last_change_, uid).run();
  bequeath_.with(now_, uid).run();
  return answer;
}

Answer SqliteRules::judge(const ReadNotes& read) {
  Answer answer;
  Statement notes(db_, "SELECT name, value FROM about WHERE substr(name, 1, length(?1)) = ?1");
  for (notes.with(read.prefix); notes.step();) answer.notes.emplace(notes.text(0), notes.text(1));
  return answer;
}

Answer SqliteRules::judge(const PutNote& put) {
  auto answer = compare_note(put, judge(ReadNotes{put.name}).notes[put.name]);
  if (answer.outcome != Outcome::done) return answer;
  if (put.value.empty())
    Statement(db_, "DELETE FROM about WHERE name = ?").with(put.name).run();
  else
    Statement(db_, "INSERT OR REPLACE INTO about VALUES (?, ?)").with(put.name, put.value).run();
  return answer;
}

Answer SqliteRules::judge(const Upgrade& upgrade) {
  Answer answer;
  if (format_ == kLatestFormat) return answer;
  const auto since = now_ - static_cast<std::uint64_t>(Referee::kAlive.count());
  for (auto& row = sql("SELECT node, incarnation FROM nodes WHERE heard >= ? AND node <> ''", since);
       row.step();)
    if (const auto node = node_of(row.text(0), row.number(1)); std::ranges::count(upgrade.ready, node) == 0)
      answer.alive.push_back(node);
  if (!answer.alive.empty()) answer.outcome = Outcome::taken;
  if (answer.alive.empty()) {
    // No table can be dropped while a statement is reading.
    reset_statements();
    reset_own_statements();
    raise_format(db_, format_, kLatestFormat);
    format_ = kLatestFormat;
    now_ = calendar();  // a large store takes longer than a lease lasts
  }
  return answer;
}

std::optional<Tables::ChildHead> SqliteRules::child(const Uid& uid) {
  auto& row =
      sql("SELECT revision, epoch, restarts, node, incarnation FROM children WHERE uid = ? AND erased = 0",
          uid_texts_.of(uid));
  auto head = row.step() ? std::optional(ChildHead{generation_in(row, 1), row.number(0)}) : std::nullopt;
  row.reset();
  return head;
}

void SqliteRules::save_child(const Uid& uid, std::uint64_t revision,
                             const std::shared_ptr<const Bytes>& record) {
  sql("UPDATE children SET revision = ?, record = ?, saved = ? WHERE uid = ?", revision, Blob{*record}, now_,
      uid_texts_.of(uid))
      .run();
}

bool SqliteRules::is_purged(const Uid& uid) {
  return format_ >= 2 &&
         sql("SELECT 1 FROM purged WHERE origin = ? AND counter >= ?", uid.origin.str(), uid.counter)
             .exists();
}

std::uint64_t SqliteRules::purge_tombstones(std::uint64_t erased_by) {
  std::map<NodeId, std::uint64_t> highest;
  std::uint64_t count = 0;
  auto& row =
      sql("DELETE FROM children WHERE rowid IN (SELECT rowid FROM children INDEXED BY tombstones WHERE "
          "erased = 1 AND saved <= ? AND changed < ? LIMIT ?) RETURNING uid",
          erased_by, last_change_, std::uint64_t{kPurgeSlice});
  for (; row.step(); ++count) {
    const auto uid = uid_of(row.text(0));
    highest[uid.origin] = std::max(highest[uid.origin], uid.counter);
  }
  for (const auto& [origin, counter] : highest)
    sql("INSERT INTO purged VALUES (?1, ?2) ON CONFLICT DO UPDATE SET counter = max(counter, ?2)",
        origin.str(), counter)
        .run();
  return count;
}

void SqliteRules::keep_tombstone(const Uid& uid) {
  sql("UPDATE children SET saved = NULL WHERE uid = ? AND erased = 1 AND saved IS NOT NULL",
      uid_texts_.of(uid))
      .run();
}

}  // namespace processhub::store
