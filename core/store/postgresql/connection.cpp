#include "core/store/postgresql/connection.hpp"

#include <poll.h>

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "core/base/check.hpp"

namespace processhub::store {

namespace {

constexpr std::string_view kLockNotAvailable = "55P03";
constexpr std::string_view kUndefinedFunction = "42883";
constexpr std::string_view kTransactionTimeout = "25P04";
constexpr int kPollMs = 100;
constexpr int kPatientPolls = 5'000 / kPollMs;

/// It ends with the transaction, so a pooler does not mind. SET TRANSACTION would log a warning without
/// BEGIN.
constexpr const char* kReadCommitted = "SET transaction_isolation = 'read committed'";

/// A commit waits for the standby only if it has written to the log, and then for all earlier commits, too.
/// Every role of a node may write this row, in every format, and the next poll deletes it.
constexpr const char* kAwaitStandby = R"(
INSERT INTO processhub_nodes SELECT '', -txid_current(), 0
WHERE ($1 = 'always' OR txid_current_if_assigned() IS NULL) AND current_setting('synchronous_standby_names') <> ''
)";

/// Tells servers apart that a proxy offers at one address.
constexpr const char* kServerStart =
    "SELECT extract(epoch FROM pg_postmaster_start_time()), current_setting('transaction_read_only'), "
    "pg_backend_pid()";

/// `server`: the answer to kServerStart.
bool is_writable(const Rows& server) { return server.text(0, 1) == "off"; }

bool is_among(std::string_view state, std::initializer_list<std::string_view> classes) {
  return std::ranges::any_of(classes, [&](std::string_view known) { return state.starts_with(known); });
}

/// By its SQLSTATE: a data exception, a constraint, a check option, or a limit of the program.
bool lies_in_value(std::string_view state) { return is_among(state, {"22", "23", "44", "54"}); }

/// These may pass, or an operator may remove their cause. All other errors concern the server or the session,
/// such as a full disk or a lost connection.
bool may_lie_in_statement(std::string_view state) {
  return is_among(state, {"09", "27", "2F", "38", "39", "P0",  // a trigger or a function
                          "42501", "55000",                    // a policy; a table without a replica identity
                          "40", "53200", "57014",              // a deadlock, memory, statement_timeout
                          "XX"});                              // a damaged row, or a value of a gigabyte
}

/// A commit whose wait for the standby is cancelled reports success, with a warning.
void on_notice(void* warning, const PGresult* notice) {
  const char* function = libpq().PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);
  if (function != nullptr && std::string_view(function) == "SyncRepWaitForLSN")
    *static_cast<std::string*>(warning) = libpq().PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY);
}

bool is_busy(PGconn* db) {
  return libpq().PQisBusy(db) != 0 && libpq().PQconsumeInput(db) != 0 && libpq().PQisBusy(db) != 0;
}

/// It also sends what the socket has not taken yet.
bool stays_silent(PGconn* db) {
  const bool has_output = libpq().PQflush(db) == 1;
  pollfd ready{libpq().PQsocket(db), static_cast<short>(has_output ? POLLIN | POLLOUT : POLLIN), 0};
  return poll(&ready, 1, kPollMs) == 0;
}

}  // namespace

Connection::Connection(std::string where) : where_(std::move(where)) {
  if (const auto usable = libpq().check(); !usable) throw std::runtime_error(usable.error().message);
  hosts_ = hosts_of(where_);
}

void Connection::fail(const Rows& error) const {
  if (error.state() == kLockNotAvailable) throw LockedOut("it waits for a lock");
  auto why = error.error();
  if (why.empty()) why = db_ ? libpq().PQerrorMessage(db_.get()) : "out of memory";
  std::erase(why, '\t');  // libpq indents its hints
  std::replace(why.begin(), why.end(), '\n', ' ');
  while (!why.empty() && why.back() == ' ') why.pop_back();
  // It ends the session, but a smaller batch may pass.
  if (error.state() == kTransactionTimeout) throw StatementRefused(why);
  if (!is_open()) throw ServerAway(why);
  if (error.state() == kUndefinedFunction) throw UnknownFunction(why);
  // The stop before a wraparound of transaction ids has the SQLSTATE of a value that is too long.
  if (error.error_field(PG_DIAG_SOURCE_FUNCTION).starts_with("GetNew")) throw std::runtime_error(why);
  if (lies_in_value(error.state())) throw InvalidValue(why);
  if (may_lie_in_statement(error.state())) throw StatementRefused(why);
  throw std::runtime_error(why);
}

