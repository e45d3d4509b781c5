// What this project uses of libpq: a connection and the rows of an answer, with errors as exceptions. One
// thread at a time.
#pragma once

#include <atomic>
#include <charconv>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/text/strings.hpp"
#include "core/store/postgresql/address.hpp"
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

/// The same values would be refused again.
struct InvalidValue : StatementRefused {
  using StatementRefused::StatementRefused;
};

/// A statement has waited for a lock as long as it may.
struct LockedOut : StatementRefused {
  using StatementRefused::StatementRefused;
};

/// The statement may be that of an earlier format.
struct UnknownFunction : std::runtime_error {
  using std::runtime_error::runtime_error;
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
  explicit operator bool() const { return result_ != nullptr; }
  ExecStatusType status() const { return libpq().PQresultStatus(result_.get()); }
  std::string error() const { return libpq().PQresultErrorMessage(result_.get()); }
  /// Of an error: its SQLSTATE.
  std::string_view state() const { return error_field(PG_DIAG_SQLSTATE); }
  std::string_view error_field(int code) const {
    const char* field = libpq().PQresultErrorField(result_.get(), code);
    return field != nullptr ? field : "";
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

/// All statements that are queued before finish() are one round trip, and one transaction at READ COMMITTED.
class Connection {
 public:
  using Values = std::vector<std::string>;  ///< in binary form; see binary_values()
  using Then = std::function<void(const Rows&)>;

  /// `where`: a URI as libpq takes it. It is closed until connect().
  explicit Connection(std::string where);
  bool is_open() const { return libpq().PQstatus(db_.get()) == CONNECTION_OK; }
  /// To the first host of the address whose server is writable.
  void connect();
  void close();
  /// `then` is called by finish(), once the transaction has committed.
  void queue(const std::string& sql, const Values& values = {}, Then then = {});
  /// The same for a frequent statement. The server may keep its plan, which must not depend on statistics.
  void queue_prepared(const std::string& sql, const Values& values = {}, Then then = {});
  /// The next transaction waits for the synchronous standby even if it changes nothing. It may find its work
  /// done by an earlier attempt that has committed on the primary alone.
  void await_standby() { awaits_standby_ = true; }
  /// The same after a statement that changes a row without locking it first. If that row is deleted
  /// meanwhile, the transaction has an id and yet has written nothing.
  void always_await_standby() { awaits_standby_ = always_writes_ = true; }
  /// For the following statements of this transaction, such as "1s".
  void limit_lock_waits(const char* time) {
    queue_prepared("SELECT set_config('lock_timeout', $1, true)", {time});
  }
  /// The following statements of this transaction look each row up by its key, whatever the statistics say,
  /// and wait 100 ms for a lock.
  void plan_by_keys();
  /// Lets the server commit what is queued. Only finish() may follow.
  void send();
  /// Waits for as long as the address leads to this server.
  void finish() { receive(); }
  /// queue() and finish().
  Rows ask(const std::string& sql, const Values& values = {});
  bool holds(const std::string& sql) { return ask(sql).text(0, 0) == "t"; }
  /// Statements without an answer, after those that are queued have committed.
  void run(const std::string& sql);
  std::string quoted(const std::string& value) const;
  /// Any thread: ask() throws soon, from now on.
  void interrupt() { interrupted_.store(true); }

 private:
  struct Finish {
    void operator()(PGconn* db) const { libpq().PQfinish(db); }
  };
  using Session = std::unique_ptr<PGconn, Finish>;

  Session new_session(const Host& host) const;
  void connect_to(const Host& host);
  std::string writable_server_at(const Host& host) const;
  bool leads_elsewhere() const;
  [[noreturn]] void fail(const Rows& error = Rows(nullptr)) const;
  bool is_in_transaction() const { return libpq().PQtransactionStatus(db_.get()) != PQTRANS_IDLE; }
  void begin_pipeline();
  const char* prepare(const std::string& sql);
  void send_statement(const std::string& sql, bool prepares, const Values& values, Then then);
  Rows next_result();
  std::vector<Rows> receive();
  void check(const std::vector<Rows>& results);

  const std::string where_;
  std::vector<Host> hosts_{};
  std::string warning_{};
  Session db_{};
  std::string server_{};  ///< when it started; empty: not known yet
  std::vector<Then> queued_{};
  std::unordered_map<std::string, std::string> prepared_{};       ///< their names, by text
  std::vector<std::pair<std::size_t, std::string>> preparing_{};  ///< their places in `queued_`, and texts
  bool has_own_session_ = false;                                  ///< no pooler hands it to other clients
  bool has_lost_statement_ = false;                               ///< on any connection so far
  bool awaits_standby_ = false;
  bool always_writes_ = false;
  bool sent_ = false;
  std::atomic<bool> interrupted_{false};
};

// The notes of a store, as rows of processhub_about. The thread of the connection.

inline constexpr const char* kPostgresqlMayWriteNotes = R"(
SELECT bool_and(has_table_privilege('processhub_about', what)) FROM unnest(ARRAY['INSERT', 'UPDATE', 'DELETE']) what
)";

ReadNotes::Answer read_notes(Connection& db, const ReadNotes& read);
PutNote::Answer put_note(Connection& db, const PutNote& put);

}  // namespace processhub::store
