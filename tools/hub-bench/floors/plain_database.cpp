#include "tools/hub-bench/floors/plain_database.hpp"

#include <unistd.h>

#include <condition_variable>
#include <cstring>
#include <filesystem>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <thread>
#include <utility>
#include <vector>

#include "tools/hub-bench/floors/sql_connections.hpp"
#include "tools/hub-bench/measure/board.hpp"
#include "tools/hub-bench/measure/pipeline.hpp"

namespace processhub::hub_bench {
namespace {

/// Both databases spare themselves bytes that stay the same. A child's record changes in the middle, where it
/// has the number of the call, and in the checksum at its end.
void change(std::string& record, std::uint64_t number) {
  std::memcpy(&record[record.size() / 2], &number, sizeof(number));
  std::memcpy(&record[record.size() - sizeof(number)], &number, sizeof(number));
}

// -- SQLite

class Sqlite final : public PlainDatabase {
 public:
  Sqlite(const std::string& folder, Walk walk)
      : store_(folder + "/store.db"), db_(folder + "/plain.db"), walk_(walk) {
    db_.run("CREATE TABLE IF NOT EXISTS records (id INTEGER PRIMARY KEY, record BLOB)");
    const auto values = ", zeroblob(" + std::to_string(record_size()) + "))";
    db_.run("BEGIN; DELETE FROM records");
    for (std::uint64_t row = 0; row < walk.rows; ++row)
      db_.run("INSERT INTO records VALUES (" + std::to_string(row) + values);
    db_.run("COMMIT");
  }

  std::size_t record_size() override {
    const auto query = store_.prepare("SELECT avg(length(record)) FROM children WHERE erased = 0");
    if (sqlite3_step(query.get()) != SQLITE_ROW) store_.fail();
    return static_cast<std::size_t>(sqlite3_column_int64(query.get(), 0));
  }

  double rate(std::uint64_t count, std::uint64_t batch, std::size_t record_size) override {
    const auto save = db_.prepare("UPDATE records SET record = ? WHERE id = ?");
    std::string record(record_size, 'r');
    const auto since = now_ns();
    for (std::uint64_t done = 0; done < count; done += batch) {
      db_.run("BEGIN IMMEDIATE");
      for (std::uint64_t i = done; i < done + batch; ++i) {
        sqlite3_reset(save.get());
        change(record, ++written_);
        sqlite3_bind_blob64(save.get(), 1, record.data(), record.size(), SQLITE_STATIC);
        sqlite3_bind_int64(save.get(), 2, static_cast<std::int64_t>(walk_.next()));
        if (sqlite3_step(save.get()) != SQLITE_DONE) db_.fail();
      }
      sqlite3_reset(save.get());
      db_.run("COMMIT");
    }
    return per_second(count, since);
  }

 private:
  const SqliteFile store_;
  const SqliteFile db_;
  Walk walk_;
  std::uint64_t written_ = 0;
};

class SqlitePlace final : public StorePlace {
 public:
  SqlitePlace() {
    std::string name = "/var/tmp/hub-bench.XXXXXX";
    if (mkdtemp(name.data()) == nullptr) throw std::runtime_error("cannot make a folder in /var/tmp");
    folder_ = name;
  }
  SqlitePlace(const SqlitePlace&) = delete;
  SqlitePlace& operator=(const SqlitePlace&) = delete;
  ~SqlitePlace() override {
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
  }
  std::string store() const override { return "sqlite:" + folder_ + "/store.db"; }
  std::unique_ptr<PlainDatabase> plain(Walk walk) const override {
    return std::make_unique<Sqlite>(folder_, walk);
  }
  std::unique_ptr<PlainBank> plain_bank() const override { return sqlite_bank(folder_); }

 private:
  std::string folder_{};
};

// -- PostgreSQL

/// Big-endian.
void append(std::string& out, std::initializer_list<std::uint64_t> words) {
  for (const auto word : words)
    for (const unsigned shift : {24U, 16U, 8U, 0U}) out += static_cast<char>(word >> shift);
}

class Postgresql final : public PlainDatabase {
 public:
  Postgresql(const std::string& where, Walk walk) : db_(where), walk_(walk) {
    db_.run("CREATE TABLE IF NOT EXISTS records (id bigint PRIMARY KEY, record bytea)");
    db_.run("ALTER TABLE records ALTER record SET STORAGE EXTERNAL");  // or it would shrink to nothing
    const auto fill = "INSERT INTO records SELECT i - 1, repeat('r', " + std::to_string(record_size()) +
                      ")::bytea FROM generate_series(1, " + std::to_string(walk.rows) + ") i";
    db_.run(fill.c_str());
    db_.run("ANALYZE records");
  }

  std::size_t record_size() override {
    return std::stoul(
        db_.run("SELECT avg(length(record))::bigint FROM processhub_children WHERE NOT erased"));
  }

