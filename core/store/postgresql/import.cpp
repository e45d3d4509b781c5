#include "core/store/postgresql/import.hpp"

#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "core/store/postgresql/batches.hpp"
#include "core/store/postgresql/schema.hpp"

namespace processhub::store {

namespace {

constexpr const char* kHasContents = R"sql(
SELECT EXISTS (TABLE processhub_entities) OR EXISTS (TABLE processhub_messages) OR EXISTS (TABLE processhub_dead_letters)
  /*3 OR EXISTS (TABLE processhub_delayed_messages) */)sql";

constexpr const char* kMoveToDeadLetters = R"sql(
WITH m AS (DELETE FROM processhub_messages RETURNING *) INSERT INTO processhub_dead_letters
SELECT part, receiver, number, tag, name, body, delay, sent, attempts, retry_at, error /*3 , reply_to */ FROM m)sql";

constexpr const char* kMoveToDelayed = R"sql(
WITH m AS (DELETE FROM processhub_messages WHERE delay <> 0 RETURNING *) INSERT INTO processhub_delayed_messages
SELECT part, receiver, number, tag, name, body, delay, sent, sent + least(delay, 1::bigint << 62), reply_to FROM m)sql";

/// Calls add(rows, one) for all, and `sql` for each few megabytes of them. `add` returns the bytes.
template <class T, class Add>
void insert_all(Connection& db, const char* sql, const BinaryRows& columns, const std::vector<T>& all,
                Add add) {
  constexpr std::size_t kOfARow = 100;
  for (auto next = all.begin(); next != all.end();) {
    auto rows = columns;
    for (std::size_t bytes = 0; next != all.end() && bytes < kPageBytes; ++next)
      bytes += kOfARow + add(rows, *next);
    db.ask(sql, binary_values(rows));
  }
}

void insert_entities(Connection& db, const std::vector<Contents::Owner>& owners) {
  using enum BinaryList::Kind;
  insert_all(
      db,
      "INSERT INTO processhub_entities SELECT 0, 0, 1, least(nullif(saved, 0), processhub_now()), "
      "nullif(due, 0), "
      "NULL, 0, part, false, id, record FROM unnest($1::text[], $2::bigint[], $3::bigint[], $4::bytea[], "
      "$5::bigint[]) e (id, part, due, record, saved)",
      {text, int8, int8, bytea, int8}, owners, [](BinaryRows& rows, const Contents::Owner& owner) {
        if (!owner.uid)
          rows.add(owner.id, partition_of(owner.id), owner.next_reminder, owner.record, owner.saved);
        return owner.uid ? 0 : owner.record->size();
      });
  db.run(
      "DELETE FROM processhub_counters WHERE name = 'entities'; "
      "INSERT INTO processhub_counters SELECT 'entities', 0, count(*) FROM processhub_entities");
}

void insert_entries(Connection& db, const std::vector<Contents::Owner>& owners) {
  using enum BinaryList::Kind;
  insert_all(db,
             "INSERT INTO processhub_entry_sets (owner, of_entity) "
             "SELECT unnest($1::text[]), unnest($2::bigint[]) = 1",
             {text, int8}, owners, [](BinaryRows& rows, const Contents::Owner& owner) {
               if (!owner.entries.empty()) rows.add(owner.id, !owner.uid);
               return owner.id.size();
             });
  std::vector<std::pair<const Contents::Owner*, const TableEntry*>> entries;
  for (const auto& owner : owners)
    for (const auto& entry : owner.entries) entries.emplace_back(&owner, &entry);
  constexpr const char* kInsert = R"sql(
INSERT INTO processhub_entries
SELECT (SELECT number FROM processhub_entry_sets WHERE owner = id AND of_entity = (is_entity = 1)), t, k, v
FROM unnest($1::text[], $2::bigint[], $3::bigint[], $4::bytea[], $5::bytea[]) e (id, is_entity, t, k, v))sql";
  insert_all(db, kInsert, {text, int8, int8, bytea, bytea}, entries, [](BinaryRows& rows, const auto& one) {
    const auto& [owner, entry] = one;
    rows.add(owner->id, !owner->uid, entry->table, entry->key, entry->value);
    return owner->id.size() + entry->key.size() + entry->value.value_or(Bytes()).size();
  });
}

void insert_messages(Connection& db, std::uint32_t format, const std::vector<Message>& messages) {
  using enum BinaryList::Kind;
  constexpr const char* kInsert = R"sql(
INSERT INTO processhub_messages (part, receiver, tag, name, body, delay, sent, attempts, error /*3 , reply_to */)
SELECT part, receiver, tag, name, body, delay, sent, attempts, error /*3 , nullif(origin, '') */
FROM unnest($1::bigint[], $2::text[], $3::text[], $4::text[], $5::bytea[], $6::bigint[], $7::bigint[], $8::bigint[],
  $9::text[], $10::text[]) m (part, receiver, tag, name, body, delay, sent, attempts, error, origin))sql";
  insert_all(db, for_format(kInsert, format).c_str(),
             {int8, text, text, text, bytea, int8, int8, int8, text, text}, messages,
             [](BinaryRows& rows, const Message& m) {
               rows.add(partition_of(m.receiver), m.receiver, m.tag, m.name, m.body, m.delay, m.sent,
                        m.attempts, m.error, m.origin);
               return m.body.size();
             });
}