/// The address overrides what stands before it. The kernel alone would wait two hours for a dead host.
/// libpq's own test for a writable server believes a pooler, which repeats what its first server has
/// reported.
Connection::Session Connection::new_session(const Host& host) const {
  const std::array<std::pair<const char*, const char*>, 12> settings{
      {{"target_session_attrs", "read-write"},
       {"connect_timeout", "5"},
       {"keepalives_idle", "5"},
       {"keepalives_interval", "2"},
       {"keepalives_count", "5"},
       {"tcp_user_timeout", "15000"},
       {"dbname", where_.c_str()},
       {"host", host.name.c_str()},
       {"hostaddr", host.number.c_str()},
       {"port", host.port.c_str()},
       {"target_session_attrs", host.is_named() ? "any" : ""},
       {"application_name", "processhub"}}};
  std::array<const char*, settings.size() + 1> keys{};
  auto values = keys;
  for (std::size_t i = 0; i < settings.size(); ++i) std::tie(keys.at(i), values.at(i)) = settings.at(i);
  return Session(libpq().PQconnectdbParams(keys.data(), values.data(), 1));
}

/// When the server at `host` started; empty if it is not writable or does not answer. A pooler accepts a
/// connection even if its server hangs.
std::string Connection::writable_server_at(const Host& host) const {
  const auto other = new_session(host);
  if (libpq().PQsendQuery(other.get(), kServerStart) == 0) return {};
  for (int silent = 0; is_busy(other.get());)
    if (interrupted_.load() || (stays_silent(other.get()) && ++silent == kPatientPolls)) return {};
  const Rows server(libpq().PQgetResult(other.get()));
  return std::string(server.count() == 1 && is_writable(server) ? server.text(0, 0) : "");
}

bool Connection::leads_elsewhere() const {
  for (const auto& host : hosts_)
    if (const auto server = writable_server_at(host); !server.empty()) return server != server_;
  return false;
}

void Connection::connect() {
  std::string reasons;
  for (const auto& host : hosts_) {
    try {
      return connect_to(host);
    } catch (const StatementRefused&) {
      throw;
    } catch (const std::runtime_error& e) {
      close();
      reasons += (reasons.empty() ? "" : "; ") + std::string(e.what());
    }
  }
  throw ServerAway(reasons);
}

void Connection::connect_to(const Host& host) {
  close();
  db_ = new_session(host);
  if (!is_open()) fail();
  libpq().PQsetErrorVerbosity(db_.get(), PQERRORS_TERSE);  // without the text of our statements
  libpq().PQsetNoticeReceiver(db_.get(), on_notice, &warning_);
  // A blocking send to a server that hangs would never return.
  if (libpq().PQsetnonblocking(db_.get(), 1) != 0) fail();
  const auto server = ask(kServerStart);
  if (!is_writable(server))
    throw ServerAway(std::string("connection to server at \"") + libpq().PQhost(db_.get()) + "\", port " +
                     libpq().PQport(db_.get()) + " failed: session is read-only");
  server_ = server.text(0, 0);
  // A pooler makes up the process id that it announces.
  has_own_session_ = std::cmp_equal(server.number(0, 2), libpq().PQbackendPID(db_.get()));
}

void Connection::close() {
  db_.reset();
  server_.clear();
  warning_.clear();
  queued_.clear();
  prepared_.clear();
  preparing_.clear();
  has_own_session_ = awaits_standby_ = always_writes_ = sent_ = false;
}

/// The kernel of a server that hangs keeps its connections. A deadline would not do: each attempt that waits
/// for a standby leaves a session behind.
Rows Connection::next_result() {
  for (int silent = 0; is_busy(db_.get());) {
    const bool ends = interrupted_.load();
    if (ends || (stays_silent(db_.get()) && ++silent % kPatientPolls == 0 && leads_elsewhere())) {
      close();
      throw ServerAway(ends ? "the hub is stopping"
                            : "the server hangs, and another one has taken its place");
    }
  }
  return Rows(libpq().PQgetResult(db_.get()));
}

void Connection::begin_pipeline() {
  PH_CHECK(!sent_);
  if (!queued_.empty()) return;
  const bool begins = !is_in_transaction();
  if (libpq().PQenterPipelineMode(db_.get()) == 0) fail();
  if (begins) send_statement(kReadCommitted, true, {}, {});
}

void Connection::queue(const std::string& sql, const Values& values, Then then) {
  begin_pipeline();
  send_statement(sql, false, values, std::move(then));
}

void Connection::queue_prepared(const std::string& sql, const Values& values, Then then) {
  begin_pipeline();
  send_statement(sql, true, values, std::move(then));
}

/// Null: the session cannot keep statements. The name follows from the text, so it never means another one.
const char* Connection::prepare(const std::string& sql) {
  if (!has_own_session_ || has_lost_statement_) return nullptr;
  auto& name = prepared_[sql];
  if (!name.empty()) return name.c_str();
  name = "processhub_" + std::to_string(hash64(sql));
  if (libpq().PQsendPrepare(db_.get(), name.c_str(), sql.c_str(), 0, nullptr) == 0) fail();
  preparing_.emplace_back(queued_.size(), sql);
  queued_.emplace_back();
  return name.c_str();
}

