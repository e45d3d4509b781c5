#include "core/store/postgresql/single_requests.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/api/sending.hpp"
#include "core/base/check.hpp"
#include "core/base/clock.hpp"
#include "core/base/hex.hpp"
#include "core/store/postgresql/batched_requests.hpp"
#include "core/store/postgresql/batches.hpp"
#include "core/store/postgresql/binary_list.hpp"
#include "core/store/postgresql/leases.hpp"
#include "core/store/postgresql/schema.hpp"
#include "core/store/tables.hpp"

namespace processhub::store {

namespace {

/// `column` of the rows that begin within the bytes of a page, in this order; else NULL.
std::string within_page(const std::string& column, const std::string& order) {
  return "CASE WHEN coalesce(sum(octet_length(" + column + ")) OVER (ORDER BY " + order +
         " ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING), 0) < " + std::to_string(kPageBytes) + " THEN " +
         column + " END";
}

std::uint64_t part_or_first(const std::string& id) { return id.empty() ? 0 : partition_of(id); }

std::vector<std::string> ids_in(const Rows& rows) {
  std::vector<std::string> ids(static_cast<std::size_t>(rows.count()));
  for (int row = 0; auto& id : ids) id = rows.text(row++, 0);
  return ids;
}

/// Queues the statements of one request.
template <class R>
struct Statements {
  Connection& db;
  std::uint32_t format;
  AnswerTo<R>& answer;

  template <class Fill>
  void add(const std::string& sql, const Connection::Values& values, Fill fill) const {
    db.queue(for_format(sql, format), values, [fill, &to = answer](const Rows& rows) { fill(rows, to); });
  }
};

void single(const Statements<Read>& out, const Read& read) {
  if (!is_text(read.from)) return;
  constexpr const char* kSql = R"sql(
SELECT uid, id, spec, epoch, restarts, node, incarnation, revision, record, saved FROM processhub_children
WHERE id >= $1 AND NOT erased ORDER BY id LIMIT $2::bigint + 1)sql";
  out.add(kSql, binary_values(read.from, read.most), [&read](const Rows& rows, auto& answer) {
    answer.more = rows.count() > static_cast<int>(read.most);
    for (int row = 0; row < rows.count() - (answer.more ? 1 : 0); ++row)
      answer.rows.push_back({uid_of(rows.text(row, 0)), std::string(rows.text(row, 1)), rows.bytes(row, 2),
                             rows.generation(row, 3), false, rows.number(row, 7), rows.number(row, 9),
                             rows.bytes(row, 8)});
  });
}

/// With the same limits as processhub_judge.
void lock_change_feed(Connection& db) {
  db.await_standby();
  db.limit_lock_waits("1s");
  db.queue("SELECT FROM processhub_changes FOR UPDATE");
  db.limit_lock_waits("100ms");
}

/// The condition is outside processhub_judge, which only its owner can update.
void single(const Statements<Erase>& out, const Erase& erase) {
  constexpr const char* kSql = R"sql(
SELECT processhub_judge($1, $2, $3, $4, $5, $6, $7, $8, $9 /*2 , 2 */ /*3 , 3 */)
WHERE NOT EXISTS (SELECT FROM processhub_children WHERE uid = $10 AND revision <> 0 AND NOT erased))sql";
  PH_CHECK(erase.only_if_unsaved);
  lock_change_feed(out.db);
  out.db.queue("SELECT FROM processhub_children WHERE uid = $1 FOR NO KEY UPDATE", {erase.uid.str()});
  Cases cases;
  cases.add(erase);
  auto values = cases.take();
  values.push_back(erase.uid.str());
  out.add(kSql, values, [](const Rows& judged, auto& answer) {
    if (judged.count() == 0) answer.outcome = Outcome::outdated;
  });
}

/// One statement sees the rows as they were before it: the record goes over while its old row loses it.
void single(const Statements<Renew>& out, const Renew& renew) {
  constexpr const char* kSql = R"sql(
WITH old AS MATERIALIZED (SELECT * FROM processhub_children WHERE uid = $1 AND NOT erased AND
    NOT EXISTS (SELECT FROM processhub_children WHERE uid = $2) FOR UPDATE),
  number AS (UPDATE processhub_changes SET last = last + 2 WHERE EXISTS (SELECT FROM old) RETURNING last),
  gone AS (UPDATE processhub_children c SET erased = true, record = NULL, changed = number.last - 1,
    saved = extract(epoch FROM clock_timestamp()) * 1000000 FROM old, number WHERE c.uid = old.uid RETURNING c.uid)
INSERT INTO processhub_children
SELECT $2, old.id, $3::bytea, 0, 0, '', 0, old.revision, old.record, old.saved, number.last, false FROM old, number, gone)sql";
  lock_change_feed(out.db);
  out.db.queue(kSql, {renew.uid.str(), renew.heir.str(), *renew.spec});
  out.add("SELECT FROM processhub_children WHERE uid = $1", {renew.heir.str()},
          [](const Rows& heir, auto& answer) {
            if (heir.count() == 0) answer.outcome = Outcome::erased;
          });
}

