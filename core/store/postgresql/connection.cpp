#include "core/store/postgresql/connection.hpp"

#include <poll.h>

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

namespace processhub::store {

namespace {

constexpr std::string_view kLockNotAvailable = "55P03";

/// By its SQLSTATE. All other errors concern the server or the session, such as a full disk or a lost
/// connection.
bool may_lie_in_statement(std::string_view state) {
  constexpr std::array<std::string_view, 16> kClasses{
      "09", "27",    "2F",    "38",    "39", "P0",  // a trigger or a function
      "22", "23",    "44",    "42501",              // a value, an encoding, a constraint, a policy
      "40", "55000",                                // a deadlock; a table without a replica identity
      "54", "53200", "57014",                       // a limit, memory, statement_timeout
      "XX"};                                        // a damaged row, or a value of a gigabyte
  return std::ranges::any_of(kClasses, [&](std::string_view known) { return state.starts_with(known); });
}

/// A commit whose wait for the standby is cancelled reports success, with a warning.
void on_notice(void* warning, const PGresult* notice) {
  const char* function = libpq().PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);
  if (function != nullptr && std::string_view(function) == "SyncRepWaitForLSN")
    *static_cast<std::string*>(warning) = libpq().PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY);
}

/// libpq would quote what it cannot read, and take the rest of a password for a host or a port.
void check_address(const std::string& where) {
  const auto rest = std::string_view(where).substr(where.find("//") + 2);
  const auto path = rest.substr(0, rest.find('?'));
  const auto host = path.rfind('@');
  if (host != std::string_view::npos && path.find(':') < host && path.find_first_of("@/") < host)
    throw std::runtime_error("the address cannot be read: write @ and / in a password as %40 and %2F");
  char* error = nullptr;
  libpq().PQconninfoFree(libpq().PQconninfoParse(where.c_str(), &error));
  if (error == nullptr) return;
  std::string why = error;
  libpq().PQfreemem(error);
  if (!why.starts_with("invalid URI query parameter")) why = why.substr(0, why.find('"'));
  throw std::runtime_error("the address cannot be read: " + why.substr(0, why.find_last_not_of(": \n") + 1));
}

std::string server_of(const PGconn* db) {
  return std::string(libpq().PQhost(db)) + ' ' + libpq().PQhostaddr(db) + ' ' + libpq().PQport(db);
}

}  // namespace

Connection::Connection(std::string where) : where_(std::move(where)) {
  if (const auto usable = libpq().check(); !usable) throw std::runtime_error(usable.error().message);
  check_address(where_);
  connect();
}

void Connection::fail(std::string_view state) const {
  std::string why = db_ ? libpq().PQerrorMessage(db_.get()) : "out of memory";
  std::erase(why, '\t');  // libpq indents its hints
  std::replace(why.begin(), why.end(), '\n', ' ');
  while (!why.empty() && why.back() == ' ') why.pop_back();
  if (!is_open()) throw ServerAway(why);
  if (may_lie_in_statement(state)) throw StatementRefused(why);
  throw std::runtime_error(why);
}

/// The address overrides what stands before it. The kernel alone would wait two hours for a dead host.
Connection::Session Connection::new_session() const {
  const std::array<std::pair<const char*, const char*>, 8> settings{{{"target_session_attrs", "read-write"},
                                                                     {"connect_timeout", "5"},
                                                                     {"keepalives_idle", "5"},
                                                                     {"keepalives_interval", "2"},
                                                                     {"keepalives_count", "5"},
                                                                     {"tcp_user_timeout", "15000"},
                                                                     {"dbname", where_.c_str()},
                                                                     {"application_name", "processhub"}}};
  std::array<const char*, settings.size() + 1> keys{};
  auto values = keys;
  for (std::size_t i = 0; i < settings.size(); ++i) std::tie(keys.at(i), values.at(i)) = settings.at(i);
  return Session(libpq().PQconnectdbParams(keys.data(), values.data(), 1));
}

bool Connection::leads_elsewhere() const {
  const auto other = new_session();
  return libpq().PQstatus(other.get()) == CONNECTION_OK && server_of(other.get()) != server_of(db_.get());
}

void Connection::connect() {
  db_ = new_session();
  if (!is_open()) fail();
  libpq().PQsetErrorVerbosity(db_.get(), PQERRORS_TERSE);  // without the text of our statements
  libpq().PQsetNoticeReceiver(db_.get(), on_notice, &warning_);
}

/// The kernel of a server that hangs keeps its connections. A deadline would not do: each attempt that waits
/// for a standby leaves a session behind.
void Connection::wait() {
  constexpr int kPollMs = 100;
  constexpr int kPatience = 5'000 / kPollMs;
  int silent = 0;
  while (libpq().PQconsumeInput(db_.get()) != 0 && libpq().PQisBusy(db_.get()) != 0) {
    if (interrupted_.load()) throw std::runtime_error("the hub ends");
    pollfd ready{libpq().PQsocket(db_.get()), POLLIN, 0};
    if (poll(&ready, 1, kPollMs) == 0 && ++silent % kPatience == 0 && leads_elsewhere()) {
      close();
      throw ServerAway("the server hangs, and another one has taken its place");
    }
  }
}

Rows Connection::ask(const char* sql, const std::vector<std::string>& values, Form form) {
  send(sql, values, form);
  return receive();
}

void Connection::send(const char* sql, const std::vector<std::string>& values, Form form) {
  std::vector<const char*> data;
  std::vector<int> sizes;
  for (const auto& value : values) {
    data.push_back(value.c_str());
    sizes.push_back(static_cast<int>(value.size()));
  }
  const std::vector<int> forms(values.size(), form);
  if (libpq().PQsendQueryParams(db_.get(), sql, static_cast<int>(data.size()), nullptr, data.data(),
                                sizes.data(), forms.data(), text) == 0)
    fail();
}

/// The server completes a statement before it commits. So the rows count only if no error follows them, and
/// the connection lasts until the server is ready again.
Rows Connection::receive() {
  const auto next_result = [this] { return wait(), libpq().PQgetResult(db_.get()); };
  Rows rows(next_result());
  bool good = *libpq().PQerrorMessage(db_.get()) == '\0';
  while (auto* error = next_result()) {
    Rows later(error);
    if (std::exchange(good, false)) rows = std::move(later);
  }
  good = good && is_open();
  if (rows.state() == kLockNotAvailable) throw LockedOut("it waits for a lock");
  if (!good) fail(rows.state());
  if (!warning_.empty()) throw std::runtime_error(std::exchange(warning_, {}));
  return rows;
}

void Connection::run(const std::string& sql) {
  PGresult* made = libpq().PQexec(db_.get(), sql.c_str());
  const bool good = libpq().PQresultStatus(made) == PGRES_COMMAND_OK;
  libpq().PQclear(made);
  if (!good) fail();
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
