#include "core/store/postgresql/locked_rows.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "core/store/postgresql/binary_list.hpp"

namespace processhub::store {

namespace {

constexpr std::chrono::seconds kLocksLikely{10};

constexpr const char* kLockedChildren = R"sql(
SELECT unnest(ARRAY[uid, id]) FROM (SELECT uid, id FROM processhub_children WHERE uid = ANY($1)
  UNION SELECT uid, id FROM processhub_children WHERE id = ANY($1) AND NOT erased) c
WHERE NOT EXISTS (SELECT FROM processhub_children WHERE uid = c.uid FOR NO KEY UPDATE SKIP LOCKED))sql";

constexpr const char* kLockedEntities = R"sql(
SELECT id FROM processhub_entities e WHERE id = ANY($1) AND
  NOT EXISTS (SELECT FROM processhub_entities WHERE id = e.id FOR NO KEY UPDATE SKIP LOCKED))sql";

constexpr const char* kLockedMessages = R"sql(
SELECT id FROM unnest($1::text[], $2::bigint[], $3::bigint[]) t (id, p, n)
WHERE (SELECT true FROM processhub_messages WHERE (part, receiver, number) = (p, id, n)) AND
  NOT EXISTS (SELECT FROM processhub_messages WHERE (part, receiver, number) = (p, id, n) FOR UPDATE SKIP LOCKED))sql";

/// The messages that a stop with the number n may discard.
constexpr const char* kLockedDelayed = R"sql(
SELECT id FROM unnest($1::text[], $2::bigint[], $3::bigint[]) t (id, p, n)
WHERE (SELECT true FROM processhub_delayed_messages d WHERE part = p AND receiver = id AND number < n AND NOT EXISTS (
    SELECT FROM processhub_delayed_messages WHERE (part, receiver, number) = (p, id, d.number) FOR UPDATE SKIP LOCKED) LIMIT 1)
  OR (SELECT true FROM processhub_messages m WHERE part::int = p AND receiver || '' = id AND delayed_as < n AND
    number + 0 > n AND NOT EXISTS (
    SELECT FROM processhub_messages WHERE (part, receiver, number) = (p, id, m.number) FOR UPDATE SKIP LOCKED) LIMIT 1))sql";

constexpr const char* kLockedEntries = R"sql(
SELECT id FROM unnest($1::text[], $2::bigint[], $3::bytea[]) e (id, t, k) JOIN processhub_entry_sets ON owner = id
WHERE (SELECT true FROM processhub_entries WHERE (entry_set, table_number, key) = (number, t, k)) AND NOT EXISTS (
  SELECT FROM processhub_entries WHERE (entry_set, table_number, key) = (number, t, k) FOR UPDATE SKIP LOCKED))sql";

constexpr const char* kLockedViews = R"sql(
SELECT i FROM unnest($1::text[], $2::bigint[]) t (i, p) WHERE (SELECT true FROM processhub_views WHERE (part, id) = (p, i)) AND
  NOT EXISTS (SELECT FROM processhub_views WHERE (part, id) = (p, i) FOR UPDATE SKIP LOCKED))sql";

/// The first message that is a second overdue. It is tested for a lock only if it has the number $1.
constexpr const char* kOverdueMessage = R"sql(
SELECT number, receiver, CASE WHEN number = $1 THEN NOT EXISTS (SELECT FROM processhub_delayed_messages
    WHERE (part, receiver, number) = (d.part, d.receiver, d.number) FOR UPDATE SKIP LOCKED) END,
  (SELECT format(' by pid %s (%s)', pid, application_name) FROM pg_stat_activity WHERE backend_xid = d.holder LIMIT 1)
FROM (SELECT part, receiver, number, due, xmax AS holder FROM processhub_delayed_messages WHERE due > 0
      ORDER BY due, number LIMIT 1) d WHERE due < processhub_now() - 1000000)sql";

/// Sessions of other programs that keep nodes from writing.
constexpr const char* kPostgresqlLockHolders = R"(
SELECT DISTINCT pid, application_name FROM pg_locks l JOIN pg_stat_activity a USING (pid)
WHERE a.datname = current_database() AND l.relation IN (to_regclass('processhub_children'), to_regclass('processhub_changes'),
    to_regclass('processhub_entities'), to_regclass('processhub_messages'), to_regclass('processhub_delayed_messages'),
    to_regclass('processhub_views'), to_regclass('processhub_keys'))
  AND l.granted AND l.mode NOT IN ('AccessShareLock', 'ShareUpdateExclusiveLock') AND application_name <> 'processhub'
ORDER BY pid LIMIT 3
)";

/// The uids and ids whose rows it writes.
std::vector<std::string> written_by(const Request& request) {
  std::vector<std::string> names;
  std::visit(
      [&names]<class R>(const R& one) {
        if constexpr (IsOneOf<R, Commit, Activate, Release>) {
          names.push_back(one.by.id);
          if (!one.by.is_entity()) names.push_back(one.by.uid.str());
        }
        if constexpr (IsOneOf<R, Claim, Erase, Reset, Postpone>) names.push_back(one.id);
        if constexpr (requires { one.uid; })
          if (one.uid) names.push_back(one.uid.str());
        if constexpr (requires { one.heir; }) names.push_back(one.heir.str());
      },
      request);
  std::erase_if(names, [](const std::string& name) { return !is_text(name); });
  return names;
}