/// An edit with a version. The last twelve bytes of two such specs compare as their versions do.
void single(const Statements<Edit>& out, const Edit& edit) {
  constexpr const char* kSql = R"sql(
WITH old AS MATERIALIZED (SELECT FROM processhub_children WHERE uid = $1 AND NOT erased AND
    (substr(spec, length(spec) - 11, 4) <> substr($3::bytea, 1, 4) OR substr(spec, length(spec) - 11) < $3::bytea)),
  number AS (UPDATE processhub_changes SET last = last + 1 WHERE EXISTS (SELECT FROM old) RETURNING last)
UPDATE processhub_children SET spec = $2::bytea, changed = number.last FROM number WHERE uid = $1)sql";
  lock_change_feed(out.db);
  out.db.queue(kSql, {edit.uid.str(), *edit.spec, with_spec_version({}, spec_version(*edit.spec))});
  out.add("SELECT spec FROM processhub_children WHERE uid = $1 AND NOT erased", {edit.uid.str()},
          [spec = edit.spec](const Rows& stored, auto& answer) {
            if (stored.count() != 0) answer = judge_edit(*spec, *stored.bytes(0, 0));
          });
}

void single(const Statements<KeepLease>& out, const KeepLease& keep) {
  queue_renewal(out.db, keep, out.answer);
}

void single(const Statements<ListEntries>& out, const ListEntries& list) {
  const auto sql = "SELECT number, owner, of_entity, table_number, key, " +
                   within_page("value", "number, table_number, key") + R"sql(
FROM (SELECT * FROM processhub_entry_sets s, LATERAL (SELECT * FROM processhub_entries WHERE entry_set = s.number AND
      (table_number, key) > (CASE s.number WHEN $1::bigint THEN $2::bigint ELSE -1 END, $3)
    ORDER BY table_number, key LIMIT $4::bigint + 1) e
  WHERE s.number >= $1 AND owner || '' IS NOT NULL ORDER BY number, table_number, key LIMIT $4 + 1) page
ORDER BY number, table_number, key)sql";
  out.db.queue("SELECT set_config('enable_sort', 'off', true)");  // which would read all later sets
  out.add(
      sql, binary_values(list.set, list.table, list.key, list.most), [&list](const Rows& rows, auto& answer) {
        PageLimit page(list.most);
        auto& sets = answer.entry_sets;
        for (int row = 0; row < rows.count(); ++row) {
          const auto value = rows.bytes(row, 5);
          if (!page.takes(value ? value->size() : 0)) break;
          if (sets.empty() || sets.back().number != rows.number(row, 0))
            sets.push_back({rows.number(row, 0), std::string(rows.text(row, 1)), rows.text(row, 2) == "t"});
          ++sets.back().entries;
          answer.entries.push_back(
              {static_cast<std::uint32_t>(rows.number(row, 3)), *rows.bytes(row, 4), *value});
        }
        answer.more = page.more();
      });
  out.db.queue("SELECT set_config('enable_sort', NULL, true)");
}

/// For the rows that the statement deletes as `dead` and `waiting`.
std::string answer_dropped() {
  constexpr std::size_t kUpToLabel = 6;
  std::string after_label;
  append_hex(after_label, dropped_body({}).substr(kUpToLabel));
  return "INSERT INTO processhub_messages (part, receiver, tag, name, body, delay, sent) "
         "SELECT (origin ->> 'reply_hash')::bigint % " +
         std::to_string(kPartitions) + ", origin ->> 'reply_to', '" + std::string(kDroppedTag) +
         "' || tag, '" + std::string(kAnswerMessage) +
         "', decode('93db', 'hex') || int4send(octet_length(label)) || label || decode('" + after_label +
         R"sql(', 'hex'),
  0, processhub_now()
FROM (SELECT tag, reply_to::json AS origin FROM dead UNION ALL SELECT tag, reply_to::json FROM waiting) dropped,
  convert_to(origin ->> 'label', 'UTF8') label WHERE origin ->> 'reply_to' <> '')sql";
}

