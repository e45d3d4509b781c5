#include "core/store/sqlite/schema.hpp"

#include <string>
#include <string_view>

namespace processhub::store {

namespace {

/// In `pattern`, @ stands for the table and # for the column.
void run_for_table(Sqlite& db, std::string_view pattern, std::string_view table,
                   std::string_view column = {}) {
  std::string sql;
  for (const char& c : pattern) sql += c == '@' ? table : c == '#' ? column : std::string_view(&c, 1);
  db.run(sql.c_str());
}

// A uid is a text, as people see it elsewhere. `changed` numbers what Look tells: not the saves.
constexpr const char* kTablesOfFormat1 = R"(
CREATE TABLE about (name TEXT PRIMARY KEY, value TEXT NOT NULL);
CREATE TABLE children (
  uid TEXT PRIMARY KEY, id TEXT NOT NULL, spec BLOB NOT NULL,
  epoch INTEGER NOT NULL, restarts INTEGER NOT NULL, node TEXT NOT NULL, incarnation INTEGER NOT NULL,
  revision INTEGER NOT NULL, record BLOB, saved INTEGER, changed INTEGER NOT NULL, erased INTEGER NOT NULL);
CREATE UNIQUE INDEX living ON children (id) WHERE erased = 0;
CREATE UNIQUE INDEX changes ON children (changed);
CREATE TABLE nodes (node TEXT, incarnation INTEGER, heard INTEGER NOT NULL, PRIMARY KEY (node, incarnation));
)";

constexpr const char* kTablesOfFormat2 = R"(
CREATE TABLE counters (name TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE leases (
  number INTEGER PRIMARY KEY, node TEXT NOT NULL, incarnation INTEGER NOT NULL, renewed INTEGER NOT NULL,
  batch INTEGER NOT NULL);
CREATE TABLE entities (
  id TEXT PRIMARY KEY, part INTEGER NOT NULL, lease INTEGER NOT NULL, activation INTEGER NOT NULL,
  lost INTEGER NOT NULL, revision INTEGER NOT NULL, saved INTEGER NOT NULL, due INTEGER, empty_since INTEGER,
  newest_call INTEGER NOT NULL, record BLOB) WITHOUT ROWID;
CREATE INDEX due_entities ON entities (due, id) WHERE due IS NOT NULL;
CREATE INDEX empty_entities ON entities (empty_since) WHERE empty_since IS NOT NULL;
CREATE TABLE sends (
  caller INTEGER, number INTEGER, settled INTEGER NOT NULL, added INTEGER NOT NULL, PRIMARY KEY (caller, number))
  WITHOUT ROWID;
CREATE TABLE entry_sets (
  number INTEGER PRIMARY KEY, owner TEXT, of_entity INTEGER NOT NULL, UNIQUE (owner, of_entity));
CREATE TABLE entries (
  entry_set INTEGER, table_number INTEGER, key BLOB, value BLOB NOT NULL,
  PRIMARY KEY (entry_set, table_number, key)) WITHOUT ROWID;
CREATE TABLE purged (origin TEXT PRIMARY KEY, counter INTEGER NOT NULL) WITHOUT ROWID;
CREATE INDEX tombstones ON children (changed) WHERE erased = 1;
UPDATE children SET saved = unixepoch() * 1000000 WHERE erased = 1;
)";
constexpr const char* kMessagesOfFormat2 = R"(
CREATE TABLE @ (
  part INTEGER, receiver TEXT, number INTEGER, tag TEXT NOT NULL, name TEXT NOT NULL, delay INTEGER NOT NULL,
  sent INTEGER NOT NULL, attempts INTEGER NOT NULL, retry_at INTEGER NOT NULL, error TEXT NOT NULL,
  body BLOB NOT NULL, PRIMARY KEY (part, receiver, number)) WITHOUT ROWID)";

// Every table with large values has a rowid. Without one, a search reads whole rows to compare their keys.
constexpr const char* kTablesOfFormat3 = R"(
ALTER TABLE entities RENAME TO old_entities;
CREATE TABLE entities (
  id TEXT NOT NULL PRIMARY KEY, part INTEGER NOT NULL, lease INTEGER NOT NULL, activation INTEGER NOT NULL,
  lost INTEGER NOT NULL, revision INTEGER NOT NULL, saved INTEGER NOT NULL, due INTEGER, empty_since INTEGER,
  newest_call INTEGER NOT NULL, record BLOB);
INSERT INTO entities SELECT * FROM old_entities;
DROP TABLE old_entities;
CREATE INDEX due_entities ON entities (due, id) WHERE due IS NOT NULL;
CREATE INDEX empty_entities ON entities (empty_since) WHERE empty_since IS NOT NULL;
ALTER TABLE entries RENAME TO old_entries;
CREATE TABLE entries (
  entry_set INTEGER NOT NULL, table_number INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL,
  PRIMARY KEY (entry_set, table_number, key));
