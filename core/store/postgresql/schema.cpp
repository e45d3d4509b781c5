#include "core/store/postgresql/schema.hpp"

#include <algorithm>
#include <map>
#include <stdexcept>
#include <string_view>

#include "core/store/postgresql/binary_list.hpp"
#include "core/store/postgresql/counts_sql.hpp"
#include "core/store/postgresql/format_2_sql.hpp"
#include "core/store/postgresql/format_3_sql.hpp"
#include "core/store/postgresql/keys_and_views_sql.hpp"
#include "core/store/postgresql/tables.hpp"

namespace processhub::store {

namespace {

/// Each format has these two with one more parameter, so that a node that does not know it fails at once
/// instead of at its next poll.
constexpr const char* kEndFormat = R"sql(
SET LOCAL lock_timeout = '2s';
SET LOCAL statement_timeout = 0;
LOCK TABLE processhub_children IN EXCLUSIVE MODE;
DROP FUNCTION IF EXISTS processhub_write;
DROP FUNCTION processhub_judge;
)sql";

/// Whoever may write children may write the rest.
constexpr const char* kGrantToWriters = R"sql(
DO $$ DECLARE role text; BEGIN
  FOR role IN SELECT CASE WHEN grantee = 0 THEN 'PUBLIC' ELSE grantee::regrole::text END
      FROM pg_class, aclexplode(relacl) WHERE oid = 'processhub_children'::regclass AND privilege_type = 'UPDATE' LOOP
    EXECUTE 'GRANT SELECT, INSERT, UPDATE, DELETE ON processhub_children, processhub_counters, processhub_leases, '
      'processhub_entities, processhub_messages, processhub_dead_letters, processhub_sends, processhub_entry_sets, '
      'processhub_entries, processhub_purged /*3 , processhub_fences, processhub_delayed_messages, '
      'processhub_inbox_sizes, processhub_keys, processhub_views */ TO ' || role;
    EXECUTE (SELECT 'GRANT EXECUTE ON FUNCTION ' || string_agg(oid::regprocedure::text, ', ') || ' TO ' || role FROM pg_proc
      WHERE starts_with(proname, 'processhub_') AND pg_function_is_visible(oid) AND pg_has_role(proowner, 'USAGE'));
  END LOOP;
END $$;
)sql";

/// A start must not read large tables, so it compares with a sample; the repair reads all. A role that may
/// not read a sequence draws a number by an insert that is rolled back.
constexpr const char* kCheckSequences = R"sql(
DO $$
DECLARE
  t record;
  used bigint;
  drawn bigint;
  repairs text[];
  is_behind boolean := false;
BEGIN
  SET LOCAL synchronous_commit = off;
  FOR t IN SELECT *, pg_get_serial_sequence(name, 'number') AS sequence FROM (VALUES
      ('processhub_messages', $v$0, '', DEFAULT, '', '', '', 0, 0$v$, ARRAY['number FROM processhub_messages',
        'number FROM processhub_dead_letters' /*3 , 'number FROM processhub_delayed_messages' */]),
      ('processhub_leases', $v$DEFAULT, '', 0, 0, 0$v$, ARRAY['number FROM processhub_leases',
        'lease FROM processhub_entities' /*3 , 'lease FROM processhub_fences' */]),
      ('processhub_entry_sets', 'DEFAULT, NULL, false', ARRAY['max(number) FROM processhub_entry_sets'])
    ) v (name, blank, uses)
  LOOP
    repairs := repairs || format('setval(%L, (SELECT max(n) FROM (SELECT nextval(%1$L) UNION ALL SELECT %s) used (n)))',
      t.sequence, array_to_string(t.uses, ' UNION ALL SELECT '));
    EXECUTE format('SELECT coalesce(max(n), 0) FROM ((SELECT %s LIMIT 10000)) used (n)',
      array_to_string(t.uses, ' LIMIT 10000) UNION ALL (SELECT ')) INTO used;
    CONTINUE WHEN used = 0;
    drawn := CASE WHEN has_sequence_privilege(t.sequence, 'SELECT, USAGE') THEN pg_sequence_last_value(t.sequence) END;
    IF drawn IS NULL AND has_sequence_privilege(t.sequence, 'SELECT') THEN
      EXECUTE 'SELECT last_value - 1 FROM ' || t.sequence INTO drawn;
    ELSIF drawn IS NULL THEN
      BEGIN
        EXECUTE format('INSERT INTO %s VALUES (%s) RETURNING number - 1', t.name, t.blank) INTO drawn;
        RAISE unique_violation;
      EXCEPTION WHEN unique_violation THEN NULL;
      END;
    END IF;
    is_behind := is_behind OR coalesce(drawn, 0) < used;
  END LOOP;
  IF is_behind THEN
    RAISE USING ERRCODE = 'PH001', MESSAGE = 'its sequences are behind its tables, as after a move by '
      'logical replication; as their owner run: SELECT ' || array_to_string(repairs, ', ') || ';';
  END IF;