void single(const Statements<Resolve>& out, const Resolve& resolve) {
  const bool has_key = resolve.number != 0;
  const std::string which = has_key ? " WHERE tag = $1 AND receiver = $2 AND part = $3 AND number = $4"
                                    : " WHERE tag = $1 AND $2 IN ('', receiver)";
  const auto unless_dead = which + " AND NOT EXISTS (TABLE dead)";
  const auto delayed = " FROM processhub_delayed_messages" + unless_dead + " AND NOT EXISTS (TABLE waiting)";
  auto sql = "WITH dead AS (DELETE FROM processhub_dead_letters" + which + " RETURNING *), ";
  if (resolve.retry) {
    const std::string columns = "part, receiver, tag, name, body, delay, sent, error /*3 , reply_to */";
    sql += "again AS (INSERT INTO processhub_messages (" + columns + ") SELECT " + columns + " FROM dead), ";
    sql += "waiting AS (UPDATE processhub_messages SET retry_at = 0" + unless_dead + " RETURNING receiver) ";
    sql += "/*3 , delayed AS (SELECT receiver" + delayed + ") */";
  } else {
    sql += "waiting AS (DELETE FROM processhub_messages" + unless_dead + " RETURNING *) ";
    if (out.format >= 3) sql += ", answered AS (" + answer_dropped() + ") ";
    sql += "/*3 , delayed AS (DELETE" + delayed + " RETURNING receiver) */";
  }
  sql +=
      " SELECT receiver FROM dead UNION ALL SELECT receiver FROM waiting /*3 UNION ALL TABLE delayed */ "
      "LIMIT 1";
  auto values = binary_values(resolve.tag, resolve.receiver, partition_of(resolve.receiver), resolve.number);
  if (!has_key) values.resize(2);
  out.db.always_await_standby();
  out.add(sql, values, [](const Rows& rows, auto& answer) {
    if (rows.count() == 0) answer.outcome = Outcome::unknown;
    if (rows.count() != 0) answer.receiver = rows.text(0, 0);
  });
}

void read_clock(const auto& out) {
  out.add("SELECT processhub_now()", {},
          [](const Rows& rows, auto& answer) { answer.now = rows.number(0, 0); });
}

void single(const Statements<ListMessages>& out, const ListMessages& list) {
  const std::string order = "part, receiver, number";
  const auto first = " ORDER BY " + order + " LIMIT $4::bigint + 1";
  const auto page_of = [&](const std::string& table, const std::string& columns) {
    return "(SELECT part, " + columns + (out.format >= 3 ? ", reply_to" : ", ''::text AS reply_to") +
           " FROM processhub_" + table + " WHERE (" + order + ") > ($1, $2, $3)" + first + ")";
  };
  auto pages = page_of(list.dead ? "dead_letters" : "messages", kMessageColumns);
  if (!list.dead && out.format >= 3)
    pages += " UNION ALL " +
             page_of("delayed_messages", "receiver, number, tag, name, body, delay, sent, 0, 0, ''");
  const auto sql = "SELECT receiver, number, tag, name, " + within_page("body", order) +
                   ", delay, sent, attempts, retry_at, error, reply_to FROM (" + pages + ") page" + first;
  const auto values =
      binary_values(part_or_first(list.after_receiver), list.after_receiver, list.after_number, list.most);
  out.add(sql, values, [&list](const Rows& rows, auto& answer) {
    PageLimit page(list.most);
    for (int row = 0; row < rows.count(); ++row)
      if (auto message = message_in(rows, row, 0); page.takes(message.body.size()))
        answer.messages.push_back(std::move(message));
    answer.more = page.more();
  });
  read_clock(out);
}

