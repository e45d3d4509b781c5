#include "core/store/postgresql/notes.hpp"

namespace processhub::store {

namespace {

/// One statement, so that the comparison and the write are atomic. False: the note is no longer `stored`.
bool replace_note(Connection& db, const PutNote& put, const std::string& stored) {
  if (stored.empty())
    return db.ask("INSERT INTO processhub_about VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING 1",
                  {put.name, put.value})
               .count() == 1;
  if (put.value.empty())
    return db.ask("DELETE FROM processhub_about WHERE name = $1 AND value = $2 RETURNING 1",
                  {put.name, stored})
               .count() == 1;
  return db.ask("UPDATE processhub_about SET value = $3 WHERE name = $1 AND value = $2 RETURNING 1",
                {put.name, stored, put.value})
             .count() == 1;
}

}  // namespace

Answer read_notes(Connection& db, const ReadNotes& read) {
  Answer answer;
  const auto rows =
      db.ask("SELECT name, value FROM processhub_about WHERE starts_with(name, $1)", {read.prefix});
  for (int row = 0; row < rows.count(); ++row) answer.notes.emplace(rows.text(row, 0), rows.text(row, 1));
  return answer;
}

Answer put_note(Connection& db, const PutNote& put) {
  for (;;) {
    const auto stored = read_notes(db, {put.name}).notes[put.name];
    auto answer = compare_note(put, stored);
    if (answer.outcome != Outcome::done || stored == put.value || replace_note(db, put, stored))
      return answer;
  }
}

}  // namespace processhub::store