void insert_keys_and_views(Connection& db, const Contents& contents) {
  using enum BinaryList::Kind;
  constexpr const char* kKeys = R"sql(
INSERT INTO processhub_keys SELECT * FROM unnest($1::bigint[], $2::text[], $3::bigint[], $4::text[], $5::bytea[],
  $6::bigint[], $7::bigint[], $8::bytea[], $9::bigint[])
ON CONFLICT (part, receiver, kind, caller, key) DO UPDATE SET request_hash = EXCLUDED.request_hash,
  outcome = EXCLUDED.outcome, answer = EXCLUDED.answer, expires = EXCLUDED.expires)sql";
  insert_all(db, kKeys, {int8, text, int8, text, bytea, int8, int8, bytea, int8}, contents.keys,
             [](BinaryRows& rows, const KeyRow& row) {
               const auto& key = row.key;
               rows.add(partition_of(row.receiver), row.receiver, row.of_send, key.name.caller, key.name.key,
                        key.request, static_cast<std::uint64_t>(key.outcome), key.answer, row.expires);
               return row.receiver.size() + key.name.key.size() + key.answer.size();
             });
  constexpr const char* kViews = R"sql(
INSERT INTO processhub_views SELECT part, id, type, shape, 1, value::jsonb
FROM unnest($1::bigint[], $2::text[], $3::text[], $4::bigint[], $5::text[]) v (part, id, type, shape, value)
ON CONFLICT (part, id) DO UPDATE SET type = EXCLUDED.type, shape = EXCLUDED.shape, revision = 1, value = EXCLUDED.value)sql";
  insert_all(db, kViews, {int8, text, text, int8, text}, contents.views,
             [](BinaryRows& rows, const View& view) {
               rows.add(partition_of(view.id), view.id, view.type, view.shape, view.json);
               return view.id.size() + view.json.size();
             });
}

/// Returns the id of one that lives already; empty: all were inserted.
std::string insert_children(Connection& db, std::uint32_t format,
                            const std::vector<Contents::Owner>& owners) {
  for (auto next = owners.begin(); next != owners.end();) {
    Cases cases;
    std::vector<const std::string*> ids;
    for (std::size_t bytes = 0; next != owners.end() && bytes < kPageBytes && ids.size() < 1'000; ++next) {
      if (!next->uid) continue;
      const Generation first{1, 0, next->uid.origin};
      cases.add(Claim{next->uid, next->id, next->spec, first});
      if (next->record) cases.add(Save{next->uid, first, 1, next->record});
      ids.insert(ids.end(), next->record ? 2 : 1, &next->id);
      bytes += next->spec->size() + (next->record ? next->record->size() : 0);
    }
    if (ids.empty()) break;
    constexpr const char* kJudge = R"sql(
SELECT at FROM processhub_judge($1, $2, $3, $4, $5, $6, $7, $8, $9, 2 /*3 , 3 */) WHERE verdict <> 0)sql";
    const auto refused = db.ask(for_format(kJudge, format), cases.take());
    if (refused.count() != 0) return *ids.at(refused.number(0, 0) - 1);
  }
  return {};
}

Import::Answer import_in_transaction(Connection& db, std::uint32_t format, const Contents& contents) {
  db.run("SET LOCAL enable_seqscan = off; SET LOCAL jit = off");  // the statistics are those of empty tables
  db.run(
      "SET LOCAL lock_timeout = '2s'; SET LOCAL plan_cache_mode = force_custom_plan; "
      "LOCK TABLE processhub_messages, processhub_entities IN EXCLUSIVE MODE; "
      "DELETE FROM processhub_entities WHERE empty_since IS NOT NULL AND "
      "lease NOT IN (SELECT number FROM processhub_leases)");
  if (db.ask("UPDATE processhub_counters SET value = $1 WHERE name = 'import' AND value <> $1 RETURNING 1",
             binary_values(contents.name))
          .count() == 0)
    return {};
  if (db.holds(for_format(kHasContents, format))) return {.outcome = Outcome::taken};
  insert_entities(db, contents.owners);
  insert_messages(db, format, contents.dead_letters);  // which numbers them
  db.run(for_format(kMoveToDeadLetters, format));
  insert_messages(db, format, contents.messages);
  if (format >= 3) db.run(kMoveToDelayed);
  if (auto living = insert_children(db, format, contents.owners); !living.empty())
    return {Outcome::taken, std::move(living)};
  insert_entries(db, contents.owners);
  insert_keys_and_views(db, contents);
  return {};
}

}  // namespace

Import::Answer import_contents(Connection& db, std::uint32_t format, const Contents& contents) try {
  if (contents.needs_format_3() && format < 3) return {.outcome = Outcome::conflict};
  db.run("BEGIN");
  auto answer = import_in_transaction(db, format, contents);
  db.run(answer.outcome == Outcome::done ? "COMMIT" : "ROLLBACK");
  db.await_standby();
  db.finish();
  return answer;
} catch (const LockedOut&) {
  throw std::runtime_error("another session holds a lock on the store's tables");
}

/// An attempt that is still committing has locked the row.
bool is_imported(Connection& db, const Contents& contents) {
  db.always_await_standby();
  const auto names = db.ask("SELECT value FROM processhub_counters WHERE name = 'import' FOR SHARE");
  return names.count() == 1 && names.number(0, 0) == contents.name;
}

}  // namespace processhub::store
