#include "core/store/postgresql/postgresql_store.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "core/base/hex.hpp"
#include "core/store/postgresql/batches.hpp"
#include "core/store/postgresql/connection.hpp"
#include "core/store/postgresql/tables.hpp"
#include "core/store/referee.hpp"
#include "core/store/row_text.hpp"
#include "core/store/store_thread.hpp"

namespace processhub::store {

namespace {

constexpr std::uint64_t kTablesFormat = 1;  // docs/durable-format.md has all of them

bool has_tables(Connection& db) { return db.holds("SELECT to_regclass('processhub_about') IS NOT NULL"); }

bool may_run(Connection& db, const std::string& function) {
  return db.ask("SELECT has_function_privilege(to_regproc($1), 'EXECUTE')", {function}).text(0, 0) == "t";
}

/// Throws if this role lacks a right that a node needs.
void check_rights(Connection& db) {
  const auto lacking = db.ask(kPostgresqlLackingRights);
  if (lacking.count() != 0)
    throw std::runtime_error("this role lacks the right " + std::string(lacking.text(0, 0)));
  if (db.holds(kPostgresqlLacksIdentity) && db.holds(kPostgresqlCannotAddIdentity))
    throw std::runtime_error(
        "processhub_changes is published and cannot be updated; as its owner run: ALTER TABLE "
        "processhub_changes REPLICA IDENTITY FULL");
}

void refuse_later(std::uint64_t format) {
  if (format > kTablesFormat)
    throw std::runtime_error("the tables were written by a later version (format " + std::to_string(format) +
                             "); this one knows format " + std::to_string(kTablesFormat));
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

Error refusal_for(const std::exception& e) {
  const bool away = dynamic_cast<const ServerAway*>(&e) != nullptr;
  return {away ? ErrorCode::system : ErrorCode::invalid, std::string("store: ") + e.what()};
}

class PostgresqlBackend final : public Backend {
 public:
  PostgresqlBackend(std::string where, const std::string& hub_id) : db_(std::move(where)) {
    if (!has_tables(db_)) make_tables(hub_id);
    id_ = id_in(db_, hub_id);
    check_rights(db_);
    keeps_notes_ = db_.holds(kPostgresqlMayWriteNotes);
    migrate();
  }

  std::string id() const override { return id_; }
  bool keeps_notes() const override { return keeps_notes_; }
  void interrupt() override { db_.interrupt(); }

  bool send_ahead(const std::vector<Request>& batch) override try {
    sent_ = send_saves(batch);
    return sent_.has_value();
  } catch (const std::exception&) {  // carry_out() connects again, or says why not
    db_.close();
    return false;
  }

  Result<std::vector<Answer>> carry_out(const std::vector<Request>& batch) override try {
    auto sent = std::exchange(sent_, std::nullopt);
    if (!sent && !db_.is_open()) {
      db_.connect();
      about_server();
      migrate();
    }
    std::vector<Answer> answers(batch.size());
    if (!sent) sent = send_saves(batch);
    const auto saved = sent ? written(*sent, batch.size()) : std::vector<bool>(batch.size());
    std::vector<std::size_t> judged;
    Cases rows;
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const auto& request = batch[i];
      if (saved[i] || is_apart(request)) continue;
      std::visit([&](const auto& r) { add(rows, r); }, request);
      judged.push_back(i);
    }
    if (!judged.empty()) judge(rows, judged, answers);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      if (const auto* look = std::get_if<Look>(&batch[i])) answers[i] = news(*look);
      if (const auto* read = std::get_if<Read>(&batch[i])) answers[i] = records(*read);
      if (const auto* renew = std::get_if<Renew>(&batch[i])) answers[i] = carry_over(*renew);
      if (const auto* read = std::get_if<ReadNotes>(&batch[i])) answers[i] = read_notes(db_, *read);
      if (const auto* put = std::get_if<PutNote>(&batch[i])) answers[i] = put_note(db_, *put);
    }
    return answers;
  } catch (const std::exception& e) {
    if (dynamic_cast<const LockedOut*>(&e) != nullptr) return {ErrorCode::refused, e.what() + lock_holders()};
    db_.close();  // a session may keep what is wrong, such as that it is read-only
    return {dynamic_cast<const StatementRefused*>(&e) != nullptr ? ErrorCode::refused : ErrorCode::unknown,
            e.what()};
  }

