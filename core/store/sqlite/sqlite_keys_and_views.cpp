// The tables `keys` and `views` of SqliteTables.
#include <algorithm>

#include "core/store/sqlite/sqlite_tables.hpp"

namespace processhub::store {

namespace {

#define PH_SELECT_KEYS "SELECT receiver, kind, caller, key, request_hash, outcome, answer, expires FROM keys "

KeyRow key_in(const Statement& row) {
  KeyName name{std::string(row.text(2)), Bytes(row.text(3))};
  Key key{std::move(name), row.number(4), 0, static_cast<ErrorCode>(row.number(5)), Bytes(row.text(6))};
  return {std::string(row.text(0)), row.number(1) != 0, std::move(key), row.number(7)};
}

std::vector<View> views_in(Statement& row, PageLimit& page) {
  std::vector<View> found;
  while (row.step() && page.takes(row.text(3).size()))
    found.push_back(
        {std::string(row.text(0)), std::string(row.text(1)), row.number(2), std::string(row.text(3))});
  row.reset();
  return found;
}

/// SQLite uses an index on an expression only if the statement has the same literal. The second comparison
/// tells true from 1, and numbers above 2^63 from each other.
std::string sql_of(const FindViews::Condition& condition, int parameter) {
  const auto is_of_name = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c >= 0x80; };
  if (!std::ranges::all_of(condition.field, is_of_name))
    throw std::invalid_argument("the name of a field must be an identifier");
  const auto name = " '" + condition.field + "' ";
  const auto value = '?' + std::to_string(parameter);
  return " AND value ->>" + name + "IS (" + value + " ->> '$') AND coalesce(value ->" + name +
         ", 'null') = " + value;
}

}  // namespace

std::optional<KeyRow> SqliteTables::key(const std::string& receiver, bool of_send, const KeyName& name) {
  return sql(PH_SELECT_KEYS "WHERE part = ? AND receiver = ? AND kind = ? AND caller = ? AND key = ?",
             part(receiver), receiver, flag(of_send), name.caller, Blob{name.key})
      .first([](const Statement& row) { return key_in(row); });
}

void SqliteTables::put_key(const std::string& receiver, bool of_send, const Key& key, std::uint64_t expires) {
  sql("INSERT OR REPLACE INTO keys VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)", part(receiver), receiver,
      flag(of_send), key.name.caller, Blob{key.name.key}, key.request,
      static_cast<std::uint64_t>(key.outcome), expires, Blob{key.answer})
      .run();
}

std::vector<KeyRow> SqliteTables::keys(const KeyRow& after, PageLimit& page) {
  auto& row = sql(PH_SELECT_KEYS
                  "WHERE (part, receiver, kind, caller, key) > (?, ?, ?, ?, ?) "
                  "ORDER BY part, receiver, kind, caller, key",
                  part(after.receiver), after.receiver, flag(after.of_send), after.key.name.caller,
                  Blob{after.key.name.key});
  std::vector<KeyRow> found;
  while (row.step() && page.takes(row.text(6).size())) found.push_back(key_in(row));
  row.reset();
  return found;
}

#undef PH_SELECT_KEYS

std::vector<std::uint32_t> SqliteTables::key_hashes(const std::string& receiver, std::uint32_t most) {
  auto& row =
      sql("SELECT caller, key FROM keys WHERE part = ? AND receiver = ? AND kind = 0 ORDER BY caller, key "
          "LIMIT ?",
          part(receiver), receiver, std::uint64_t{most});
  std::vector<std::uint32_t> hashes;
  while (row.step()) hashes.push_back(hash_of_key(row.text(0), row.text(1)));
  return hashes;
}

std::uint64_t SqliteTables::purge_keys(std::uint64_t now, std::uint32_t most) {
  sql("DELETE FROM keys WHERE rowid IN (SELECT rowid FROM keys WHERE expires <= ? LIMIT ?)", now,
      std::uint64_t{most})
      .run();
  return static_cast<std::uint64_t>(db_.changed());
}

std::uint64_t SqliteTables::view_shape(const std::string& id) {
  return sql("SELECT shape FROM views WHERE part = ? AND id = ?", part(id), id).only_number();
}

std::string SqliteTables::view_status(const std::string& id) {
  return sql("SELECT value ->> 'status' FROM views WHERE part = ? AND id = ?", part(id), id)
      .first([](const Statement& row) { return std::string(row.text(0)); })
      .value_or("");
}

/// Setting `type` would rewrite the row's entry in the index, so the usual case leaves it alone.
void SqliteTables::put_view(const View& view, std::uint64_t revision) try {
  const auto write = [&](const char* text) {
    sql(text, part(view.id), view.id, view.type, view.shape, revision, view.json).run();
    return db_.changed() != 0;
  };
  if (!write("UPDATE views SET shape = ?4, revision = ?5, value = ?6 WHERE part = ?1 AND id = ?2 AND +type = "
             "?3"))
    write(
        "INSERT INTO views (part, id, type, shape, revision, value) VALUES (?, ?, ?, ?, ?, ?) "
        "ON CONFLICT (part, id) DO UPDATE SET type = ?3, shape = ?4, revision = ?5, value = ?6");
} catch (const SqliteError& e) {
  // An expression in a user's index has failed. That is a fault of this row, and no outage.
  throw SqliteError(e.code() == SQLITE_ERROR ? SQLITE_CONSTRAINT : e.code(), e.what());
}

void SqliteTables::erase_view(const std::string& id) {
  sql("DELETE FROM views WHERE part = ? AND id = ?", part(id), id).run();
}

std::vector<View> SqliteTables::views(const ListViews& list, PageLimit& page) {
  return views_in(sql("SELECT id, type, shape, value FROM views WHERE (part, id) > (?, ?) ORDER BY part, id",
                      part(list.after), list.after),
                  page);
}

std::vector<View> SqliteTables::views(const FindViews& find, PageLimit& page) {
  constexpr int kFirstValue = 5;
  std::string text = "SELECT id, type, shape, value FROM views WHERE type = ?1 AND id >= ?2";
  if (!find.prefix.empty()) text += " AND id < ?3";
  for (int at = kFirstValue; const auto& condition : find.equal) text += sql_of(condition, at++);
  Statement row(db_, (text + " ORDER BY id LIMIT ?4").c_str());
  const auto first = find.first();
  const auto end = find.end();
  row.with(find.type, first, end, std::uint64_t{find.most} + 1);
  for (int at = kFirstValue; const auto& condition : find.equal) row.bind(at++, condition.json);
  return views_in(row, page);
}

}  // namespace processhub::store