  double rate(std::uint64_t count, std::uint64_t batch, std::size_t record_size) override {
    constexpr std::uint64_t kBytea = 17;  // as the server numbers its types
    constexpr std::uint64_t kBigint = 20;
    std::string record(record_size, 'r');
    const auto since = now_ns();
    for (std::uint64_t done = 0; done < count; done += batch) {
      std::vector<std::string> arrays(2);
      append(arrays[0], {1, 0, kBigint, batch, 1});  // one dimension, no nulls; its length and first index
      append(arrays[1], {1, 0, kBytea, batch, 1});
      for (std::uint64_t i = done; i < done + batch; ++i) {
        append(arrays[0], {sizeof(std::int64_t), 0, walk_.next()});
        append(arrays[1], {record.size()});
        change(record, ++written_);
        arrays[1] += record;
      }
      db_.run(
          "UPDATE records r SET record = new.record FROM unnest($1::bigint[], $2::bytea[]) new (id, record) "
          "WHERE r.id = new.id",
          arrays);
    }
    return per_second(count, since);
  }

 private:
  Connection db_;
  Walk walk_;
  std::uint64_t written_ = 0;
};

class PostgresqlPlace final : public StorePlace {
 public:
  explicit PostgresqlPlace(std::string database) : database_(std::move(database)) {
    Connection(database_).run(("CREATE SCHEMA " + schema_).c_str());
  }
  PostgresqlPlace(const PostgresqlPlace&) = delete;
  PostgresqlPlace& operator=(const PostgresqlPlace&) = delete;
  ~PostgresqlPlace() override try {
    Connection db(database_);
    db.run("SET client_min_messages = warning");
    db.run(("DROP SCHEMA " + schema_ + " CASCADE").c_str());
  } catch (const std::exception&) {  // the server is gone
  }
  std::string store() const override {
    return database_ + (database_.find('?') == std::string::npos ? "?" : "&") + "options=-csearch_path%3D" +
           schema_;
  }
  std::unique_ptr<PlainDatabase> plain(Walk walk) const override {
    return std::make_unique<Postgresql>(store(), walk);
  }
  std::unique_ptr<PlainBank> plain_bank() const override { return postgresql_bank(store()); }

 private:
  const std::string database_;
  const std::string schema_ = "hub_bench_" + std::to_string(getpid()) + "_" + std::to_string(now_ns());
};

}  // namespace

std::unique_ptr<StorePlace> sqlite_place() { return std::make_unique<SqlitePlace>(); }
std::unique_ptr<StorePlace> postgresql_place(const std::string& database) {
  return std::make_unique<PostgresqlPlace>(database);
}

namespace {

struct Saved {
  std::string error{};
  PROCESSHUB_FIELDS(error)
};

class Unsaved {
 public:
  using Batch = std::vector<std::pair<std::string, Bytes>>;  ///< ids and states

  void add(const std::string& id, Bytes state) {
    std::unique_lock lock(mutex_);
    waiting_.emplace_back(id, std::move(state));
    if (waiting_.size() > 1) return;
    lock.unlock();
    any_.notify_one();
  }
  bool take(Batch& batch, const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    if (!any_.wait(lock, stop, [this] { return !waiting_.empty(); })) return false;
    batch.swap(waiting_);
    return true;
  }

 private:
  std::mutex mutex_{};
  std::condition_variable_any any_{};
  Batch waiting_{};
};

Unsaved& unsaved() {
  static Unsaved of_all;
  return of_all;
}

/// Has one call at a time.
class Clerk : public Worker {
 public:
  static void handlers(Handlers<Clerk>& h) { h.on<&Clerk::write>().on<&Clerk::saved>(); }

 private:
  void write(const EchoPool& m, Reply<Echoed> reply) {
    last_.text = m.text;
    reply_ = std::move(reply);
    unsaved().add(ctx().id(), encode_named(last_));
  }
  void saved(const Saved& m) {
    if (m.error.empty()) return (*reply_)(last_);
    reply_->fail({ErrorCode::system, m.error});
  }
  Echoed last_{};
  std::optional<Reply<Echoed>> reply_{};
};

/// Writes the floor's own records, which are as long as those of durable children.
Saved commit(PlainDatabase& database, std::size_t records, std::size_t record_size) try {
  database.rate(records, records, record_size);
  return {};
} catch (const std::runtime_error& e) {
  return {e.what()};
}

}  // namespace

double rate_by_hand(PlainDatabase& database, std::uint64_t count, std::uint64_t workers,
                    std::size_t record_size) {
  HubConfig config;
  config.log_level = "error";
  auto hub = Hub::start(config, WorkerTypes{}.add<Clerk>("clerk"));
  std::vector<ChildSpec> clerks(workers);
  for (std::size_t i = 0; i < clerks.size(); ++i) clerks[i] = {.id = book_id(false, i), .type = "clerk"};
  if (!hub || !hub->start_children(clerks).get()) throw std::runtime_error("the clerks do not start");
  const std::jthread writer([&](const std::stop_token& stop) {
    for (Unsaved::Batch batch; unsaved().take(batch, stop); batch.clear()) {
      const auto saved = commit(database, batch.size(), record_size);
      for (const auto& record : batch)
        if (!hub->cast(record.first, saved)) return;  // its call times out, which ends the run
    }
  });
  const EchoPool message{std::string(kTextSize, 't')};
  std::size_t next = 0;
  return pipeline(count, workers, [&] { return hub->call<Echoed>(clerks[next++ % workers].id, message); });
}

}  // namespace processhub::hub_bench