INSERT INTO entries SELECT * FROM old_entries;
DROP TABLE old_entries;
CREATE INDEX old_sends ON sends (added);
DROP INDEX tombstones;
CREATE INDEX tombstones ON children (saved) WHERE erased = 1;
CREATE TABLE delayed_messages (
  part INTEGER NOT NULL, receiver TEXT NOT NULL, number INTEGER NOT NULL, tag TEXT NOT NULL, name TEXT NOT NULL,
  delay INTEGER NOT NULL, sent INTEGER NOT NULL, due INTEGER NOT NULL, reply_to TEXT, body BLOB NOT NULL,
  PRIMARY KEY (part, receiver, number));
CREATE INDEX due_messages ON delayed_messages (due, number, part);
CREATE TABLE inboxes (
  part INTEGER, receiver TEXT, waiting INTEGER NOT NULL DEFAULT 0, delayed INTEGER NOT NULL DEFAULT 0,
  stray INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (part, receiver)) WITHOUT ROWID;
INSERT INTO inboxes (part, receiver, waiting) SELECT part, receiver, count(*) FROM messages GROUP BY 1, 2;
CREATE INDEX polled_inboxes ON inboxes (stray, part, receiver) WHERE waiting > 0;
CREATE TABLE keys (
  part INTEGER NOT NULL, receiver TEXT NOT NULL, kind INTEGER NOT NULL, caller TEXT NOT NULL, key BLOB NOT NULL,
  request_hash INTEGER NOT NULL, outcome INTEGER NOT NULL, expires INTEGER NOT NULL, answer BLOB,
  PRIMARY KEY (part, receiver, kind, caller, key));
CREATE INDEX expiring_keys ON keys (expires);
CREATE TABLE views (
  part INTEGER NOT NULL, id TEXT NOT NULL, type TEXT NOT NULL, shape INTEGER NOT NULL, revision INTEGER NOT NULL,
  value TEXT NOT NULL, PRIMARY KEY (part, id));
CREATE INDEX views_of_type ON views (type, id);
)";

// The first rowid is that of the message that has waited longest.
constexpr const char* kMessagesOfFormat3 = R"(
ALTER TABLE @ RENAME TO old_@;
CREATE TABLE @ (
  part INTEGER NOT NULL, receiver TEXT NOT NULL, number INTEGER NOT NULL, tag TEXT NOT NULL, name TEXT NOT NULL,
  delay INTEGER NOT NULL, sent INTEGER NOT NULL, attempts INTEGER NOT NULL, retry_at INTEGER NOT NULL,
  error TEXT NOT NULL, reply_to TEXT,# body BLOB NOT NULL, PRIMARY KEY (part, receiver, number));
INSERT INTO @ (part, receiver, number, tag, name, delay, sent, attempts, retry_at, error, body)
  SELECT part, receiver, number, tag, name, delay, sent, attempts, retry_at, error, body FROM old_@ ORDER BY sent;
DROP TABLE old_@;
)";

// Triggers keep the counts, so that they stay right if somebody deletes messages with SQL.
constexpr const char* kTotalOfTable = R"(
INSERT INTO counters SELECT '@', count(*) FROM @;
CREATE TRIGGER @_total_up AFTER INSERT ON @ BEGIN
  UPDATE counters SET value = value + 1 WHERE name = '@';
END;
CREATE TRIGGER @_total_down AFTER DELETE ON @ BEGIN
  UPDATE counters SET value = value - 1 WHERE name = '@';
END;
)";
constexpr const char* kSizesOfInboxes = R"(
CREATE TRIGGER @_inbox_up AFTER INSERT ON @ BEGIN
  INSERT INTO inboxes (part, receiver, #) VALUES (new.part, new.receiver, 1)
    ON CONFLICT (part, receiver) DO UPDATE SET # = # + 1;
END;
CREATE TRIGGER @_inbox_down AFTER DELETE ON @ BEGIN
  DELETE FROM inboxes WHERE part = old.part AND receiver = old.receiver AND waiting + delayed = 1;
  UPDATE inboxes SET # = # - 1, stray = 0 WHERE part = old.part AND receiver = old.receiver;
END;
)";

void add_format_2(Sqlite& db) {
  db.run(kTablesOfFormat2);
  for (const auto* table : {"messages", "dead_letters"}) run_for_table(db, kMessagesOfFormat2, table);
}

void add_format_3(Sqlite& db) {
  db.run("PRAGMA legacy_alter_table = ON");  // a user's SQL views must not follow the renamed tables
  db.run(kTablesOfFormat3);
  run_for_table(db, kMessagesOfFormat3, "messages", " delayed_as INTEGER,");
  run_for_table(db, kMessagesOfFormat3, "dead_letters");
  db.run(
      "CREATE INDEX delivered_messages ON messages (part, receiver, delayed_as) WHERE delayed_as IS NOT "
      "NULL");
  for (const auto* table : {"messages", "dead_letters", "delayed_messages"})
    run_for_table(db, kTotalOfTable, table);
  run_for_table(db, kSizesOfInboxes, "messages", "waiting");
  run_for_table(db, kSizesOfInboxes, "delayed_messages", "delayed");
}

}  // namespace

void raise_format(Sqlite& db, std::uint32_t from, std::uint32_t to) {
  if (from < 1) db.run(kTablesOfFormat1);
  if (from < 2 && to >= 2) add_format_2(db);
  if (from < 3 && to >= 3) add_format_3(db);
  db.run(("PRAGMA user_version = " + std::to_string(to)).c_str());
}

}  // namespace processhub::store
