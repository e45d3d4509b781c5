#include "core/store/postgresql/postgresql_store.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/hex.hpp"
#include "core/store/backend.hpp"
#include "core/store/postgresql/batched_requests.hpp"
#include "core/store/postgresql/batches.hpp"
#include "core/store/postgresql/connection.hpp"
#include "core/store/postgresql/format_2_sql.hpp"
#include "core/store/postgresql/import.hpp"
#include "core/store/postgresql/single_requests.hpp"
#include "core/store/postgresql/tables.hpp"
#include "core/store/referee.hpp"
#include "core/store/row_text.hpp"

namespace processhub::store {

namespace {

constexpr std::uint64_t kTablesFormat = kLatestFormat;  // docs/durable-format.md has all of them

/// From format 2 on, the text in comments of the form /*2 … */ counts.
std::string for_format(std::string sql, std::uint32_t format) {
  for (auto at = sql.find("/*2"); format >= 2 && at != std::string::npos; at = sql.find("/*2", at))
    sql.erase(sql.find("*/", at), 2).erase(at, 3);
  return sql;
}

std::string upgrade_script() {
  constexpr std::string_view kSettings = "PLPGSQL";
  auto sql = for_format(std::string(kPostgresqlEndFormat1) + kPostgresqlTablesOfFormat2 + kPostgresqlJudge +
                            kPostgresqlWrite + kPostgresqlEntityFunctions + kPostgresqlCommit +
                            kPostgresqlMessageFunctions,
                        2);
  for (auto at = sql.find(kSettings); at != std::string::npos; at = sql.find(kSettings, at))
    sql.replace(at, kSettings.size(), kPostgresqlFunctionSettings);
  return sql;
}

std::uint32_t format_of(Connection& db) {
  return static_cast<std::uint32_t>(
      db.ask("SELECT value FROM processhub_about WHERE name = 'format'").number(0, 0));
}

class PostgresqlSnapshot final : public Snapshot {
 public:
  explicit PostgresqlSnapshot(std::string where) : db_(std::move(where)) {
    db_.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
    format_ = format_of(db_);
  }
  Answer read(const Request& request) override {
    return needs_format_2(request) && format_ < 2 ? Answer{.outcome = Outcome::conflict}
                                                  : carry_out_single(db_, request);
  }