 private:
  std::string lock_holders() try {
    const auto holders = db_.ask(kPostgresqlLockHolders);
    std::string who;
    for (int row = 0; row < holders.count(); ++row)
      who += (row == 0 ? "; its tables are locked by pid " : ", ") + std::string(holders.text(row, 0)) +
             " (" + std::string(holders.text(row, 1)) + ")";
    return who;
  } catch (const std::exception&) {
    return {};
  }

  /// It has a statement of its own.
  static bool is_apart(const Request& request) {
    return std::holds_alternative<Look>(request) || std::holds_alternative<Read>(request) ||
           std::holds_alternative<Renew>(request) || is_about_notes(request);
  }
  template <class R>
  static void add(Cases& rows, const R& request) {
    if constexpr (requires { rows.add(request); }) rows.add(request);
  }

  /// The address may lead elsewhere by now. Throws if that is another store, which would call all children
  /// removed, or if a later version has changed the tables.
  Answer about_server() {
    const auto about = db_.ask(kPostgresqlServer);
    if (about.count() != 1 || about.text(0, 0) != id_)
      throw std::runtime_error(
          "the database has another store than when this node started; bring that one back, or restart the "
          "node");
    refuse_later(about.number(0, 4));
    Answer answer;
    answer.server = about.number(0, 1);
    if (about.text(0, 2) == "t") answer.risk = "fsync or synchronous_commit is off";
    if (about.text(0, 3) == "t") answer.risk = "it has a standby that commits do not wait for";
    return answer;
  }

  /// Statements that are sent together are one transaction. With BEGIN, a pooler in statement mode would
  /// close the connection at an error.
  void make_tables(const std::string& hub_id) try {
    db_.run(std::string(kPostgresqlTables) + kPostgresqlJudge + kPostgresqlWrite +
            "INSERT INTO processhub_about VALUES ('hub_id', " + db_.quoted(hub_id) + "), ('store', " +
            db_.quoted(fresh_name()) + "), ('format', '1')");
  } catch (const std::runtime_error&) {
    if (!db_.is_open() || !has_tables(db_)) throw;  // else another node has made them at the same time
  }
  /// Brings what an earlier version has made up to date.
  void migrate() {
    try_if(kPostgresqlJudgeIsOld, kPostgresqlJudge);
    try_if(kPostgresqlWriteIsOld, kPostgresqlWrite);
    try_if(kPostgresqlLacksIdentity, kPostgresqlAddIdentity);
    can_write_ = may_run(db_, "processhub_write");
  }
  /// Only the owner may, and another node may do it at the same time.
  void try_if(const char* condition, const char* change) try {
    if (db_.holds(condition)) db_.run(change);
  } catch (const std::runtime_error&) {
    if (!db_.is_open()) throw;
  }

  /// Nothing: none were sent.
  std::optional<PlainSaves> send_saves(const std::vector<Request>& batch) {
    if (!can_write_) return std::nullopt;
    PlainSaves saves(batch);
    if (saves.empty()) return std::nullopt;
    db_.send("SELECT processhub_write($1, $2, $3, $4, $5, $6, $7)", saves.values(), Connection::binary);
    return saves;
  }

  /// Which requests of the batch were saves that nobody objects to, and are done, by their places.
  std::vector<bool> written(const PlainSaves& saves, std::size_t requests) {
    std::vector<bool> saved(requests);
    const auto left = db_.receive();
    for (std::size_t i = 0; i < saves.size(); ++i) saved[saves.place(i)] = true;
    for (int row = 0; row < left.count(); ++row) saved[saves.place(left.number(row, 0) - 1)] = false;
    return saved;
  }

  void judge(Cases& rows, const std::vector<std::size_t>& judged, std::vector<Answer>& answers) {
    // A plan that was kept while the table was small reads all of it for each claim. The settings end with
    // the statement, so poolers do not mind.
    const auto said = db_.ask(
        "SELECT * FROM processhub_judge($1, $2, $3, $4, $5, $6, $7, $8, $9) "
        "WHERE (SELECT set_config('plan_cache_mode', 'force_custom_plan', true) || "
        "set_config('lock_timeout', '1s', true)) IS NOT NULL",
        rows.take(), Connection::binary);
    if (said.count() != static_cast<int>(judged.size())) throw std::runtime_error("the store gave no answer");
    for (int row = 0; row < said.count(); ++row) {
      auto& answer = answers[judged[said.number(row, 0) - 1]];
      answer.outcome = static_cast<Outcome>(said.number(row, 1));
      if (answer.outcome == Outcome::outdated) answer.generation = said.generation(row, 2);
      answer.revision = said.number(row, 6);
      answer.record = said.bytes(row, 7);
    }
  }

