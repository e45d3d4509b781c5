#include "core/store/sqlite/sqlite_store.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <optional>
#include <system_error>
#include <tuple>
#include <utility>

#include "core/store/referee.hpp"
#include "core/store/row_text.hpp"
#include "core/store/sqlite/sqlite.hpp"
#include "core/store/sqlite/store_file.hpp"
#include "core/store/store_thread.hpp"

namespace processhub::store {

namespace {

std::uint64_t calendar() {
  return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(
                                        std::chrono::system_clock::now().time_since_epoch())
                                        .count());
}

std::shared_ptr<const Bytes> bytes_of(std::string_view text) { return std::make_shared<const Bytes>(text); }

constexpr std::chrono::seconds kLockAtStart{30};
constexpr std::chrono::seconds kLockForBatch{2};

/// It may pass without a change of the configuration.
bool is_passing(const std::exception& e) {
  if (const auto* error = dynamic_cast<const SqliteError*>(&e)) {
    const int code = error->code() & 0xff;
    return code == SQLITE_FULL || code == SQLITE_IOERR || code == SQLITE_BUSY || code == SQLITE_NOMEM ||
           code == SQLITE_CANTOPEN;  // check_place() has found nothing wrong with the path
  }
  const auto* error = dynamic_cast<const std::system_error*>(&e);
  constexpr std::array kPassing{ENOSPC, EDQUOT, EIO, EBUSY, EMFILE, ENFILE, ENOMEM, EAGAIN};
  return error != nullptr && std::ranges::count(kPassing, error->code().value()) != 0;
}

/// The cause may be one value, or the page of one row.
bool may_lie_in_request(const std::exception& e) {
  const auto* error = dynamic_cast<const SqliteError*>(&e);
  const int code = error != nullptr ? error->code() & 0xff : SQLITE_OK;
  return code == SQLITE_TOOBIG || code == SQLITE_CONSTRAINT || code == SQLITE_CORRUPT;
}

class SqliteBackend final : public Backend {
 public:
  SqliteBackend(std::string path, const std::string& hub_id)
      : path_(std::move(path)), lock_(path_ + ".lock") {
    const FileLock::Held locked(lock_, kLockAtStart);
    db_.emplace(path_);
    id_ = prepare_file(*db_, hub_id);
    remember_identity();
    claim_.emplace(*db_,
                   "SELECT id, epoch, restarts, node, incarnation, revision, record, erased, rowid, changed "
                   "FROM children WHERE uid = ?");
    living_.emplace(
        *db_, "SELECT uid, epoch, restarts, node, incarnation FROM children WHERE id = ? AND erased = 0");
    insert_.emplace(*db_, "INSERT INTO children VALUES (?, ?, ?, ?, ?, ?, ?, 0, NULL, NULL, ?, ?)");
    take_.emplace(
        *db_,
        "UPDATE children SET epoch = ?, restarts = ?, node = ?, incarnation = ?, changed = ? WHERE uid = ?");
    save_.emplace(*db_,
                  "UPDATE children SET revision = ?, record = ?, saved = ? WHERE uid = ? AND erased = 0 AND "
                  "(epoch, restarts, node, incarnation) = (?, ?, ?, ?) AND revision <= ?");
    // `changed` is another one after each claim, reset and erasure. After a restore it is given out again.
    save_at_.emplace(*db_,
                     "UPDATE children SET revision = ?1, record = ?2, saved = ?3 WHERE rowid = ?4 AND "
                     "+changed = ?5 AND +uid = ?6 AND revision <= ?1");
    erase_.emplace(*db_, "UPDATE children SET erased = 1, record = NULL, changed = ? WHERE uid = ?");
    news_.emplace(*db_,
                  "SELECT uid, id, spec, epoch, restarts, node, incarnation, erased, changed FROM children "
                  "WHERE changed > ? ORDER BY changed LIMIT ?");
    times_.emplace(*db_, "SELECT max(iif(node = ? AND incarnation = ?, heard, 0)), max(heard) FROM nodes");
    hear_.emplace(*db_, "INSERT OR REPLACE INTO nodes VALUES (?, ?, ?)");
    forget_.emplace(*db_, "DELETE FROM nodes WHERE heard < ?");
    heard_.emplace(*db_, "SELECT node, incarnation FROM nodes ORDER BY node, incarnation");
    read_.emplace(
        *db_,
        "SELECT uid, id, spec, epoch, restarts, node, incarnation, revision, record, saved FROM children "
        "WHERE id >= ? AND erased = 0 ORDER BY id LIMIT ?");
    edit_.emplace(*db_, "UPDATE children SET spec = ? WHERE uid = ? AND erased = 0");
    reset_.emplace(
        *db_,
        "UPDATE children SET record = NULL, epoch = epoch + 1, restarts = 0, node = '', incarnation = 0, "
        "changed = ? WHERE id = ? AND erased = 0");
    inherit_.emplace(*db_,
                     "INSERT INTO children SELECT ?, id, ?, 0, 0, '', 0, revision, record, saved, ?, 0 FROM "
                     "children WHERE uid = ?");
    leave_.emplace(*db_, "UPDATE children SET erased = 1, changed = ? WHERE uid = ?");
    bequeath_.emplace(*db_, "UPDATE children SET record = NULL WHERE uid = ?");
  }
  SqliteBackend(const SqliteBackend&) = delete;
  SqliteBackend& operator=(const SqliteBackend&) = delete;
  /// The last connection to a file makes a checkpoint when it closes. While another process has the lock,
  /// this is not the last one.
  ~SqliteBackend() override {
    std::optional<FileLock::Held> locked;
    try {
      locked.emplace(lock_, kLockForBatch);
    } catch (const std::system_error&) {
      sqlite3_db_config(db_->get(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
    }
    for (auto* statement : all()) statement->reset();
    db_.reset();
  }

  std::string id() const override { return id_; }
  bool keeps_notes() const override { return true; }
  void interrupt() override { lock_.interrupt(); }

  Result<std::vector<Answer>> carry_out(const std::vector<Request>& batch) override try {
    const FileLock::Held locked(lock_, kLockForBatch);
    check_identity();
    db_->run("BEGIN IMMEDIATE");
    const auto rewinds = rewinds_;
    try {
      refuse_later_format(db_->number("PRAGMA user_version"));  // another node may have changed the file
      now_ = calendar();
      last_change_ = static_cast<std::uint64_t>(db_->number("SELECT max(changed) FROM children"));
      std::vector<Answer> answers;
      answers.reserve(batch.size());
      for (const auto& request : batch)
        answers.push_back(std::visit([this](const auto& r) { return judge(r); }, request));
      reset_all();
      db_->run("COMMIT");
      return answers;
    } catch (...) {
      rewinds_ = rewinds;
      reset_all();
      sqlite3_exec(db_->get(), "ROLLBACK", nullptr, nullptr, nullptr);
      throw;
    }
  } catch (const std::exception& e) {
    return {may_lie_in_request(e) ? ErrorCode::refused : ErrorCode::unknown, path_ + ": " + e.what()};
  }

 private:
  using Prepared = std::optional<Statement>;
  std::array<Prepared*, 18> all() {
    return {&claim_, &living_, &insert_, &take_, &save_, &save_at_, &erase_, &news_,    &times_,
            &hear_,  &forget_, &heard_,  &read_, &edit_, &reset_,   &leave_, &inherit_, &bequeath_};
  }
  void reset_all() {
    for (auto* statement : all()) (*statement)->reset();
  }

  void remember_identity() {
    struct stat about {};
    if (stat(path_.c_str(), &about) == 0) identity_ = {about.st_dev, about.st_ino};
  }
  /// Who writes into a file that has no name any more keeps nothing.
  void check_identity() const {
    struct stat about {};
    if (stat(path_.c_str(), &about) != 0 || identity_ != std::pair(about.st_dev, about.st_ino))
      throw std::runtime_error(
          "was removed or replaced while it was in use; see that it or a copy is there, then stop all nodes "
          "and start them again");
  }

  static Generation generation_in(const Statement& row, int column) {
    return {row.number(column), static_cast<std::uint32_t>(row.number(column + 1)),
            node_of(row.text(column + 2), row.number(column + 3))};
  }

  Answer judge(const Claim& claim) {
    Answer answer;
    const auto uid = claim.uid.str();
    const auto& [epoch, restarts, node] = claim.generation;
    if (!claim_->with(uid).step()) {
      if (living_->with(claim.id).step()) {
        answer.outcome = Outcome::taken;
        return answer;
      }
      insert_
          ->with(uid, claim.id, Blob{*claim.spec}, epoch, std::uint64_t{restarts}, node.name(),
                 node.incarnation(), ++last_change_, std::uint64_t{0})
          .run();
      answer.bookmark = {static_cast<std::uint64_t>(sqlite3_last_insert_rowid(db_->get())), last_change_};
      return answer;
    }
    const auto latest = generation_in(*claim_, 1);
    if (claim_->number(7) != 0) {
      answer.outcome = Outcome::erased;
    } else if (claim.generation < latest) {
      answer.outcome = Outcome::outdated;
      answer.generation = latest;
    } else {
      answer.revision = claim_->number(5);
      if (!claim_->is_null(6)) answer.record = bytes_of(claim_->text(6));
      answer.bookmark = {claim_->number(8), claim_->number(9)};
      if (claim.generation == latest) return answer;
      answer.bookmark.change = ++last_change_;
      take_->with(epoch, std::uint64_t{restarts}, node.name(), node.incarnation(), last_change_, uid).run();
    }
    return answer;
  }

  Answer judge(const Save& save) {
    const auto uid = uid_texts_.of(save.uid);
    save_at_->with(save.revision, Blob{*save.record}, now_, save.bookmark.row, save.bookmark.change, uid)
        .run();
    if (db_->changed() == 1) return {};
    const auto& [epoch, restarts, node] = save.generation;
    save_
        ->with(save.revision, Blob{*save.record}, now_, uid, epoch, std::uint64_t{restarts}, node.name(),
               node.incarnation(), save.revision)
        .run();
    Answer answer;
    if (db_->changed() == 1) return answer;
    const bool lives = claim_->with(uid).step() && claim_->number(7) == 0;
    const bool outdated = lives && !(generation_in(*claim_, 1) < save.generation);
    answer.outcome = outdated ? Outcome::outdated : Outcome::erased;
    if (outdated) answer.generation = generation_in(*claim_, 1);
    return answer;
  }

  Answer judge(const Erase& erase) {
    const auto uid = erase.uid.str();
    if (!claim_->with(uid).step()) {
      const std::uint64_t none = 0;
      insert_
          ->with(uid, erase.id, Blob{*erase.spec}, none, none, std::string_view(), none, ++last_change_,
                 std::uint64_t{1})
          .run();
    } else if (claim_->number(7) == 0) {
      erase_->with(++last_change_, uid).run();
    }
    return {};
  }

  Answer judge(const Look& look) {
    Answer answer;
    times_->with(look.node.name(), look.node.incarnation()).step();
    // A clock that was set back must neither keep ended nodes alive nor make this one look silent.
    const auto newest = times_->number(1);
    if (newest > now_ + behind_) behind_ = newest - now_;
    const auto now = now_ + behind_;
    answer.server = rewinds_.count(look.node, {times_->number(0), newest, now});
    hear_->with(look.node.name(), look.node.incarnation(), now).run();
    forget_->with(now - static_cast<std::uint64_t>(Referee::kAlive.count())).run();
    heard_->with();
    while (heard_->step()) answer.alive.push_back(node_of(heard_->text(0), heard_->number(1)));
    answer.upto = look.since;
    news_->with(look.since, std::uint64_t{Referee::kRowsOfALook + 1});
    while (news_->step()) {
      if (answer.rows.size() == Referee::kRowsOfALook) {
        answer.more = true;
        continue;
      }
      answer.rows.push_back({uid_of(news_->text(0)), std::string(news_->text(1)), bytes_of(news_->text(2)),
                             generation_in(*news_, 3), news_->number(7) != 0});
      answer.upto = news_->number(8);
    }
    return answer;
  }

  Answer judge(const Read& read) {
    Answer answer;
    read_->with(read.from, std::uint64_t{read.most} + 1);
    while (read_->step()) {
      answer.more = answer.rows.size() == read.most;
      if (answer.more) continue;
      auto& row = answer.rows.emplace_back(Row{uid_of(read_->text(0)), std::string(read_->text(1)),
                                               bytes_of(read_->text(2)), generation_in(*read_, 3)});
      row.revision = read_->number(7);
      if (read_->is_null(8)) continue;
      row.record = bytes_of(read_->text(8));
      row.saved = read_->number(9);
    }
    return answer;
  }

  Answer judge(const Edit& edit) {
    edit_->with(Blob{*edit.spec}, edit.uid.str()).run();
    return {};
  }

  Answer judge(const Reset& reset) {
    if (!living_->with(reset.id).step()) return {.outcome = Outcome::unknown};
    if (uid_of(living_->text(0)) != reset.uid || living_->number(1) != reset.epoch)
      return {.outcome = Outcome::outdated, .generation = generation_in(*living_, 1)};
    reset_->with(++last_change_, reset.id).run();
    return {};
  }

  /// The old row is erased first: only one of an id may live.
  Answer judge(const Renew& renew) {
    Answer answer;
    const auto uid = renew.uid.str();
    const auto heir = renew.heir.str();
    if (claim_->with(heir).step()) return answer;
    if (!claim_->with(uid).step() || claim_->number(7) != 0) {
      answer.outcome = Outcome::erased;
      return answer;
    }
    leave_->with(++last_change_, uid).run();
    inherit_->with(heir, Blob{*renew.spec}, ++last_change_, uid).run();
    bequeath_->with(uid).run();
    return answer;
  }

  Answer judge(const ReadNotes& read) {
    Answer answer;
    Statement notes(*db_, "SELECT name, value FROM about WHERE substr(name, 1, length(?1)) = ?1");
    for (notes.with(read.prefix); notes.step();) answer.notes.emplace(notes.text(0), notes.text(1));
    return answer;
  }

  Answer judge(const PutNote& put) {
    auto answer = compare_note(put, judge(ReadNotes{put.name}).notes[put.name]);
    if (answer.outcome != Outcome::done) return answer;
    if (put.value.empty())
      Statement(*db_, "DELETE FROM about WHERE name = ?").with(put.name).run();
    else
      Statement(*db_, "INSERT OR REPLACE INTO about VALUES (?, ?)").with(put.name, put.value).run();
    return answer;
  }

  const std::string path_;
  std::string id_{};
  FileLock lock_;
  std::optional<Sqlite> db_{};
  std::pair<dev_t, ino_t> identity_{};
  std::uint64_t now_ = 0;     ///< of this batch
  std::uint64_t behind_ = 0;  ///< how far this clock is behind the times in the table of nodes
  std::uint64_t last_change_ = 0;
  Rewinds rewinds_{};
  UidTexts uid_texts_{};
  Prepared claim_{}, living_{}, insert_{}, take_{}, save_{}, save_at_{}, erase_{};
  Prepared news_{}, times_{}, hear_{}, forget_{}, heard_{}, read_{}, edit_{}, reset_{};
  Prepared leave_{}, inherit_{}, bequeath_{};
};

}  // namespace

Result<std::unique_ptr<Backend>> open_sqlite(const std::string& path, const std::string& hub_id) try {
  if (auto fit = check_place(path); !fit) return fit.error();
  return std::unique_ptr<Backend>(std::make_unique<SqliteBackend>(path, hub_id));
} catch (const std::exception& e) {
  return {is_passing(e) ? ErrorCode::system : ErrorCode::invalid, "store: " + path + ": " + e.what()};
}

}  // namespace processhub::store