 private:
  Connection db_;
  std::uint32_t format_ = 1;
};

bool has_tables(Connection& db) { return db.holds("SELECT to_regclass('processhub_about') IS NOT NULL"); }

bool may_run(Connection& db, const std::string& function) {
  return db.ask("SELECT has_function_privilege(to_regproc($1), 'EXECUTE')", {function}).text(0, 0) == "t";
}

/// Throws if this role lacks a right that a node needs.
void check_rights(Connection& db) {
  auto lacking = db.ask(kPostgresqlLackingRights);
  if (lacking.count() == 0 && format_of(db) >= 2) lacking = db.ask(kPostgresqlLackingRightsOfFormat2);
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
  PostgresqlBackend(std::string where, const std::string& hub_id, std::uint32_t format)
      : where_(std::move(where)), db_(where_) {
    if (!has_tables(db_)) make_tables(hub_id, format);
    id_ = id_in(db_, hub_id);
    format_ = format_of(db_);
    check_rights(db_);
    keeps_notes_ = db_.holds(kPostgresqlMayWriteNotes);
    migrate();
  }

  std::string id() const override { return id_; }
  bool keeps_notes() const override { return keeps_notes_; }
  std::uint32_t format() const override { return format_; }
  void interrupt() override { db_.interrupt(); }
  Result<std::unique_ptr<Snapshot>> open_snapshot() const override {
    return std::unique_ptr<Snapshot>(std::make_unique<PostgresqlSnapshot>(where_));
  }

  bool send_ahead(const std::vector<Request>& batch) override try {
    PH_CHECK(!sent_);  // or the reply to the previous batch would confirm these saves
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
    if (format_ < 2 && std::ranges::any_of(batch, needs_format_2)) format_ = format_of(db_);
    const bool has_format_2 = format_ >= 2;
    if (has_format_2) carry_out_batched(db_, batch, answers);
    for (std::size_t i = 0; i < batch.size(); ++i)
      if (is_apart(batch[i]) && !(has_format_2 && is_batched(batch[i])))
        answers[i] = carry_out_apart(batch[i]);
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
           std::holds_alternative<Renew>(request) || is_about_notes(request) || needs_format_2(request) ||
           std::holds_alternative<Upgrade>(request);
  }
  Answer carry_out_apart(const Request& request) {
    if (needs_format_2(request) && (format_ < 2 || is_batched(request)))
      return {.outcome = Outcome::conflict};
    if (const auto* look = std::get_if<Look>(&request)) return news(*look);
    if (const auto* renew = std::get_if<Renew>(&request)) return carry_over(*renew);
    if (const auto* read = std::get_if<ReadNotes>(&request)) return read_notes(db_, *read);
    if (const auto* put = std::get_if<PutNote>(&request)) return put_note(db_, *put);
    if (const auto* all = std::get_if<Import>(&request)) return import_contents(db_, *all->contents);
    if (const auto* ready = std::get_if<Upgrade>(&request)) return upgrade(*ready);
    return carry_out_single(db_, request);
  }

  /// `unknown`: the server has refused, and the answer's first id says why.
  Answer upgrade(const Upgrade& upgrade) try {
    Answer answer;
    if ((format_ = format_of(db_)) == kLatestFormat) return answer;
    const auto alive = db_.ask(
        "SELECT node, incarnation FROM processhub_nodes WHERE node <> '' AND "
        "heard >= extract(epoch FROM clock_timestamp()) * 1000000 - $1::bigint",
        {std::to_string(Referee::kAlive.count())});
    for (int row = 0; row < alive.count(); ++row)
      if (const auto node = node_of(alive.text(row, 0), alive.number(row, 1));
          std::ranges::count(upgrade.ready, node) == 0)
        answer.alive.push_back(node);
    if (!answer.alive.empty()) return {.outcome = Outcome::taken, .alive = answer.alive};
    db_.run(upgrade_script());
    format_ = kLatestFormat;
    return answer;
  } catch (const std::runtime_error& e) {
    if (!db_.is_open()) throw;
    if ((format_ = format_of(db_)) == kLatestFormat) return {};  // by another node meanwhile
    return {.outcome = Outcome::unknown, .ids = {e.what()}};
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
    answer.format = format_ = static_cast<std::uint32_t>(about.number(0, 4));
    answer.server = about.number(0, 1);
    if (about.text(0, 2) == "t") answer.risk = "fsync or synchronous_commit is off";
    if (about.text(0, 3) == "t") answer.risk = "it has a standby that commits do not wait for";
    return answer;
  }

  /// Statements that are sent together are one transaction. With BEGIN, a pooler in statement mode would
  /// close the connection at an error.
  void make_tables(const std::string& hub_id, std::uint32_t format) try {
    db_.run(std::string(kPostgresqlTables) + kPostgresqlJudge + kPostgresqlWrite +
            "INSERT INTO processhub_about VALUES ('hub_id', " + db_.quoted(hub_id) + "), ('store', " +
            db_.quoted(fresh_name()) + "), ('format', '1');" + (format >= 2 ? upgrade_script() : ""));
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
    if (db_.holds(condition)) db_.run(for_format(change, format_));
  } catch (const std::runtime_error&) {
    if (!db_.is_open()) throw;
  }

  /// Nothing: none were sent.
  std::optional<PlainSaves> send_saves(const std::vector<Request>& batch) {
    if (!can_write_) return std::nullopt;
    PlainSaves saves(batch);
    if (saves.empty()) return std::nullopt;
    db_.send(for_format("SELECT processhub_write($1, $2, $3, $4, $5, $6, $7 /*2 , 2 */)", format_).c_str(),
             saves.values(), Connection::binary);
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
    const auto sql = for_format(
        "SELECT * FROM processhub_judge($1, $2, $3, $4, $5, $6, $7, $8, $9 /*2 , 2 */) "
        "WHERE (SELECT set_config('plan_cache_mode', 'force_custom_plan', true) || "
        "set_config('lock_timeout', '1s', true)) IS NOT NULL",
        format_);
    const auto said = db_.ask(sql.c_str(), rows.take(), Connection::binary);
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
    if (look.counts && format_ >= 2) answer.totals = read_totals(db_);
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

  /// One statement sees the rows as they were before it: the record goes over while its old row loses it.
  Answer carry_over(const Renew& renew) {
    db_.ask(
        "WITH old AS MATERIALIZED (SELECT * FROM processhub_children WHERE uid = $1 AND NOT erased AND NOT "
        "EXISTS "
        "    (SELECT 1 FROM processhub_children WHERE uid = $2) FOR UPDATE), "
        "number AS (UPDATE processhub_changes SET last = last + 2 WHERE EXISTS (SELECT 1 FROM old) RETURNING "
        "last), "
        "gone AS (UPDATE processhub_children c SET erased = true, record = NULL, changed = number.last - 1, "
        "         saved = extract(epoch FROM clock_timestamp()) * 1000000 "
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

  const std::string where_;
  Connection db_;
  std::string id_{};
  std::atomic<std::uint32_t> format_{1};
  Rewinds rewinds_{};
  std::optional<PlainSaves> sent_{};  ///< ahead
  bool keeps_notes_ = false;
  bool can_write_ = false;  ///< there is a processhub_write; else the judge does it all, more slowly
};

}  // namespace

Result<std::unique_ptr<Backend>> open_postgresql(const std::string& where, const std::string& hub_id,
                                                 std::uint32_t format) try {
  return std::unique_ptr<Backend>(std::make_unique<PostgresqlBackend>(where, hub_id, format));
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
