#include "core/store/sqlite/sqlite_tables.hpp"

#include <algorithm>

#include "core/store/row_text.hpp"

namespace processhub::store {

namespace {

constexpr std::array<std::string_view, kCounters> kCounterNames{"last_number", "entities", "forgotten",
                                                                "import"};

#define PH_ENTITY_COLUMNS "id, lease, activation, lost, revision, saved, due, empty_since, newest_call"
#define PH_MESSAGE_COLUMNS "receiver, number, tag, name, body, delay, sent, attempts, retry_at, error"
#define PH_SELECT_MESSAGES_WITH(origin, box, rest)                                         \
  of_box(box, "SELECT " PH_MESSAGE_COLUMNS ", " origin " FROM messages" rest,              \
         "SELECT " PH_MESSAGE_COLUMNS ", " origin " FROM dead_letters" rest,               \
         "SELECT receiver, number, tag, name, body, delay, sent, 0, 0, '', reply_to FROM " \
         "delayed_messages" rest)
#define PH_SELECT_MESSAGES(box, rest) \
  (format() >= 3 ? PH_SELECT_MESSAGES_WITH("reply_to", box, rest) : PH_SELECT_MESSAGES_WITH("''", box, rest))
#define PH_ON_BOX(box, start, rest) \
  of_box(box, start "messages" rest, start "dead_letters" rest, start "delayed_messages" rest)

const char* of_box(Box box, const char* waiting, const char* dead, const char* delayed) {
  return std::array{waiting, dead, delayed}.at(static_cast<std::size_t>(box));
}

EntityRow entity_in(const Statement& row, bool with_record) {
  constexpr int kRecord = 9;
  const bool has_record = with_record && !row.is_null(kRecord);
  return {std::string(row.text(0)),
          row.number(1),
          row.number(2),
          row.number(3) != 0,
          row.number(4),
          has_record ? std::make_shared<const Bytes>(row.text(kRecord)) : nullptr,
          row.number(5),
          row.number(6),
          row.number(7),
          row.number(8)};
}

Message message_in(const Statement& row) {
  return message_of_columns([&](int at) { return std::string(row.text(at)); },
                            [&](int at) { return row.number(at); }, Bytes(row.text(4)));
}

}  // namespace

// -- what is cached

std::uint64_t& SqliteTables::counter(Counter which) {
  if (!counters_) {
    Counters read{};
    for (auto& row = sql("SELECT name, value FROM counters"); row.step();)
      if (const auto* name = std::ranges::find(kCounterNames, row.text(0)); name != kCounterNames.end())
        read.at(static_cast<std::size_t>(name - kCounterNames.begin())) = row.number(1);
    counters_.emplace(read, read);
  }
  return counters_->second.at(static_cast<std::size_t>(which));
}

Tables::Leases& SqliteTables::leases() {
  if (!leases_) {
    Leases read;
    for (auto& row = sql("SELECT number, node, incarnation, renewed, batch FROM leases"); row.step();)
      read[row.number(0)] = {row.number(0), node_of(row.text(1), row.number(2)), row.number(3),
                             row.number(4)};
    leases_.emplace(read, read);
  }
  return leases_->second;
}

void SqliteTables::write_back() {
  for (std::size_t at = 0; counters_ && at < kCounters; ++at)
    if (counters_->first.at(at) != counters_->second.at(at))
      sql("INSERT OR REPLACE INTO counters VALUES (?, ?)", kCounterNames.at(at), counters_->second.at(at))
          .run();
  if (!leases_) return;
  auto& [read, now] = *leases_;
  for (const auto& [number, lease] : read)
    if (!now.contains(number)) sql("DELETE FROM leases WHERE number = ?", number).run();
  for (const auto& [number, lease] : now)
    if (read[number].renewed != lease.renewed || read[number].batch != lease.batch)
      sql("INSERT OR REPLACE INTO leases VALUES (?, ?, ?, ?, ?)", number, lease.node.name(),
          lease.node.incarnation(), lease.renewed, lease.batch)
          .run();
}

void SqliteTables::end_transaction() {
  counters_.reset();
  leases_.reset();
  reset_statements();
}

void SqliteTables::reset_statements() {
  for (auto& [text, statement] : statements_) statement.reset();
}

// -- entities

std::optional<EntityRow> SqliteTables::entity(const std::string& id, bool with_record) {
  auto& row = sql(with_record ? "SELECT " PH_ENTITY_COLUMNS ", record FROM entities WHERE id = ?"
                              : "SELECT " PH_ENTITY_COLUMNS " FROM entities WHERE id = ?",
                  id);
  return row.first([&](const Statement& found) { return entity_in(found, with_record); });
}

void SqliteTables::put_entity(const EntityRow& row) {
  if (row.record)
    return sql("INSERT INTO entities VALUES (?, ?, ?, ?, ?, ?, ?, nullif(?, 0), nullif(?, 0), ?, ?) "
               "ON CONFLICT DO UPDATE SET lease = ?3, activation = ?4, lost = ?5, revision = ?6, "
               "saved = ?7, due = nullif(?8, 0), empty_since = nullif(?9, 0), newest_call = ?10, "
               "record = ?11",
               row.id, part(row.id), row.lease, row.activation, flag(row.lost), row.revision, row.saved,
               row.due, row.empty_since, row.newest_call, Blob{*row.record})
        .run();
  sql("INSERT INTO entities VALUES (?1, ?2, ?3, ?4, ?5, 0, 0, NULL, ?6, 0, NULL) "
      "ON CONFLICT DO UPDATE SET lease = ?3, activation = ?4, lost = ?5",
      row.id, part(row.id), row.lease, row.activation, flag(row.lost), row.empty_since)
      .run();
}

void SqliteTables::erase_entity(const std::string& id) { sql("DELETE FROM entities WHERE id = ?", id).run(); }

void SqliteTables::clear_entity(const EntityRow& row) {
  sql("UPDATE entities SET record = NULL, due = NULL, empty_since = ?, newest_call = ? WHERE id = ?",
      row.empty_since, row.newest_call, row.id)
      .run();
}

std::vector<EntityRow> SqliteTables::entities(const std::string& from, const ListEntities& list,
                                              PageLimit& page) {
  std::vector<EntityRow> rows;
  auto& row = sql("SELECT " PH_ENTITY_COLUMNS
                  ", iif(?, record, NULL) FROM entities "
                  "WHERE id >= ? AND +empty_since IS NULL ORDER BY id",
                  flag(list.with_records), from);
  while (row.step() && row.text(0).starts_with(list.prefix) && page.takes(row.text(9).size()))
    rows.push_back(entity_in(row, list.with_records));
  row.reset();
  return rows;
}

std::vector<EntityRow> SqliteTables::due_entities(const FindDue& find, std::uint64_t until) {
  std::vector<EntityRow> rows;
  auto& row = sql("SELECT " PH_ENTITY_COLUMNS
                  " FROM entities INDEXED BY due_entities WHERE due <= ? AND "
                  "(due, id) > (?, ?) AND substr(?, part + 1, 1) = '1' ORDER BY due, id LIMIT ?",
                  until, find.after_due, find.after, *find.partitions, std::uint64_t{find.most});
  while (row.step()) rows.push_back(entity_in(row, false));
  return rows;
}

std::vector<EntityRow> SqliteTables::empty_entities(std::uint64_t since, std::uint32_t most) {
  std::vector<EntityRow> rows;
  auto& row = sql("SELECT " PH_ENTITY_COLUMNS " FROM entities WHERE empty_since <= ?", since);
  while (rows.size() < most && row.step())
    if (!leases().contains(row.number(1))) rows.push_back(entity_in(row, false));
  row.reset();
  return rows;
}

bool SqliteTables::has_entities() {
  auto& row = sql("SELECT lease, empty_since FROM entities");
  bool found = false;
  while (!found && row.step()) found = row.is_null(1) || leases().contains(row.number(0));
  row.reset();
  return found;
}

// -- messages

/// A step reads a whole row, so the statement itself must stop before another receiver's message.
std::vector<Message> SqliteTables::messages(Box box, const std::string& receiver, std::uint64_t number,
                                            bool of_one_receiver, PageLimit& page) {
  const auto* of_one =
      PH_SELECT_MESSAGES(box, " WHERE part = ? AND receiver = ? AND number > ? ORDER BY number");
  const auto* of_all =
      PH_SELECT_MESSAGES(box, " WHERE (part, receiver, number) > (?, ?, ?) ORDER BY part, receiver, number");
  auto& row = sql(of_one_receiver ? of_one : of_all, part(receiver), receiver, number);
  std::vector<Message> found;
  while (row.step() && page.takes(row.text(4).size())) found.push_back(message_in(row));
  row.reset();
  return found;
}

bool SqliteTables::has_message(const std::string& receiver, const TakenMessage& which) {
  return sql("SELECT 1 FROM messages WHERE part = ? AND receiver = ? AND number = ? AND tag = ?",
             part(receiver), receiver, which.number, which.tag)
      .exists();
}

std::optional<Message> SqliteTables::find_message(Box box, const std::string& tag) {
  return sql(PH_SELECT_MESSAGES(box, " WHERE tag = ?"), tag).first([](const Statement& row) {
    return message_in(row);
  });
}

void SqliteTables::put_message(Box box, const Message& m) {
  if (box == Box::delayed)
    return sql("INSERT INTO delayed_messages VALUES (?, ?, ?, ?, ?, ?, ?, ?, nullif(?, ''), ?)",
               part(m.receiver), m.receiver, m.number, m.tag, m.name, m.delay, m.sent, m.sent + m.delay,
               m.origin, Blob{m.body})
        .run();
  if (!m.origin.empty())
    return sql(PH_ON_BOX(box, "INSERT INTO ",
                         " (part, " PH_MESSAGE_COLUMNS
                         ", reply_to) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) "
                         "ON CONFLICT DO UPDATE SET attempts = ?9, retry_at = ?10, error = ?11"),
               part(m.receiver), m.receiver, m.number, m.tag, m.name, Blob{m.body}, m.delay, m.sent,
               std::uint64_t{m.attempts}, m.retry_at, m.error, m.origin)
        .run();
  sql(PH_ON_BOX(box, "INSERT INTO ",
                " (part, " PH_MESSAGE_COLUMNS ") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) "
                "ON CONFLICT DO UPDATE SET attempts = ?9, retry_at = ?10, error = ?11"),
      part(m.receiver), m.receiver, m.number, m.tag, m.name, Blob{m.body}, m.delay, m.sent,
      std::uint64_t{m.attempts}, m.retry_at, m.error)
      .run();
}

void SqliteTables::erase_message(Box box, const std::string& receiver, std::uint64_t number) {
  sql(PH_ON_BOX(box, "DELETE FROM ", " WHERE part = ? AND receiver = ? AND number = ?"), part(receiver),
      receiver, number)
      .run();
}

std::optional<Tables::Place> SqliteTables::next_receiver(const Place& after, bool strays) {
  auto& row = format() >= 3
                  ? sql("SELECT part, receiver FROM inboxes INDEXED BY polled_inboxes WHERE waiting > 0 AND "
                        "stray = ? AND (part, receiver) > (?, ?) ORDER BY part, receiver LIMIT 1",
                        flag(strays), std::uint64_t{after.first}, after.second)
                  : sql("SELECT part, receiver FROM messages WHERE (part, receiver, number) > (?, ?, ?) "
                        "ORDER BY part, receiver, number LIMIT 1",
                        std::uint64_t{after.first}, after.second, kLastNumber);
  return row.first([](const Statement& found) {
    return Place(static_cast<std::uint32_t>(found.number(0)), found.text(1));
  });
}

/// In format 2, the span of the numbers settles most cases without counting.
bool SqliteTables::inbox_has(const std::string& receiver, std::uint64_t at_least, bool with_delayed) {
  if (format() >= 3)
    return sql("SELECT waiting + ? * delayed FROM inboxes WHERE part = ? AND receiver = ?",
               flag(with_delayed), part(receiver), receiver)
               .only_number() >= at_least;
#define PH_OF_INBOX " FROM messages WHERE part = ?1 AND receiver = ?2"
  return sql("SELECT 1 WHERE CASE WHEN (SELECT max(number)" PH_OF_INBOX ") - (SELECT min(number)" PH_OF_INBOX
             ") + 1 >= ?3 THEN EXISTS (SELECT 1" PH_OF_INBOX " LIMIT 1 OFFSET ?3 - 1) END",
             part(receiver), receiver, at_least)
      .exists();
#undef PH_OF_INBOX
}

std::pair<std::uint64_t, std::uint64_t> SqliteTables::count_messages(Box box) {
  if (format() >= 3)
    return {sql(PH_ON_BOX(box, "SELECT min(value, ?) FROM counters WHERE name = '", "'"),
                std::uint64_t{kMostCounted})
                .only_number(),
            sql(PH_ON_BOX(box, "SELECT sent FROM ", " ORDER BY rowid LIMIT 1")).only_number()};
  auto& row = sql(PH_ON_BOX(box, "SELECT count(*), min(sent) FROM (SELECT sent FROM ", " LIMIT ?)"),
                  std::uint64_t{kMostCounted});
  return row.first([](const Statement& found) { return std::pair(found.number(0), found.number(1)); })
      .value();
}

std::vector<DueMessage> SqliteTables::due_messages(const std::string& partitions, std::uint64_t until,
                                                   std::uint32_t most) {
  std::vector<DueMessage> found;
  auto& row =
      sql("SELECT due, number, receiver FROM delayed_messages WHERE due <= ? AND "
          "substr(?, part + 1, 1) = x'31' ORDER BY due, number LIMIT ?",
          until, Blob{partitions}, std::uint64_t{most});
  while (row.step()) found.push_back({row.number(0), row.number(1), std::string(row.text(2))});
  return found;
}

void SqliteTables::erase_delayed(const std::string& receiver, std::uint64_t below) {
  sql("DELETE FROM delayed_messages WHERE part = ? AND receiver = ? AND number < ?", part(receiver), receiver,
      below)
      .run();
}

void SqliteTables::put_delivered(const Message& m, std::uint64_t delayed_as) {
  sql("INSERT INTO messages (part, " PH_MESSAGE_COLUMNS
      ", delayed_as, reply_to) VALUES (?, ?, ?, ?, ?, ?, ?, ?, 0, 0, '', ?, nullif(?, ''))",
      part(m.receiver), m.receiver, m.number, m.tag, m.name, Blob{m.body}, m.delay, m.sent, delayed_as,
      m.origin)
      .run();
}

std::uint64_t SqliteTables::first_number(const std::string& receiver, std::uint64_t number) {
  return sql("SELECT coalesce((SELECT delayed_as FROM messages WHERE part = ? AND receiver = ? AND number = "
             "?), ?3)",
             part(receiver), receiver, number)
      .only_number();
}

void SqliteTables::erase_delivered(const std::string& receiver, std::uint64_t behind, std::uint64_t below) {
  sql("DELETE FROM messages INDEXED BY delivered_messages "
      "WHERE part = ? AND receiver = ? AND number > ? AND delayed_as < ?",
      part(receiver), receiver, behind, below)
      .run();
}

bool SqliteTables::mark_stray(const std::string& receiver, bool stray) {
  sql("UPDATE inboxes SET stray = ?1 WHERE part = ?2 AND receiver = ?3 AND waiting > 0 AND stray <> ?1",
      flag(stray), part(receiver), receiver)
      .run();
  return db_.changed() != 0;
}

// -- the numbers of sends

std::uint64_t SqliteTables::settled_of(std::uint64_t caller) {
  return sql("SELECT settled FROM sends WHERE caller = ? ORDER BY number DESC LIMIT 1", caller).only_number();
}

bool SqliteTables::has_send(const Send& send) {
  return sql("SELECT 1 FROM sends WHERE caller = ? AND number = ?", send.caller, send.number).exists();
}

void SqliteTables::add_send(const Send& send, std::uint64_t now) {
  sql("DELETE FROM sends WHERE caller = ? AND number < ?", send.caller, send.settled).run();
  sql("INSERT INTO sends VALUES (?, ?, ?, ?)", send.caller, send.number, send.settled, now).run();
}

std::vector<std::uint64_t> SqliteTables::purge_sends(std::uint64_t added_by, std::uint32_t most) {
  std::vector<std::uint64_t> numbers;
  auto& row =
      sql("DELETE FROM sends WHERE (caller, number) IN "
          "(SELECT caller, number FROM sends WHERE added <= ? LIMIT ?) RETURNING number",
          added_by, std::uint64_t{most});
  while (row.step()) numbers.push_back(row.number(0));
  return numbers;
}

// -- entries

std::uint64_t SqliteTables::entry_set_of(const std::string& owner, bool of_entity) {
  return sql("SELECT number FROM entry_sets WHERE owner = ? AND of_entity = ?", owner, flag(of_entity))
      .only_number();
}

std::optional<EntrySet> SqliteTables::next_entry_set(std::uint64_t from) {
  auto& row =
      sql("SELECT number, owner, of_entity FROM entry_sets WHERE number >= ? AND +owner IS NOT NULL "
          "ORDER BY number LIMIT 1",
          from);
  return row.first([](const Statement& set) {
    return EntrySet{set.number(0), std::string(set.text(1)), set.number(2) != 0};
  });
}

void SqliteTables::add_entry_set(const EntrySet& set) {
  sql("INSERT INTO entry_sets VALUES (?, ?, ?)", set.number, set.owner, flag(set.of_entity)).run();
}

void SqliteTables::drop_entry_set(const std::string& owner, bool of_entity) {
  sql("UPDATE entry_sets SET owner = NULL WHERE owner = ? AND of_entity = ?", owner, flag(of_entity)).run();
}

bool SqliteTables::purge_entries() {
  for (std::uint64_t left = kEntriesPage; left > 0; --left) {
    const auto set = sql("SELECT number FROM entry_sets WHERE owner IS NULL LIMIT 1").only_number();
    if (set == 0) return false;
    sql("DELETE FROM entries WHERE (entry_set, table_number, key) IN "
        "(SELECT entry_set, table_number, key FROM entries WHERE entry_set = ? LIMIT ?)",
        set, left)
        .run();
    if ((left -= static_cast<std::uint64_t>(db_.changed())) == 0) break;
    sql("DELETE FROM entry_sets WHERE number = ?", set).run();
  }
  return true;
}

void SqliteTables::put_entry(std::uint64_t set, const TableEntry& entry) {
  const std::uint64_t table = entry.table;
  if (entry.value)
    return sql("INSERT INTO entries VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE SET value = ?4", set, table,
               Blob{entry.key}, Blob{*entry.value})
        .run();
  sql("DELETE FROM entries WHERE entry_set = ? AND table_number = ? AND key = ?", set, table, Blob{entry.key})
      .run();
}

void SqliteTables::erase_table(std::uint64_t set, std::uint32_t table) {
  sql("DELETE FROM entries WHERE entry_set = ? AND table_number = ?", set, std::uint64_t{table}).run();
}

std::vector<TableEntry> SqliteTables::entries(const ListEntries& after, PageLimit& page) {
  std::vector<TableEntry> found;
  auto& row =
      sql("SELECT table_number, key, value FROM entries WHERE entry_set = ? AND "
          "(table_number, key) > (?, ?) ORDER BY table_number, key",
          after.set, std::uint64_t{after.table}, Blob{after.key});
  while (row.step() && page.takes(row.text(2).size()))
    found.push_back({static_cast<std::uint32_t>(row.number(0)), Bytes(row.text(1)), Bytes(row.text(2))});
  row.reset();
  return found;
}

#undef PH_ENTITY_COLUMNS
#undef PH_MESSAGE_COLUMNS
#undef PH_SELECT_MESSAGES
#undef PH_ON_BOX

}  // namespace processhub::store