void single(const Statements<ListEntities>& out, const ListEntities& list) {
  const auto sql = "SELECT id, revision, saved, node, incarnation, " +
                   (list.with_records ? within_page("record", "id") : "NULL") + R"sql(
FROM (SELECT * FROM processhub_entities WHERE id >= $1 AND empty_since IS NULL ORDER BY id LIMIT $2::bigint + 1) page
LEFT JOIN processhub_leases ON number = lease ORDER BY id)sql";
  const auto from = std::max(list.prefix, id_after(list.after));
  out.add(sql, binary_values(from, list.most), [&list](const Rows& rows, auto& answer) {
    PageLimit page(list.most);
    for (int row = 0; row < rows.count() && rows.text(row, 0).starts_with(list.prefix); ++row) {
      const auto record = rows.bytes(row, 5);
      if (!page.takes(record ? record->size() : 0)) break;
      answer.rows.push_back({.id = std::string(rows.text(row, 0)),
                             .generation = {0, 0, node_of(rows.text(row, 3), rows.number(row, 4))},
                             .revision = rows.number(row, 1),
                             .saved = rows.number(row, 2),
                             .record = record});
    }
    answer.more = page.more();
  });
  read_clock(out);
}

void single(const Statements<FindReceivers>& out, const FindReceivers& find) {
  if (find.strays && out.format < 3) return;
  auto values =
      binary_values(*find.partitions, part_or_first(find.after), find.after, std::uint64_t{find.most} + 1);
  if (out.format >= 3) values.push_back(binary_value(find.strays));
  out.add("SELECT processhub_receivers($1, $2, $3, $4 /*3 , $5::bigint = 1 */)", values,
          [&find](const Rows& rows, auto& answer) {
            answer.ids = ids_in(rows);
            answer.more = answer.ids.size() > find.most;
            if (answer.more) answer.ids.pop_back();
          });
}

void single(const Statements<MarkStrays>& out, const MarkStrays& mark) {
  if (out.format < 3) return;
  BinaryRows ids{BinaryList::text, BinaryList::int8};
  for (const auto& id : mark.ids) ids.add(id, partition_of(id));
  out.add("SELECT processhub_mark_strays($1, $2, $3::bigint = 1)", binary_values(ids, mark.stray),
          [](const Rows& rows, auto& answer) { answer.ids = ids_in(rows); });
}

/// Messages that are due but locked are left to the next poll.
void single(const Statements<DeliverDue>& out, const DeliverDue& deliver) {
  if (out.format < 3) return;
  const auto values = binary_values(*deliver.partitions, deliver.most, kPageBytes, kWakeAhead);
  out.add("SELECT * FROM processhub_deliver($1, $2, $3, $4)", values, [](const Rows& rows, auto& answer) {
    answer.ids = ids_in(rows);
    answer.ids.pop_back();
    answer.more = rows.text(rows.count() - 1, 1) == "0" && !answer.ids.empty();
    answer.next_in = rows.number(rows.count() - 1, 1);
  });
}

void single(const Statements<FindDue>& out, const FindDue& find) {
  constexpr const char* kSql = R"sql(
SELECT id, due FROM processhub_entities WHERE due <= $1 AND (due, id) > ($2, $3) AND substr($4, part + 1, 1) = '1'
ORDER BY due, id LIMIT $5)sql";
  const auto values =
      binary_values(wall_clock_us() + kWakeAhead, find.after_due, find.after, *find.partitions, find.most);
  out.add(kSql, values, [&find](const Rows& rows, auto& answer) {
    answer.ids = ids_in(rows);
    if (rows.count() != 0) answer.last_due = rows.number(rows.count() - 1, 1);
    answer.more = answer.ids.size() == find.most;
  });
}

void single(const Statements<Purge>& out, const Purge& purge) {
  auto values = binary_values(purge.tombstone_age, purge.age, purge.rows, kEntriesPage);
  if (out.format >= 3) values.push_back(binary_number(wall_clock_us()));
  out.db.always_await_standby();
  out.add("SELECT * FROM processhub_purge($1, $2, $3, $4 /*3 , $5 */)", values,
          [](const Rows& rows, auto& answer) {
            answer = {.tombstones = rows.number(0, 0), .more = rows.text(0, 1) == "t"};
          });
  // As Transactions::forgotten_calls().
  out.add(
      "UPDATE processhub_counters SET value = $1::bigint - $2::bigint WHERE name = 'forgotten' AND value > "
      "$1::bigint + $3::bigint",
      binary_values(wall_clock_us(), kRetention, kClockSlack), [](const Rows&, auto&) {});
  if (out.format < 3) return;
  constexpr const char* kKeys = R"sql(
WITH gone AS (DELETE FROM processhub_keys WHERE ctid = ANY(ARRAY(SELECT ctid FROM processhub_keys
  WHERE expires <= (SELECT processhub_now()) ORDER BY expires LIMIT $1 FOR UPDATE SKIP LOCKED)) RETURNING 1)
SELECT count(*) FROM gone)sql";
  out.add(kKeys, binary_values(purge.rows), [&purge](const Rows& rows, auto& answer) {
    answer.more = answer.more || rows.number(0, 0) == purge.rows;
  });
}