  Answer news(const Look& look) {
    auto answer = about_server();  // behind a pooler the server changes, and the connection stays
    const auto alive = std::to_string(Referee::kAlive.count());
    const auto heard = db_.ask(
        kPostgresqlHear, {std::string(look.node.name()), std::to_string(look.node.incarnation()), alive});
    answer.server += rewinds_.count(look.node, {heard.number(0, 2), heard.number(0, 3), heard.number(0, 4)});
    for (int row = 0; row < heard.count(); ++row)
      answer.alive.push_back(node_of(heard.text(row, 0), heard.number(row, 1)));
    std::sort(answer.alive.begin(), answer.alive.end());
    const auto rows = db_.ask(
        "SELECT uid, id, spec, epoch, restarts, node, incarnation, erased, changed FROM processhub_children "
        "WHERE changed > $1::bigint ORDER BY changed LIMIT $2::bigint",
        {std::to_string(look.since), std::to_string(Referee::kRowsOfALook + 1)});
    answer.upto = look.since;
    answer.more = rows.count() > static_cast<int>(Referee::kRowsOfALook);
    for (int row = 0; row < rows.count() - (answer.more ? 1 : 0); ++row) {
      answer.rows.push_back({uid_of(rows.text(row, 0)), std::string(rows.text(row, 1)), rows.bytes(row, 2),
                             rows.generation(row, 3), rows.text(row, 7) == "t"});
      answer.upto = rows.number(row, 8);
    }
    return answer;
  }

  Answer records(const Read& read) {
    if (!is_text(read.from)) return {};
    const auto rows = db_.ask(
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

  /// One statement sees the rows as they were before it: the record goes over while its old row loses it.
  Answer carry_over(const Renew& renew) {
    db_.ask(
        "WITH old AS MATERIALIZED (SELECT * FROM processhub_children WHERE uid = $1 AND NOT erased AND NOT "
        "EXISTS "
        "    (SELECT 1 FROM processhub_children WHERE uid = $2) FOR UPDATE), "
        "number AS (UPDATE processhub_changes SET last = last + 2 WHERE EXISTS (SELECT 1 FROM old) RETURNING "
        "last), "
        "gone AS (UPDATE processhub_children c SET erased = true, record = NULL, changed = number.last - 1 "
        "         FROM old, number WHERE c.uid = old.uid RETURNING c.uid) "
        "INSERT INTO processhub_children SELECT $2, old.id, decode($3, 'hex'), 0, 0, '', 0, old.revision, "
        "old.record, "
        "  old.saved, number.last, false FROM old, number, gone",
        {renew.uid.str(), renew.heir.str(), hex(*renew.spec)});
    Answer answer;
    if (db_.ask("SELECT 1 FROM processhub_children WHERE uid = $1", {renew.heir.str()}).count() == 0)
      answer.outcome = Outcome::erased;
    return answer;
  }
  static std::string hex(const Bytes& bytes) {
    std::string out;
    append_hex(out, bytes);
    return out;
  }

  Connection db_;
  std::string id_{};
  Rewinds rewinds_{};
  std::optional<PlainSaves> sent_{};  ///< ahead
  bool keeps_notes_ = false;
  bool can_write_ = false;  ///< there is a processhub_write; else the judge does it all, more slowly
};

}  // namespace

Result<std::unique_ptr<Backend>> open_postgresql(const std::string& where, const std::string& hub_id) try {
  return std::unique_ptr<Backend>(std::make_unique<PostgresqlBackend>(where, hub_id));
} catch (const std::exception& e) {
  return refusal_for(e);
}

Result<std::string> check_postgresql(const std::string& where, const std::string& hub_id) try {
  Connection db(where);
  if (has_tables(db)) {
    auto id = id_in(db, hub_id);
    check_rights(db);
    return id;
  }
  if (!db.holds("SELECT has_schema_privilege(current_schema(), 'CREATE') AND "
                "current_setting('transaction_read_only') = 'off'"))
    throw std::runtime_error("the database has no tables yet, and this role cannot create them there");
  return std::string();
} catch (const std::exception& e) {
  return refusal_for(e);
}

}  // namespace processhub::store
