#include "core/store/postgresql/connection.hpp"

#include <poll.h>

#include <algorithm>
#include <array>
#include <utility>

namespace processhub::store {

namespace {

constexpr std::string_view kLockNotAvailable = "55P03";

/// A commit whose wait for the standby is cancelled reports success, with a warning.
void on_notice(void* warning, const PGresult* notice) {
  const char* function = PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);
  if (function != nullptr && std::string_view(function) == "SyncRepWaitForLSN")
    *static_cast<std::string*>(warning) = PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY);
}

bool is_address(const std::string& where) {
  auto* options = PQconninfoParse(where.c_str(), nullptr);
  if (options == nullptr) return false;
  PQconninfoFree(options);
  return true;
}

}  // namespace

Connection::Connection(std::string where) : where_(std::move(where)) { connect(); }

void Connection::fail() const {
  std::string why = db_ ? PQerrorMessage(db_.get()) : "out of memory";
  std::erase(why, '\t');  // libpq indents its hints
  std::replace(why.begin(), why.end(), '\n', ' ');
  while (!why.empty() && why.back() == ' ') why.pop_back();
  if (!is_open() && is_address(where_)) throw ServerAway(why);
  throw std::runtime_error(why);
}

void Connection::connect() {
  const std::array keys{"dbname", "connect_timeout", "application_name", static_cast<const char*>(nullptr)};
  const std::array values{where_.c_str(), "5", "processhub", static_cast<const char*>(nullptr)};
  db_.reset(PQconnectdbParams(keys.data(), values.data(), 1));
  if (!is_open()) fail();
  PQsetErrorVerbosity(db_.get(), PQERRORS_TERSE);  // without the text of our statements
  PQsetNoticeReceiver(db_.get(), on_notice, &warning_);
}

void Connection::wait() {
  while (PQconsumeInput(db_.get()) != 0 && PQisBusy(db_.get()) != 0) {
    if (interrupted_.load()) throw std::runtime_error("the hub ends");
    pollfd ready{PQsocket(db_.get()), POLLIN, 0};
    poll(&ready, 1, 100);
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
  if (PQsendQueryParams(db_.get(), sql, static_cast<int>(data.size()), nullptr, data.data(), sizes.data(),
                        forms.data(), text) == 0)
    fail();
}

Rows Connection::receive() {
  wait();
  Rows rows(PQgetResult(db_.get()));
  const bool good = is_open() && *PQerrorMessage(db_.get()) == '\0';
  while (auto* more = PQgetResult(db_.get())) PQclear(more);
  if (rows.state() == kLockNotAvailable) throw LockedOut("it waits for a lock");
  if (!good) fail();
  if (!warning_.empty()) throw std::runtime_error(std::exchange(warning_, {}));
  return rows;
}

void Connection::run(const std::string& sql) {
  PGresult* made = PQexec(db_.get(), sql.c_str());
  const bool good = PQresultStatus(made) == PGRES_COMMAND_OK;
  PQclear(made);
  if (!good) fail();
}

std::string Connection::quoted(const std::string& value) const {
  auto* literal = PQescapeLiteral(db_.get(), value.data(), value.size());
  if (literal == nullptr) fail();
  std::string out = literal;
  PQfreemem(literal);
  return out;
}

}  // namespace processhub::store
