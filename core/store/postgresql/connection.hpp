// What this project uses of libpq: a connection and the rows of an answer, with errors as exceptions. One
// thread at a time.
#pragma once

#include <atomic>
#include <charconv>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/text/strings.hpp"
#include "core/store/postgresql/libpq.hpp"
#include "core/store/row_text.hpp"
#include "core/store/store.hpp"
#include "processhub/payload.hpp"

namespace processhub::store {

/// There is no connection. libpq does not tell a wrong password from a server that is full or still starts.
struct ServerAway : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The server works, and has refused a statement for what is in it: its values, its size, the rows that it
/// touches.
struct StatementRefused : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// A statement has waited for a lock as long as it may.
struct LockedOut : StatementRefused {
  using StatementRefused::StatementRefused;
};

/// The server refuses a whole statement for one value of the type text that is not.
inline bool is_text(std::string_view value) {
  return is_utf8(value) && value.find('\0') == std::string_view::npos;
}

class Rows {
 public:
  explicit Rows(PGresult* result) : result_(result) {}
  int count() const { return libpq().PQntuples(result_.get()); }
  std::string_view text(int row, int column) const {
    return {libpq().PQgetvalue(result_.get(), row, column),
            static_cast<std::size_t>(libpq().PQgetlength(result_.get(), row, column))};
  }
  /// Of an error: its SQLSTATE.
  std::string_view state() const {
    const char* state = libpq().PQresultErrorField(result_.get(), PG_DIAG_SQLSTATE);
    return state != nullptr ? state : "";
  }
  std::uint64_t number(int row, int column) const {
    const auto digits = text(row, column);
    std::uint64_t value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
  }
  /// Null: it is NULL.
  std::shared_ptr<const Bytes> bytes(int row, int column) const {
    if (libpq().PQgetisnull(result_.get(), row, column) != 0) return nullptr;
    std::size_t size = 0;
    auto* data = libpq().PQunescapeBytea(
        reinterpret_cast<const unsigned char*>(libpq().PQgetvalue(result_.get(), row, column)), &size);
    auto out = std::make_shared<const Bytes>(reinterpret_cast<const char*>(data), size);
    libpq().PQfreemem(data);
    return out;
  }
  Generation generation(int row, int column) const {
    return {number(row, column), static_cast<std::uint32_t>(number(row, column + 1)),
            node_of(text(row, column + 2), number(row, column + 3))};
  }

 private:
  struct Clear {
    void operator()(PGresult* result) const { libpq().PQclear(result); }
  };
  std::unique_ptr<PGresult, Clear> result_;
};

class Connection {
 public:
  enum Form { text = 0, binary = 1 };  ///< of values, as libpq numbers them

  /// `where`: a URI as libpq takes it.
  explicit Connection(std::string where);
  bool is_open() const { return libpq().PQstatus(db_.get()) == CONNECTION_OK; }
  /// Anew.
  void connect();
  void close() { db_.reset(); }
  /// Waits for as long as the address leads to this server.
  Rows ask(const char* sql, const std::vector<std::string>& values = {}, Form form = text);
  /// The same in two steps.
  void send(const char* sql, const std::vector<std::string>& values, Form form);
  Rows receive();
  bool holds(const char* sql) { return ask(sql).text(0, 0) == "t"; }
  /// Statements without an answer.
  void run(const std::string& sql);
  std::string quoted(const std::string& value) const;
  /// Any thread: ask() throws soon, from now on.
  void interrupt() { interrupted_.store(true); }

 private:
  struct Finish {
    void operator()(PGconn* db) const { libpq().PQfinish(db); }
  };
  using Session = std::unique_ptr<PGconn, Finish>;

  Session new_session() const;
  bool leads_elsewhere() const;
  [[noreturn]] void fail(std::string_view state = {}) const;
  void wait();

  const std::string where_;
  std::string warning_{};
  Session db_{};
  std::atomic<bool> interrupted_{false};
};

// The notes of a store, as rows of processhub_about. The thread of the connection.

inline constexpr const char* kPostgresqlMayWriteNotes = R"(
SELECT bool_and(has_table_privilege('processhub_about', what)) FROM unnest(ARRAY['INSERT', 'UPDATE', 'DELETE']) what
)";

Answer read_notes(Connection& db, const ReadNotes& read);
Answer put_note(Connection& db, const PutNote& put);

}  // namespace processhub::store