/// The first row begins with the number of entities that were examined, and the last id.
std::string next_range(const EntityRange& range, const Rows& rows) {
  return std::string(range.most != 0 && rows.number(0, 0) == range.most ? rows.text(0, 1) : "");
}

void single(const Statements<Expire>& out, const Expire& expire) {
  if (out.format < 3) return;
  const auto& range = expire.range;
  out.add("SELECT * FROM processhub_expire($1, $2, $3, $4, $5)",
          binary_values(range.low(), range.high(), range.most, expire.age, wall_clock_us()),
          [&range](const Rows& rows, auto& answer) {
            answer.next = next_range(range, rows);
            answer.cleared = rows.number(0, 2);
          });
}

/// The lock checks the revision again, so no save has come since the view was read. The last row is none of
/// the ids.
void single(const Statements<EraseEnded>& out, const EraseEnded& erase) {
  if (out.format < 3) return;
  constexpr const char* kSql = R"sql(
WITH ended AS MATERIALIZED (SELECT n, e.* FROM unnest($1::text[]) WITH ORDINALITY t (asked, n), LATERAL (
    SELECT id, part, revision, saved + $2 - (SELECT processhub_now()) AS wait FROM processhub_entities
    WHERE id = asked AND lease = 0 AND empty_since IS NULL LIMIT 1) e
  WHERE wait <= $3 AND (SELECT value ->> 'status' FROM processhub_views v WHERE v.part = e.part AND v.id = e.id)
      IN ('completed', 'failed', 'cancelled') AND
    (SELECT true FROM processhub_messages m WHERE m.part = e.part AND receiver = e.id LIMIT 1) IS NULL),
  locked AS MATERIALIZED (SELECT d.* FROM ended d, LATERAL (SELECT FROM processhub_entities e
    WHERE e.id = d.id AND (e.lease, e.revision) = (0, d.revision) AND empty_since IS NULL
    FOR NO KEY UPDATE SKIP LOCKED) l WHERE wait <= 0),
  cleared AS (UPDATE processhub_entities SET record = NULL, due = NULL, empty_since = processhub_now(),
    newest_call = coalesce(nullif(newest_call, 0), greatest($4 - (processhub_now() - saved), 0))
    WHERE id = ANY(ARRAY(SELECT id FROM locked))),
  dropped AS (UPDATE processhub_entry_sets SET owner = NULL WHERE owner = ANY(ARRAY(SELECT id FROM locked)) AND of_entity)
SELECT n, n IN (SELECT n FROM locked), NULL FROM ended UNION ALL
SELECT 0, false, CASE WHEN count(*) > 0 THEN concat(processhub_drop_views(array_agg(part::bigint), array_agg(id)),
  processhub_add('entities', -count(*))) END FROM locked)sql";
  BinaryRows ids{BinaryList::text};
  for (const auto& id : erase.ids) ids.add(id);
  out.db.plan_by_keys();
  out.add(kSql, binary_values(ids, erase.keep, EraseEnded::kSoon, wall_clock_us()),
          [&erase](const Rows& rows, auto& answer) {
            std::map<std::uint64_t, bool> is_erased;
            for (int row = 0; row < rows.count(); ++row)
              is_erased[rows.number(row, 0)] = rows.text(row, 1) == "t";
            for (std::uint64_t place = 0; const auto& id : erase.ids)
              if (const auto ended = is_erased.find(++place); ended == is_erased.end())
                answer.others.push_back(id);
              else if (ended->second)
                answer.erased.push_back(id);
          });
}

void single(const Statements<FindOutdated>& out, const FindOutdated& find) {
  if (out.format < 3) return;
  constexpr const char* kSql = R"sql(
WITH page AS MATERIALIZED (
  SELECT id, coalesce((SELECT shape FROM processhub_views WHERE part = e.part AND id = e.id),
    CASE WHEN position($5::bytea IN record) > 0 THEN $4::bigint ELSE 0 END) AS shape
  FROM processhub_entities e WHERE id > $1 AND id < $2 AND empty_since IS NULL ORDER BY id LIMIT $3)
SELECT * FROM (SELECT count(*), max(id) FROM page) examined LEFT JOIN page ON shape <> $4 ORDER BY id)sql";
  const auto& range = find.range;
  out.add(kSql, binary_values(range.low(), range.high(), range.most, find.shape, find.shape_bytes()),
          [&range](const Rows& rows, auto& answer) {
            answer.next = next_range(range, rows);
            answer.examined = rows.number(0, 0);
            for (int row = 0; row < rows.count() && !rows.text(row, 2).empty(); ++row)
              answer.views.push_back({.id = std::string(rows.text(row, 2)), .shape = rows.number(row, 3)});
          });
}

