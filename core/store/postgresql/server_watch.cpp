#include "core/store/postgresql/server_watch.hpp"

#include <algorithm>
#include <utility>

namespace processhub::store {

namespace {

/// When the server started, whether a crash, or a failover, can lose a commit. An unavailable standby may
/// have left its slot. A reader of logical replication, which is connected to a database, is no standby.
constexpr const char* kServerRisks = R"sql(
SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,
  'off' IN (current_setting('fsync'), current_setting('synchronous_commit')),
  (EXISTS (SELECT FROM pg_stat_replication r WHERE application_name <> 'pg_basebackup' AND
           NOT EXISTS (SELECT FROM pg_stat_activity a WHERE a.pid = r.pid AND a.datid IS NOT NULL)) OR
   EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'physical' AND NOT temporary)) AND
    (current_setting('synchronous_standby_names') = '' OR current_setting('synchronous_commit') = 'local'),
  current_setting('server_encoding'))sql";

// These two use only columns that every role can see.
constexpr const char* kBackgroundProcesses = R"sql(
SELECT extract(epoch FROM stats_reset), pid
FROM pg_stat_bgwriter LEFT JOIN pg_stat_activity ON datid IS NULL AND usesysid IS NULL)sql";

constexpr const char* kOldestSnapshot = R"sql(
SELECT held, pg_stat_get_tuples_deleted(to_regclass('processhub_messages')), who FROM (
  SELECT unnest(ARRAY[backend_xmin, backend_xid]), format('the transaction of pid %s (%s)', pid, application_name),
    backend_xid FROM pg_stat_activity WHERE coalesce(datname = current_database(), true) AND pid <> pg_backend_pid() AND
    pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
  UNION ALL SELECT xmin, 'the replication slot ' || slot_name, NULL FROM pg_replication_slots
  UNION ALL SELECT transaction, 'the prepared transaction ' || gid, transaction FROM pg_prepared_xacts
) holders (held, who, own) WHERE held IS NOT NULL ORDER BY age(held) DESC, (held = own) IS NOT TRUE LIMIT 1)sql";

// A snapshot is reported once it has lasted for both.
constexpr std::uint64_t kOldSnapshotPolls = 3;
constexpr std::uint64_t kOldSnapshotMessages = 5'000;

}  // namespace

void ServerWatch::queue(Connection& db, Look::Answer& answer) {
  db.queue(kBackgroundProcesses, {}, [this](const Rows& rows) { count_crashes(rows); });
  db.queue(kServerRisks, {}, [this, &answer](const Rows& rows) {
    answer.server = rows.number(0, 0) + crashes_;
    if (rows.text(0, 1) == "t") answer.risk = "fsync or synchronous_commit is off";
    if (rows.text(0, 2) == "t") answer.risk = "it has a standby that commits do not wait for";
    if (rows.text(0, 3) != "UTF8")
      answer.findings.push_back(
          {"store_encoding",
           "the database has the encoding " + std::string(rows.text(0, 3)) +
               ", so SQL sees garbled text in ids and views",
           "create a database with ENCODING 'UTF8', and move the data with hubctl export and import"});
  });
  db.queue(kOldestSnapshot, {}, [this, &answer](const Rows& rows) { check_horizon(rows, answer); });
}

/// A server that recovers from the crash of one process keeps its time of start. It resets its statistics,
/// as an administrator may, but it also replaces all its other processes.
void ServerWatch::count_crashes(const Rows& rows) {
  const auto before = std::exchange(processes_, {});
  for (int row = 0; row < rows.count(); ++row)
    if (const auto pid = rows.number(row, 1); pid != 0) processes_.insert(pid);
  const bool is_reset = std::exchange(statistics_reset_, rows.text(0, 0)) != rows.text(0, 0);
  if (is_reset && std::ranges::none_of(before, [this](auto pid) { return processes_.contains(pid); }))
    ++crashes_;
}

void ServerWatch::check_horizon(const Rows& rows, Look::Answer& answer) {
  if (rows.count() == 0) {
    horizon_ = {};
    return;
  }
  const auto deleted = rows.number(0, 1);
  if (rows.text(0, 0) != horizon_.xid || deleted < horizon_.deleted)
    horizon_ = {std::string(rows.text(0, 0)), deleted};
  if (horizon_.polls++ < kOldSnapshotPolls || deleted - horizon_.deleted < kOldSnapshotMessages) return;
  answer.findings.push_back(
      {"store_old_snapshot",
       std::string(rows.text(0, 2)) +
           " keeps PostgreSQL from removing handled messages, so inboxes get slower",
       "end it, or run long reports and dumps on a standby without hot_standby_feedback"});
}

}  // namespace processhub::store