END $$)sql";

std::string script_for(std::string sql, std::uint32_t format) {
  constexpr std::string_view kSettings = "PLPGSQL";
  for (auto at = sql.find(kSettings); at != std::string::npos; at = sql.find(kSettings, at))
    sql.replace(at, kSettings.size(), kPostgresqlFunctionSettings);
  return for_format(std::move(sql), format);
}

std::string functions_of_format_3() {
  return std::string(kPostgresqlDropEarlierForms) + kPostgresqlCountFunctions +
         kPostgresqlEntityFunctionsOfFormat3 + kPostgresqlCommitOfFormat3 +
         kPostgresqlMessageFunctionsOfFormat3 + kPostgresqlStrayFunctions + kPostgresqlFunctionsWithoutKeys +
         kPostgresqlKeyAndViewFunctions + kPostgresqlPurge +
         "COMMENT ON FUNCTION processhub_commit IS 'rules " + std::to_string(kPostgresqlRevision) + "';";
}

std::string functions_are_old() {
  constexpr const char* kRevision = R"sql(
SELECT coalesce(substring(obj_description(to_regproc('processhub_commit'), 'pg_proc') FROM 'rules (\d+)')::int, 0))sql";
  return kRevision + (" < " + std::to_string(kPostgresqlRevision));
}

std::string functions_of_format_2() {
  return std::string(kPostgresqlEntityFunctions) + kPostgresqlCommit + kPostgresqlMessageFunctions +
         kPostgresqlPurge;
}

/// pg_restore --clean drops only what its dump has. The last two conditions show that the older tables were
/// replaced, and that nobody has merely edited the format.
constexpr const char* kHasLeftovers = R"sql(
SELECT CASE (SELECT value FROM processhub_about WHERE name = 'format')
  WHEN '1' THEN to_regclass('processhub_entities') IS NOT NULL AND to_regclass('processhub_tombstones') IS NULL
  WHEN '2' THEN to_regclass('processhub_keys') IS NOT NULL AND to_regclass('processhub_polled_messages') IS NULL
  ELSE false END)sql";

/// All functions go, because some leftovers overload those of the dump.
std::string script_against_leftovers(std::uint32_t format) {
  std::string sql = R"sql(
SET LOCAL statement_timeout = 0;
LOCK TABLE processhub_about IN EXCLUSIVE MODE;
DO $$ DECLARE function regprocedure; BEGIN
  IF NOT (HAS_LEFTOVERS) THEN RAISE 'another node has dropped them'; END IF;
  DROP TABLE IF EXISTS processhub_delayed_messages, processhub_inbox_sizes, processhub_fences, processhub_keys,
    processhub_views;
  IF (SELECT value = '1' FROM processhub_about WHERE name = 'format') THEN
    DROP TABLE IF EXISTS processhub_counters, processhub_leases, processhub_entities, processhub_messages,
      processhub_dead_letters, processhub_sends, processhub_entry_sets, processhub_entries, processhub_purged;
  END IF;
  FOR function IN SELECT oid FROM pg_proc WHERE
      pronamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'processhub_about'::regclass) AND
      proname ~ ('^processhub_(' || OUR_FUNCTIONS || ')$') /*2 AND proname <> 'processhub_now' */ LOOP
    EXECUTE 'DROP FUNCTION ' || function;
  END LOOP;
END $$;
)sql";
  const auto all = kPostgresqlJudge + (kPostgresqlWrite + functions_of_format_2()) + functions_of_format_3();
  constexpr std::string_view kDefinition = "FUNCTION processhub_";
  std::string names = "'now";
  for (auto at = all.find(kDefinition); at != std::string::npos; at = all.find(kDefinition, at)) {
    at += kDefinition.size();
    names += '|' + all.substr(at, all.find_first_of("( ", at) - at);
  }
  for (const auto& [name, text] : {std::pair<std::string_view, std::string>("HAS_LEFTOVERS", kHasLeftovers),
                                   {"OUR_FUNCTIONS", names + '\''}})
    sql.replace(sql.find(name), name.size(), text);
  sql.append(kPostgresqlJudge).append(kPostgresqlWrite);
  return script_for(format < 2 ? sql : sql + functions_of_format_2() + kGrantToWriters, format);
}

