#include "core/store/sqlite/sqlite_store.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <optional>
#include <system_error>
#include <utility>

#include "core/base/clock.hpp"
#include "core/store/backend.hpp"
#include "core/store/sqlite/file_modes.hpp"
#include "core/store/sqlite/log_limit.hpp"
#include "core/store/sqlite/sqlite.hpp"
#include "core/store/sqlite/sqlite_rules.hpp"
#include "core/store/sqlite/store_file.hpp"

namespace processhub::store {

namespace {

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

/// As Backend::carry_out() reports it. An operator may repair a trigger, or the page of a row.
ErrorCode code_of_failure(const std::exception& e) {
  const auto* error = dynamic_cast<const SqliteError*>(&e);
  const int extended = error != nullptr ? error->code() : SQLITE_OK;
  const int code = extended & 0xff;
  if (extended == SQLITE_CONSTRAINT_TRIGGER || code == SQLITE_CORRUPT) return ErrorCode::refused;
  const bool lies_in_value = code == SQLITE_TOOBIG || code == SQLITE_CONSTRAINT || code == SQLITE_MISMATCH;
  return lies_in_value ? ErrorCode::invalid : ErrorCode::unknown;
}

/// A reader of a write-ahead log holds up no writer, and needs no lock.
class SqliteSnapshot final : public Snapshot {
 public:
  explicit SqliteSnapshot(const std::string& path) : db_(path, SQLITE_OPEN_READONLY) {
    db_.run("BEGIN");
    rules_.begin();
  }
  Answer read(const Request& request) override { return rules_.judge(request); }

 private:
  Sqlite db_;
  SqliteRules rules_{db_};
};

class SqliteReader final : public Reader {
 public:
  explicit SqliteReader(const std::string& path) : log_(path), db_(path, SQLITE_OPEN_READONLY) {
    constexpr int kStepsBetweenChecks = 1'000;
    sqlite3_progress_handler(db_.get(), kStepsBetweenChecks, &must_end, this);
  }
  void interrupt() override { is_interrupted_ = true; }
  Answer read(const Request& request) override {
    log_.await_reset(deadline, is_interrupted_);
    db_.run("BEGIN");
    rules_.begin();
    auto answer = rules_.judge(request);
    rules_.end(false);
    db_.run("ROLLBACK");
    return answer;
  }

 private:
  static int must_end(void* reader) {
    const auto& self = *static_cast<SqliteReader*>(reader);
    return self.is_interrupted_ || boot_now() > self.deadline ? 1 : 0;
  }

  std::atomic<bool> is_interrupted_{false};
  LogLimit log_;
  Sqlite db_;
  SqliteRules rules_{db_};
};

class SqliteBackend final : public Backend {
 public:
  SqliteBackend(std::string path, const std::string& hub_id, std::uint32_t format)
      : path_(std::move(path)), lock_(path_ + ".lock") {
    const FileLock::Held locked(lock_, kLockAtStart);
    db_.emplace(create_private_file(path_));
    id_ = prepare_file(*db_, hub_id, format);
    db_->run("PRAGMA cache_size = -65536");  // KiB; each key touches an index page of its own
    LogLimit::set_for_writer(*db_);
    format_ = static_cast<std::uint32_t>(db_->number("PRAGMA user_version"));
    remember_identity();
    rules_.emplace(*db_);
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
    rules_.reset();
    db_.reset();
  }

  std::string id() const override { return id_; }
  bool keeps_notes() const override { return true; }
  std::uint32_t format() const override { return format_; }
  void interrupt() override { lock_.interrupt(); }
  std::unique_ptr<Reader> open_reader() const override { return std::make_unique<SqliteReader>(path_); }
  Result<std::unique_ptr<Snapshot>> open_snapshot() const override {
    return std::unique_ptr<Snapshot>(std::make_unique<SqliteSnapshot>(path_));
  }

  Result<std::vector<Answer>> carry_out(const std::vector<Request>& batch) override try {
    const FileLock::Held locked(lock_, kLockForBatch);
    check_identity();
    const bool has_bulk = std::ranges::any_of(batch, is_bulk);
    if (has_bulk) empty_log();
    db_->run("BEGIN IMMEDIATE");
    try {
      rules_->begin();
      std::vector<Answer> answers;
      answers.reserve(batch.size());
      for (const auto& request : batch) answers.push_back(judge(request));
      rules_->end(true);
      db_->run("COMMIT");
      format_ = rules_->format();
      if (has_bulk) bulk_failure_.clear();
      return answers;
    } catch (const std::exception& e) {
      rules_->end(false);
      sqlite3_exec(db_->get(), "ROLLBACK", nullptr, nullptr, nullptr);
      if (!has_bulk) throw;
      bulk_failure_ = e.what();
      throw std::runtime_error(e.what());  // which has this batch retried next
    }
  } catch (const std::exception& e) {
    const auto code = code_of_failure(e);
    return {code, code == ErrorCode::invalid ? e.what() : path_ + ": " + e.what()};  // callers see it
  }

 private:
  /// A bulk request gets one attempt.
  Answer judge(const Request& request) {
    if (!bulk_failure_.empty() && is_one_of<Import>(request)) return Rejected{bulk_failure_};
    if (!bulk_failure_.empty() && is_one_of<Upgrade>(request) && rules_->format() < kLatestFormat)
      return Upgrade::Answer{Outcome::unknown, {}, bulk_failure_};
    return rules_->judge(request);
  }
  /// After a failed attempt this frees the disk, which takes no room if the log was empty before that
  /// attempt. A reader prevents it, and is not worth a wait.
  void empty_log() {
    sqlite3_busy_timeout(db_->get(), 0);
    sqlite3_wal_checkpoint_v2(db_->get(), nullptr, SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
    sqlite3_busy_timeout(db_->get(), Sqlite::kBusyTimeoutMs);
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
          "was removed or replaced while it was in use; put the file or a backup in place, then stop all "
          "nodes and start them again");
  }

  const std::string path_;
  std::string id_{};
  std::string bulk_failure_{};
  std::atomic<std::uint32_t> format_{1};
  FileLock lock_;
  std::optional<Sqlite> db_{};
  std::optional<SqliteRules> rules_{};
  std::pair<dev_t, ino_t> identity_{};
};

}  // namespace

Result<std::unique_ptr<Backend>> open_sqlite(const std::string& path, const std::string& hub_id,
                                             std::uint32_t format) try {
  if (auto fit = check_place(path); !fit) return fit.error();
  return std::unique_ptr<Backend>(std::make_unique<SqliteBackend>(path, hub_id, format));
} catch (const std::exception& e) {
  return {is_passing(e) ? ErrorCode::system : ErrorCode::invalid, "store: " + path + ": " + e.what()};
}

Result<std::unique_ptr<Snapshot>> snapshot_of_sqlite(const std::string& path,
                                                     const std::string& /*store_id*/) {
  return std::unique_ptr<Snapshot>(std::make_unique<SqliteSnapshot>(path));
}

}  // namespace processhub::store