/// The receivers whose delayed messages are discarded, each with its partition and the number of the stop.
Connection::Values stops_among(const Tasks& tasks) {
  BinaryRows stops{BinaryList::text, BinaryList::int8, BinaryList::int8};
  const auto add = [&stops](const std::string& id, std::uint64_t below) {
    if (below != 0 && is_text(id)) stops.add(id, partition_of(id), below);
  };
  for (const auto& task : tasks) {
    if (const auto* commit = std::get_if<Commit>(task.request))
      add(commit->by.id, commit->changes->drops_delayed_below);
    if (const auto* erase = std::get_if<Erase>(task.request)) add(erase->id, kLastNumber);
    if (const auto* reset = std::get_if<Reset>(task.request)) add(reset->id, kLastNumber);
  }
  return binary_values(stops);
}

std::set<std::string> find_locked(Connection& db, std::uint32_t format, const Tasks& tasks) {
  using enum BinaryList::Kind;
  BinaryRows names{text};
  BinaryRows messages{text, int8, int8};
  BinaryRows entries{text, int8, bytea};
  BinaryRows views{text, int8};
  bool writes = false;
  for (const auto& task : tasks) {
    for (const auto& name : written_by(*task.request)) {
      names.add(name);
      writes = true;
    }
    if (const auto* postpone = std::get_if<Postpone>(task.request))
      messages.add(postpone->id, partition_of(postpone->id), postpone->message.number);
    if (const auto* commit = std::get_if<Commit>(task.request)) {
      const auto& id = commit->by.id;
      for (const auto& taken : commit->changes->taken) messages.add(id, partition_of(id), taken.number);
      for (const auto& entry : commit->changes->entries) entries.add(id, entry.table, entry.key);
      if (commit->changes->view) views.add(id, partition_of(id));
    }
  }
  std::set<std::string> locked;
  if (!writes) return locked;
  const auto collect = [&locked](const Rows& rows) {
    for (int row = 0; row < rows.count(); ++row) locked.emplace(rows.text(row, 0));
  };
  const auto all_names = binary_values(names);
  db.plan_by_keys();
  db.queue("SELECT set_config('synchronous_commit', 'off', true)");  // the search changes nothing
  db.queue(kLockedChildren, all_names, collect);
  if (format >= 2) {
    db.queue(kLockedEntities, all_names, collect);
    db.queue(kLockedMessages, binary_values(messages), collect);
    db.queue(kLockedEntries, binary_values(entries), collect);
  }
  if (format >= 3) {
    db.queue(kLockedDelayed, stops_among(tasks), collect);
    db.queue(kLockedViews, binary_values(views), collect);
  }
  db.finish();
  return locked;
}

}  // namespace

bool LockedRows::set_aside(Connection& db, std::uint32_t format, Tasks& tasks) {
  auto locked = find_locked(db, format, tasks);
  if (locked.empty()) return false;
  likely_until_ = std::chrono::steady_clock::now() + kLocksLikely;
  const auto why = describe_lock(db);
  for (const auto& task : tasks) {
    const auto names = written_by(*task.request);
    if (std::ranges::none_of(names, [&](const std::string& name) { return locked.contains(name); })) continue;
    locked.insert(names.begin(), names.end());  // so that no later write overtakes this one
    *task.answer = Locked{why};
  }
  return std::erase_if(tasks, [](const Task& task) { return holds_alternative<Locked>(*task.answer); }) != 0;
}

void LockedRows::queue_overdue(Connection& db, Look::Answer& answer) {
  db.queue(kOverdueMessage, binary_values(overdue_), [this, &answer](const Rows& rows) {
    overdue_ = rows.count() != 0 ? rows.number(0, 0) : 0;
    if (overdue_ == 0 || rows.text(0, 2) != "t") return;
    answer.findings.push_back({"store_refuses",
                               "a delayed message for '" + std::string(rows.text(0, 1)) +
                                   "' is overdue, because its row is locked" + std::string(rows.text(0, 3)),
                               "end the transaction that holds the lock"});
  });
}

void end_stalled_sessions(Connection& db) try {
  db.ask(R"sql(
SELECT pg_terminate_backend(pid) FROM pg_stat_activity
WHERE application_name = 'processhub' AND usename = session_user AND datname = current_database() AND
  backend_xid IS NOT NULL AND wait_event_type = 'Client' AND state_change < now() - interval '10 s')sql");
} catch (const StatementRefused&) {
  return;  // the role may not
}

std::string describe_lock(Connection& db) {
  std::string why = "it waits for a lock";
  try {
    const auto holders = db.ask(kPostgresqlLockHolders);
    for (int row = 0; row < holders.count(); ++row)
      why += (row == 0 ? "; its tables are locked by pid " : ", ") + std::string(holders.text(row, 0)) +
             " (" + std::string(holders.text(row, 1)) + ")";
  } catch (const std::exception&) {
    return why;  // the role may not read pg_locks
  }
  return why;
}

}  // namespace processhub::store