/// In `rest`, $1 is the limit.
void read_views(const auto& out, const std::string& rest, const Connection::Values& values,
                std::uint32_t most) {
  if (out.format < 3) return;
  out.add("SELECT id, type, shape, value FROM processhub_views WHERE " + rest + " LIMIT $1::bigint + 1",
          values, [most](const Rows& rows, auto& answer) {
            PageLimit page(most);
            for (int row = 0; row < rows.count() && page.takes(rows.text(row, 3).size()); ++row)
              answer.views.push_back({std::string(rows.text(row, 0)), std::string(rows.text(row, 1)),
                                      rows.number(row, 2), std::string(rows.text(row, 3))});
            answer.more = page.more();
          });
}

void single(const Statements<ListViews>& out, const ListViews& list) {
  read_views(out, "(part, id) > ($2, $3) ORDER BY part, id",
             binary_values(list.most, part_or_first(list.after), list.after), list.most);
}

/// The server plans with the values of the parameters, so it finds an index on `value ->> 'field'`. It
/// assumes that matches are spread evenly, and would rather filter rows that lie in the order of their ids.
/// Without a price on pages, it takes the index that reads the fewest rows.
void single(const Statements<FindViews>& out, const FindViews& find) {
  auto values = binary_values(find.most, find.type, find.first());
  const auto parameter = [&values](const std::string& value) {
    values.push_back(value);
    return '$' + std::to_string(values.size()) + "::text";
  };
  std::string sql = "type = $2 AND id >= $3";
  if (!find.prefix.empty()) sql += " AND id < " + parameter(find.end());
  for (const auto& [field, json] : find.equal) {
    sql += " AND value ->> " + parameter(field);
    sql += json == "null" ? " IS NULL" : " = " + parameter(json) + "::jsonb #>> '{}'";
  }
  out.db.queue(R"sql(
SELECT set_config('plan_cache_mode', 'force_custom_plan', true), set_config(name, '0', true)
FROM unnest('{random_page_cost, seq_page_cost, max_parallel_workers_per_gather, lock_timeout}'::text[]) name)sql");
  read_views(out, sql + " ORDER BY id", values, find.most);
}

void single(const Statements<ListKeys>& out, const ListKeys& list) {
  if (out.format < 3) return;
  const std::string order = "part, receiver, kind, caller, key";
  const auto sql = "SELECT receiver, kind, caller, key, request_hash, outcome, " +
                   within_page("answer", order) + ", expires FROM processhub_keys WHERE (" + order +
                   ") > ($1, $2, $3::bigint::int, $4, $5) ORDER BY " + order + " LIMIT $6::bigint + 1";
  const auto& [receiver, of_send, key, expires] = list.after;
  out.add(sql,
          binary_values(part_or_first(receiver), receiver, of_send, key.name.caller, key.name.key, list.most),
          [&list](const Rows& rows, auto& answer) {
            PageLimit page(list.most);
            for (int row = 0; row < rows.count(); ++row) {
              auto found = key_in(rows, row, 4, std::string(rows.text(row, 0)),
                                  {std::string(rows.text(row, 2)), *rows.bytes(row, 3)});
              found.of_send = rows.number(row, 1) != 0;
              if (page.takes(found.key.answer.size())) answer.keys.push_back(std::move(found));
            }
            answer.more = page.more();
          });
}

void single(const Statements<KeepTombstone>& out, const KeepTombstone& keep) {
  out.db.always_await_standby();
  out.db.queue("UPDATE processhub_children SET saved = NULL WHERE uid = $1 AND erased AND saved IS NOT NULL",
               {keep.uid.str()});
}

}  // namespace

void queue_single(Connection& db, std::uint32_t format, const Task& task) {
  db.plan_by_keys();
  std::visit(
      [&]<class R>(const R& one) {
        const Statements<R> out{db, format, answer_to<R>(*task.answer)};
        if constexpr (requires { single(out, one); })
          single(out, one);
        else
          out.answer.outcome = Outcome::unknown;
      },
      *task.request);
}

}  // namespace processhub::store