std::string upgrade_script(std::uint32_t from, std::uint32_t to) {
  const auto step = [&](std::uint32_t format, const std::string& changes) {
    if (format <= from || format > to) return std::string();
    return script_for(kEndFormat + changes + kPostgresqlJudge + kPostgresqlWrite + kGrantToWriters, format);
  };
  return step(2, kPostgresqlTablesOfFormat2 + functions_of_format_2()) +
         step(3, kPostgresqlTablesOfFormat3 + functions_of_format_3() + kPostgresqlTriggers);
}

/// Throws if this role lacks a right that a node needs.
void check_rights(Connection& db, std::uint32_t format) {
  auto lacking = db.ask(kPostgresqlLackingRights);
  if (lacking.count() == 0 && format >= 2)
    lacking = db.ask(for_format(kPostgresqlLackingRightsOfFormat2, format));
  if (lacking.count() != 0)
    throw std::runtime_error("this role lacks the right " + std::string(lacking.text(0, 0)));
  if (db.holds(kPostgresqlLacksIdentity) && db.holds(kPostgresqlCannotAddIdentity))
    throw std::runtime_error(
        "processhub_changes is published and cannot be updated; as its owner run: ALTER TABLE "
        "processhub_changes REPLICA IDENTITY FULL");
}

void refuse_later(std::uint64_t format) {
  if (format > kLatestFormat)
    throw std::runtime_error("the tables were written by a later version (format " + std::to_string(format) +
                             "); this version supports format " + std::to_string(kLatestFormat));
}

/// Throws for the tables of another hub or of a later version.
std::string id_in(Connection& db, const std::string& hub_id) {
  std::string id;
  const auto about = db.ask("SELECT name, value FROM processhub_about");
  for (int row = 0; row < about.count(); ++row) {
    const auto name = about.text(row, 0);
    const std::string value(about.text(row, 1));
    if (name == "store") id = value;
    if (name == "format") refuse_later(about.number(row, 1));
    if (name == "hub_id" && value != hub_id)
      throw std::runtime_error("the tables belong to the hub '" + value + "'");
  }
  return id;
}

/// Only the owner may, and another node may do it at the same time.
void try_if(Connection& db, const std::string& condition, const std::string& change) try {
  if (db.holds(condition)) db.run(change);
} catch (const std::runtime_error&) {
  if (!db.is_open()) throw;
}

std::vector<NodeId> nodes_not_ready(Connection& db, const Upgrade& upgrade) {
  const auto alive = db.ask(
      "SELECT node, incarnation FROM processhub_nodes WHERE node <> '' AND "
      "heard >= extract(epoch FROM clock_timestamp()) * 1000000 - $1::bigint",
      binary_values(kAliveTime));
  std::vector<NodeId> nodes;
  for (int row = 0; row < alive.count(); ++row)
    if (const auto node = node_of(alive.text(row, 0), alive.number(row, 1));
        std::ranges::count(upgrade.ready, node) == 0)
      nodes.push_back(node);
  return nodes;
}

/// The transactions with a lock that an upgrade would wait for. A node's batch ends soon, unlike its export,
/// and autovacuum gives way.
std::map<std::string, std::string> obstacles_to_upgrade(Connection& db) try {
  const auto rows = db.ask(R"sql(
SELECT DISTINCT virtualtransaction, format('pid %s (%s)', pid, application_name) FROM pg_locks JOIN pg_stat_activity USING (pid)
WHERE datname = current_database() AND granted AND usesysid IS NOT NULL AND
  (application_name <> 'processhub' OR xact_start < now() - interval '2 s') AND
  (relation IN (to_regclass('processhub_messages'), to_regclass('processhub_dead_letters')) OR
   relation IN (to_regclass('processhub_children'), to_regclass('processhub_entities')) AND mode <> 'AccessShareLock'))sql");
  std::map<std::string, std::string> sessions;
  for (int row = 0; row < rows.count(); ++row) sessions.emplace(rows.text(row, 0), rows.text(row, 1));
  return sessions;
} catch (const StatementRefused&) {
  return {};  // the role may not read pg_locks
}

/// Names a session that is an obstacle for longer than a short statement; empty if there is none.
std::string why_upgrade_would_wait(Connection& db) {
  const auto before = obstacles_to_upgrade(db);
  if (before.empty()) return {};
  db.ask("SELECT pg_sleep(0.1)");
  for (const auto& [transaction, session] : obstacles_to_upgrade(db))
    if (before.contains(transaction))
      return "its tables are locked by " + session + "; try again when that transaction has ended";
  return {};
}

}  // namespace