void Connection::send_statement(const std::string& sql, bool prepares, const Values& values, Then then) {
  constexpr int kTextForm = 0;
  constexpr int kBinaryForm = 1;
  std::vector<const char*> data;
  std::vector<int> sizes;
  for (const auto& value : values) {
    data.push_back(value.c_str());
    sizes.push_back(static_cast<int>(value.size()));
  }
  const std::vector<int> forms(values.size(), kBinaryForm);
  const auto count = static_cast<int>(data.size());
  const char* name = prepares ? prepare(sql) : nullptr;
  const int sent = name != nullptr
                       ? libpq().PQsendQueryPrepared(db_.get(), name, count, data.data(), sizes.data(),
                                                     forms.data(), kTextForm)
                       : libpq().PQsendQueryParams(db_.get(), sql.c_str(), count, nullptr, data.data(),
                                                   sizes.data(), forms.data(), kTextForm);
  if (sent == 0) fail();
  queued_.push_back(std::move(then));
}

void Connection::plan_by_keys() {
  queue_prepared(R"sql(
SELECT set_config('lock_timeout', '100ms', true), set_config(name, 'off', true)
FROM unnest('{enable_seqscan, enable_bitmapscan, enable_hashjoin, enable_mergejoin, jit}'::text[]) name)sql");
}

void Connection::send() {
  if (std::exchange(awaits_standby_, false))
    queue_prepared(kAwaitStandby, {std::exchange(always_writes_, false) ? "always" : ""});
  if (!queued_.empty() && !std::exchange(sent_, true) && libpq().PQpipelineSync(db_.get()) == 0) fail();
}

Rows Connection::ask(const std::string& sql, const Values& values) {
  queue(sql, values);
  const auto place = queued_.size() - 1;
  return std::move(receive().at(place));
}

/// The server completes the statements before it commits. So the rows count only if no error follows them,
/// and the connection lasts until the server is ready again.
std::vector<Rows> Connection::receive() {
  send();
  std::vector<Rows> results;
  if (!std::exchange(sent_, false)) return results;
  const auto thens = std::exchange(queued_, {});
  bool is_ready = false;
  for (int gaps = 0; !is_ready && gaps < 2 && is_open();) {  // a null follows the result of each statement
    auto rows = next_result();
    gaps = rows ? 0 : gaps + 1;
    is_ready = rows.status() == PGRES_PIPELINE_SYNC;
    if (rows && !is_ready) results.push_back(std::move(rows));
  }
  is_ready = is_ready && libpq().PQexitPipelineMode(db_.get()) != 0;
  for (const auto& [place, sql] : std::exchange(preparing_, {}))
    if (place >= results.size() || results[place].status() != PGRES_COMMAND_OK) prepared_.erase(sql);
  check(results);
  if (!is_ready) fail();
  for (std::size_t i = 0; i < thens.size(); ++i)
    if (thens[i]) thens[i](results.at(i));
  return results;
}

void Connection::check(const std::vector<Rows>& results) {
  for (const auto& rows : results) {
    if (rows.status() == PGRES_COMMAND_OK || rows.status() == PGRES_TUPLES_OK) continue;
    // A prepared statement is missing or exists already, so a pooler has gone unnoticed.
    has_lost_statement_ = has_lost_statement_ || is_among(rows.state(), {"26000", "42P05"});
    fail(rows);
  }
  if (!is_open()) fail();
  if (!warning_.empty()) throw std::runtime_error(std::exchange(warning_, {}));
}

void Connection::run(const std::string& sql) {
  finish();
  const auto all = is_in_transaction() ? sql : std::string(kReadCommitted) + "; " + sql;
  if (libpq().PQsendQuery(db_.get(), all.c_str()) == 0) fail();
  std::vector<Rows> results;
  while (auto rows = next_result()) results.push_back(std::move(rows));
  check(results);
}

std::string Connection::quoted(const std::string& value) const {
  auto* literal = libpq().PQescapeLiteral(db_.get(), value.data(), value.size());
  if (literal == nullptr) fail();
  std::string out = literal;
  libpq().PQfreemem(literal);
  return out;
}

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

ReadNotes::Answer read_notes(Connection& db, const ReadNotes& read) {
  ReadNotes::Answer answer;
  const auto rows =
      db.ask("SELECT name, value FROM processhub_about WHERE starts_with(name, $1)", {read.prefix});
  for (int row = 0; row < rows.count(); ++row) answer.notes.emplace(rows.text(row, 0), rows.text(row, 1));
  return answer;
}

PutNote::Answer put_note(Connection& db, const PutNote& put) {
  for (;;) {
    db.await_standby();
    const auto stored = read_notes(db, {put.name}).notes[put.name];
    auto answer = compare_note(put, stored);
    if (answer.outcome != Outcome::done || stored == put.value || replace_note(db, put, stored))
      return answer;
  }
}

}  // namespace processhub::store
