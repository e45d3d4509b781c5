// SQLite's write-ahead log beside queries.
#include "core/store/sqlite/log_limit.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <future>

#include "core/base/clock.hpp"
#include "tests/support/temporary_directory.hpp"

namespace log_limit_test {

using namespace processhub;
using namespace processhub::store;

TEST_CASE("log limit: a new query waits until the log that an earlier one has held is short again") {
  const TemporaryDirectory folder;
  const std::string file = folder / "db";
  Sqlite writer(file);
  writer.run("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; CREATE TABLE t (v)");
  LogLimit::set_for_writer(writer);
  const auto log_size = [&] { return std::filesystem::file_size(file + "-wal"); };
  Sqlite earlier(file);
  earlier.run("BEGIN; SELECT count(*) FROM t");
  for (int i = 0; i < 33; ++i) writer.run("INSERT INTO t VALUES (zeroblob(1000000))");
  REQUIRE(log_size() > LogLimit::kLimit);
  auto size_at_begin = std::async(std::launch::async, [&] {
    LogLimit(file).await_reset(boot_now() + std::chrono::minutes(1), false);
    return log_size();
  });
  earlier.run("COMMIT");
  for (int i = 0; i < 2; ++i) writer.run("INSERT INTO t VALUES (1)");  // a checkpoint, and the reset
  CHECK(size_at_begin.get() <= LogLimit::kLimit);
}

}  // namespace log_limit_test