std::string for_format(std::string sql, std::uint32_t format) {
  for (auto at = sql.find("/*"); at != std::string::npos; at = sql.find("/*", at)) {
    const auto end = sql.find("*/", at);
    if (static_cast<std::uint32_t>(sql.at(at + 2) - '0') <= format)
      sql.erase(end, 2).erase(at, 3);
    else
      sql.erase(at, end + 2 - at);
  }
  return sql;
}

bool has_tables(Connection& db) { return db.holds("SELECT to_regclass('processhub_about') IS NOT NULL"); }

/// Statements that are sent together are one transaction. With BEGIN, a pooler in statement mode would close
/// the connection at an error.
void make_tables(Connection& db, const std::string& hub_id, std::uint32_t format) try {
  db.run(std::string(kPostgresqlTables) + kPostgresqlJudge + kPostgresqlWrite +
         "INSERT INTO processhub_about VALUES ('hub_id', " + db.quoted(hub_id) + "), ('store', " +
         db.quoted(fresh_name()) + "), ('format', '1');" + upgrade_script(1, format));
} catch (const std::runtime_error&) {
  if (!db.is_open() || !has_tables(db)) throw;  // else another node has made them at the same time
}

std::string check_tables(Connection& db, const std::string& hub_id) {
  auto id = id_in(db, hub_id);
  const auto format = read_format(db, id);
  // Leftovers overload the functions that it asks about, and only their owner can start on them.
  if (format == kLatestFormat || !db.holds(kHasLeftovers)) check_rights(db, format);
  check_sequences(db, format);
  return id;
}

void check_sequences(Connection& db, std::uint32_t format) {
  if (format >= 2) db.run(for_format(kCheckSequences, format));
}

void queue_format(Connection& db, const std::string& store_id, std::uint32_t& format) {
  db.queue(
      "SELECT value FROM processhub_about WHERE name = 'format' AND "
      "EXISTS (SELECT FROM processhub_about WHERE name = 'store' AND value = $1)",
      {store_id}, [&format](const Rows& rows) {
        if (rows.count() != 1)
          throw std::runtime_error(
              "the database holds a different store than when this node started; restore the original store, "
              "or restart the node");
        refuse_later(rows.number(0, 0));
        format = static_cast<std::uint32_t>(rows.number(0, 0));
      });
}

std::uint32_t read_format(Connection& db, const std::string& store_id) {
  std::uint32_t format = 0;
  queue_format(db, store_id, format);
  db.finish();
  return format;
}

bool drop_leftovers(Connection& db, std::uint32_t format) {
  if (format == kLatestFormat || !db.holds(kHasLeftovers)) return false;
  try {
    db.run(script_against_leftovers(format));
  } catch (const std::runtime_error& e) {
    if (!db.is_open()) throw;
    if (!db.holds(kHasLeftovers)) return false;
    throw std::runtime_error("a backup of format " + std::to_string(format) +
                             " was restored over newer tables, which this role cannot drop (" + e.what() +
                             "); start one node with the role that owns them");
  }
  return true;
}

void update_functions(Connection& db, std::uint32_t format) {
  try_if(db, kPostgresqlJudgeIsOld, for_format(kPostgresqlJudge, format));
  try_if(db, kPostgresqlWriteIsOld, for_format(kPostgresqlWrite, format));
  try_if(db, kPostgresqlLacksIdentity, kPostgresqlAddIdentity);
  if (format >= 3)
    try_if(db, functions_are_old(), script_for(functions_of_format_3() + kGrantToWriters, format));
}

void refuse_old_functions(Connection& db) {
  if (db.holds(functions_are_old()))
    throw StatementRefused(
        "the functions in the database are too old for keys, views, expiry and the callers of sends; start "
        "one node with the role "
        "that owns them");
}

Upgrade::Answer upgrade_tables(Connection& db, const std::string& store_id, const Upgrade& upgrade) {
  if (const auto format = read_format(db, store_id); format < kLatestFormat) {
    if (auto nodes = nodes_not_ready(db, upgrade); !nodes.empty())
      return {.outcome = Outcome::taken, .not_ready = std::move(nodes)};
    // The saves of all nodes would queue behind an upgrade that waits for a lock.
    if (const auto why = why_upgrade_would_wait(db); !why.empty())
      return {.outcome = Outcome::unknown, .failure = why};
    try {
      db.run(upgrade_script(format, kLatestFormat));
    } catch (const std::runtime_error& e) {
      if (!db.is_open()) throw;
      if (read_format(db, store_id) < kLatestFormat) {  // else another node has done it meanwhile
        const auto why = why_upgrade_would_wait(db);
        return {.outcome = Outcome::unknown, .failure = e.what() + (why.empty() ? "" : "; " + why)};
      }
    }
  }
  db.await_standby();
  db.finish();
  return {};
}

}  // namespace processhub::store
