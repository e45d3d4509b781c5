#include "core/store/postgresql/single_requests.hpp"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "core/store/postgresql/batched_requests.hpp"
#include "core/store/postgresql/binary_list.hpp"
#include "core/store/tables.hpp"

namespace processhub::store {

namespace {

std::string value_of(std::uint64_t number) { return binary_number(number); }
std::string value_of(std::string_view text) { return std::string(text); }

/// Numbers must be used as bigint.
template <class... Values>
Rows ask(Connection& db, const std::string& sql, const Values&... values) {
  return db.ask(sql.c_str(), {value_of(values)...}, Connection::binary);
}

/// `column` of the rows that begin within the bytes of a page, in this order; else NULL.
std::string within_page(const std::string& column, const std::string& order) {
  return "CASE WHEN coalesce(sum(octet_length(" + column + ")) OVER (ORDER BY " + order +
         " ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING), 0) < " + std::to_string(kPageBytes) + " THEN " +
         column + " END";
}

std::uint64_t part_or_first(const std::string& id) { return id.empty() ? 0 : partition_of(id); }

Answer single(Connection& db, const Read& read) {
  if (!is_text(read.from)) return {};
  const auto rows = db.ask(
      "SELECT uid, id, spec, epoch, restarts, node, incarnation, revision, record, saved FROM "
      "processhub_children "
      "WHERE id >= $1 AND NOT erased ORDER BY id LIMIT $2::bigint",
      {read.from, std::to_string(std::uint64_t{read.most} + 1)});
  Answer answer;
  answer.more = rows.count() > static_cast<int>(read.most);
  for (int row = 0; row < rows.count() - (answer.more ? 1 : 0); ++row)
    answer.rows.push_back({uid_of(rows.text(row, 0)), std::string(rows.text(row, 1)), rows.bytes(row, 2),
                           rows.generation(row, 3), false, rows.number(row, 7), rows.number(row, 9),
                           rows.bytes(row, 8)});
  return answer;
}

/// One statement, so that no outage comes between vouching and expiring. Returns the leases that have ended.
constexpr const char* kExpireLeases = R"sql(
WITH clock AS (SELECT processhub_now() AS now_us),
  stale AS (
    SELECT number, now_us, abs(renewed - now_us) AS age,
      (node, incarnation) IN (SELECT * FROM unnest($1::text[], $2::bigint[])) AND NOT EXISTS (
        SELECT FROM processhub_leases later
        WHERE later.node = l.node AND later.incarnation = l.incarnation AND later.renewed > l.renewed) AS vouched
    FROM processhub_leases l, clock WHERE number <> $3 AND abs(renewed - now_us) > $4 FOR UPDATE OF l SKIP LOCKED),
  kept AS (UPDATE processhub_leases l SET renewed = now_us - $4 FROM stale WHERE l.number = stale.number AND vouched)
DELETE FROM processhub_leases l USING stale WHERE l.number = stale.number AND NOT vouched AND age > $5
RETURNING l.number
)sql";

void expire_leases(Connection& db, const std::vector<NodeId>& vouched, Answer& answer) {
  BinaryList names(BinaryList::text);
  BinaryList incarnations(BinaryList::int8);
  for (const auto node : vouched) {
    names.add(node.name());
    incarnations.add(node.incarnation());
  }
  const auto ended =
      ask(db, kExpireLeases, names.take(), incarnations.take(), answer.number, kVouchedAge, kLeaseTime);
  for (int row = 0; row < ended.count(); ++row)
    std::erase_if(answer.leases, [&](const Lease& lease) { return lease.number == ended.number(row, 0); });
}

/// The server's function cannot vouch, and a node may lack the right to replace it. So it expires nothing.
Answer single(Connection& db, const KeepLease& keep) {
  constexpr std::uint64_t kNoExpiry = std::numeric_limits<std::int64_t>::max();
  BinaryList ended(BinaryList::int8);
  for (const auto lease : keep.end) ended.add(lease);
  const auto rows = ask(db, "SELECT * FROM processhub_keep_lease($1, $2, $3, $4, $5)", ended.take(),
                        keep.lease, keep.node.name(), keep.node.incarnation(), kNoExpiry);
  Answer answer;
  for (int row = 0; row < rows.count(); ++row) {
    if (rows.text(row, 0) == "t") answer.number = rows.number(row, 1);
    answer.leases.push_back({rows.number(row, 1), node_of(rows.text(row, 2), rows.number(row, 3))});
  }
  expire_leases(db, keep.vouched, answer);
  return answer;
}

void read_entries(Connection& db, const ListEntries& after, Answer& answer) {
  const auto rows =
      ask(db,
          "SELECT table_number, key, " + within_page("value", "table_number, key") +
              " FROM (SELECT * FROM processhub_entries WHERE entry_set = $1 AND (table_number, key) > "
              "($2, $3) ORDER BY table_number, key LIMIT $4) page ORDER BY 1, 2",
          after.set, after.table, after.key, kEntriesPage + 1);
  PageLimit page(kEntriesPage);
  for (int row = 0; row < rows.count(); ++row) {
    const auto value = rows.bytes(row, 2);
    if (!page.takes(value ? value->size() : 0)) break;
    answer.entries.push_back({static_cast<std::uint32_t>(rows.number(row, 0)), *rows.bytes(row, 1), *value});
  }
  answer.more = page.more();
}

/// The writer is checked afterwards: if it still holds the row, nobody else has written meanwhile.
Answer single(Connection& db, const ReadEntries& read) {
  const auto& by = read.by;
  const auto set =
      ask(db, "SELECT number FROM processhub_entry_sets WHERE owner = $1 AND of_entity = ($2::bigint <> 0)",
          by.id, by.lease);
  Answer answer;
  if (set.count() == 1) read_entries(db, {set.number(0, 0), read.table, read.key}, answer);
  const auto& [epoch, restarts, node] = by.generation;
  const auto held = by.is_entity()
                        ? ask(db,
                              "SELECT FROM processhub_entities JOIN processhub_leases ON number = lease "
                              "WHERE id = $1 AND lease = $2 AND activation = $3",
                              by.id, by.lease, by.uid.counter)
                        : ask(db,
                              "SELECT FROM processhub_children WHERE uid = $1 AND NOT erased AND "
                              "(epoch, restarts, node, incarnation) = ($2, $3, $4, $5)",
                              by.uid.str(), epoch, restarts, node.name(), node.incarnation());
  return held.count() == 1 ? answer : Answer{.outcome = Outcome::outdated};
}

Answer single(Connection& db, const ListEntries& list) {
  const auto set = ask(db,
                       "SELECT number, owner, of_entity FROM processhub_entry_sets WHERE number >= $1 AND "
                       "owner IS NOT NULL ORDER BY number LIMIT 1",
                       list.set);
  Answer answer;
  if (set.count() == 0) return answer;
  const auto number = set.number(0, 0);
  answer.entry_set =
      std::make_shared<const EntrySet>(EntrySet{number, std::string(set.text(0, 1)), set.text(0, 2) == "t"});
  read_entries(db, number == list.set ? list : ListEntries{number}, answer);
  return answer;
}

Answer single(Connection& db, const Postpone& p) {
  const std::string which =
      " WHERE part = $1 AND receiver = $2 AND number = $3 AND tag = $4 AND attempts <= $5";
  ask(db,
      p.dead
          ? "WITH m AS (DELETE FROM processhub_messages" + which +
                " RETURNING *) INSERT INTO processhub_dead_letters "
                "SELECT part, receiver, number, tag, name, body, delay, sent, $5, $6::bigint, $7::text FROM m"
          : "UPDATE processhub_messages SET attempts = $5, retry_at = $6, error = $7" + which,
      partition_of(p.id), p.id, p.message.number, p.message.tag, p.attempts, p.retry_at, p.error);
  return {};
}

Answer single(Connection& db, const Resolve& resolve) {
  const std::string which = resolve.number != 0
                                ? " WHERE tag = $1 AND receiver = $2 AND part = $3 AND number = $4 RETURNING "
                                : " WHERE tag = $1 AND $2 IN ('', receiver) RETURNING ";
  const auto take_dead = "DELETE FROM processhub_dead_letters" + which;
  const std::string of_dead =
      resolve.retry
          ? "WITH m AS (" + take_dead +
                "*) INSERT INTO processhub_messages (part, receiver, tag, name, body, delay, sent, error) "
                "SELECT part, receiver, tag, name, body, delay, sent, error FROM m RETURNING receiver"
          : take_dead + "receiver";
  const std::string of_waiting =
      (resolve.retry ? "UPDATE processhub_messages SET retry_at = 0" : "DELETE FROM processhub_messages") +
      which + "receiver";
  for (const auto& sql : {of_dead, of_waiting}) {
    const auto rows = resolve.number != 0 ? ask(db, sql, resolve.tag, resolve.receiver,
                                                partition_of(resolve.receiver), resolve.number)
                                          : ask(db, sql, resolve.tag, resolve.receiver);
    if (rows.count() != 0) return {.ids = {std::string(rows.text(0, 0))}};
  }
  return {.outcome = Outcome::unknown};
}

Answer single(Connection& db, const ListMessages& list) {
  const std::string order = "part, receiver, number";
  const auto rows = ask(db,
                        "SELECT " + order + ", tag, name, " + within_page("body", order) +
                            ", delay, sent, attempts, retry_at, error FROM (SELECT * FROM processhub_" +
                            (list.dead ? "dead_letters" : "messages") + " WHERE (" + order +
                            ") > ($1, $2, $3) ORDER BY " + order + " LIMIT $4) page ORDER BY " + order,
                        part_or_first(list.after_receiver), list.after_receiver, list.after_number,
                        std::uint64_t{list.most} + 1);
  PageLimit page(list.most);
  Answer answer;
  for (int row = 0; row < rows.count(); ++row)
    if (auto message = message_in(rows, row, 0); page.takes(message.body.size()))
      answer.messages.push_back(std::move(message));
  answer.more = page.more();
  return answer;
}

Answer single(Connection& db, const ListEntities& list) {
  const auto from = std::max(list.prefix, id_after(list.after));
  const auto rows = ask(db,
                        "SELECT id, revision, saved, node, incarnation, " +
                            (list.with_records ? within_page("record", "id") : "NULL") +
                            " FROM (SELECT * FROM processhub_entities WHERE id >= $1 AND empty_since IS NULL "
                            "ORDER BY id LIMIT $2) "
                            "page LEFT JOIN processhub_leases ON number = lease ORDER BY id",
                        from, std::uint64_t{list.most} + 1);
  PageLimit page(list.most);
  Answer answer;
  for (int row = 0; row < rows.count() && rows.text(row, 0).starts_with(list.prefix); ++row) {
    const auto record = rows.bytes(row, 5);
    if (!page.takes(record ? record->size() : 0)) break;
    const Generation holder{0, 0, node_of(rows.text(row, 3), rows.number(row, 4))};
    answer.rows.push_back({{},
                           std::string(rows.text(row, 0)),
                           nullptr,
                           holder,
                           false,
                           rows.number(row, 1),
                           rows.number(row, 2),
                           record});
  }
  answer.more = page.more();
  return answer;
}

Answer single(Connection& db, const FindReceivers& find) {
  const auto rows = ask(db, "SELECT processhub_receivers($1, $2, $3, $4)", *find.partitions,
                        part_or_first(find.after), find.after, std::uint64_t{find.most} + 1);
  Answer answer;
  for (int row = 0; row < rows.count(); ++row) answer.ids.emplace_back(rows.text(row, 0));
  answer.more = answer.ids.size() > find.most;
  if (answer.more) answer.ids.pop_back();
  return answer;
}

Answer single(Connection& db, const FindDue& find) {
  const auto rows =
      ask(db,
          "SELECT id, due FROM processhub_entities WHERE due <= (SELECT processhub_now() + $1) AND "
          "(due, id) > ($2, $3) AND substr($4, part + 1, 1) = '1' ORDER BY due, id LIMIT $5",
          kWakeAhead, find.after_due, find.after, *find.partitions, find.most);
  Answer answer;
  for (int row = 0; row < rows.count(); ++row) {
    answer.ids.emplace_back(rows.text(row, 0));
    answer.upto = rows.number(row, 1);
  }
  answer.more = answer.ids.size() == find.most;
  return answer;
}

Answer single(Connection& db, const Purge& purge) {
  const auto rows = ask(db, "SELECT * FROM processhub_purge($1, $2, $3, $4)", purge.tombstone_age, purge.age,
                        kPurgeSlice, kEntriesPage);
  return {.more = rows.text(0, 1) == "t", .number = rows.number(0, 0)};
}

Answer single(Connection& db, const KeepTombstone& keep) {
  ask(db, "UPDATE processhub_children SET saved = NULL WHERE uid = $1 AND erased AND saved IS NOT NULL",
      keep.uid.str());
  return {};
}

}  // namespace

Answer carry_out_single(Connection& db, const Request& request) {
  return std::visit(
      [&](const auto& one) -> Answer {
        if constexpr (requires { single(db, one); }) return single(db, one);
        return {.outcome = Outcome::unknown};
      },
      request);
}

/// ORDER BY makes it use an index: the table of messages may consist of little but deleted rows.
Totals read_totals(Connection& db) {
  const auto rows =
      ask(db,
          "SELECT (SELECT sum(value) FROM processhub_counters WHERE name = 'entities'), count(*), "
          "greatest(processhub_now() - min(sent), 0), (SELECT count(*) FROM (SELECT FROM "
          "processhub_dead_letters LIMIT $1) d), "
          "(SELECT min(due) FROM processhub_entities) <= processhub_now() + $2 "
          "FROM (SELECT sent FROM processhub_messages ORDER BY part LIMIT $1) m",
          kMostCounted, kWakeAhead);
  return {rows.number(0, 0), rows.number(0, 1), rows.number(0, 2), rows.number(0, 3), rows.text(0, 4) == "t"};
}

}  // namespace processhub::store
