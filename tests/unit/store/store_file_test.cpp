// A check of an SQLite file says what a start would, and leaves its folder as it is.
#include "core/store/sqlite/store_file.hpp"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

#include "core/store/sqlite/sqlite_store.hpp"
#include "tests/support/store_histories.hpp"
#include "tests/support/temporary_directory.hpp"

namespace store_file_test {

using namespace processhub;
using namespace processhub::store;

namespace {

/// Readers write to the index of the log, which holds no data.
std::map<std::string, std::string> files_beside(const std::filesystem::path& file) {
  std::map<std::string, std::string> all;
  for (const auto& entry : std::filesystem::directory_iterator(file.parent_path())) {
    auto& bytes = all[entry.path()];
    std::ifstream in(entry.path());
    if (!entry.path().string().ends_with("-shm")) bytes.assign(std::istreambuf_iterator<char>(in), {});
  }
  return all;
}

Result<std::string> check(const std::string& file) {
  const auto before = files_beside(file);
  auto id = check_sqlite(file, "shop");
  CHECK((files_beside(file) == before));
  return id;
}

}  // namespace

TEST_CASE("store file: a check gives the id of one that is in use, left by a crash, or closed") {
  const TemporaryDirectory folder;
  const std::string file = folder / "store.db";
  const std::string crashed = folder / "crashed.db";
  CHECK(check(file).value().empty());
  auto backend = open_sqlite(file, "shop");
  const auto id = backend.value()->id();
  CHECK(check(file).value() == id);
  for (const auto* end : {"", "-wal", "-shm"}) std::filesystem::copy_file(file + end, crashed + end);
  CHECK(check(crashed).value() == id);
  backend->reset();
  CHECK(check(file).value() == id);
}

TEST_CASE("store file: a check refuses what a start refuses, in the same words") {
  const std::map<std::string, std::string> cases{
      {"PRAGMA user_version = 99", "a later version (format 99)"},
      {"PRAGMA application_id = 7", "of another program"},
      {"UPDATE about SET value = 'bank' WHERE name = 'hub_id'", "belongs to the hub 'bank'"},
      {"DELETE FROM about", "is damaged"},
      {"DROP TABLE children", "no such table: children"},
      {"PRAGMA writable_schema = 1; UPDATE sqlite_master SET sql = 'CREATE ?'", "malformed"},
  };
  for (const auto& [harm, why] : cases) {
    const TemporaryDirectory folder;
    const std::string file = folder / "store.db";
    REQUIRE(open_sqlite(file, "shop").ok());
    Sqlite(file).run(harm.c_str());
    const auto checked = check(file);
    const auto opened = open_sqlite(file, "shop");
    REQUIRE((!checked && !opened));
    CHECK(checked.error().message == opened.error().message);
    const bool says_why = checked.error().message.find(why) != std::string::npos;
    CHECK_MESSAGE(says_why, checked.error().message);
  }
}

TEST_CASE("store file: a node that runs writes no more when a later version has changed the format") {
  const TemporaryDirectory folder;
  const std::string file = folder / "store.db";
  const auto backend = open_sqlite(file, "shop");
  REQUIRE(backend.ok());
  Sqlite(file).run("PRAGMA user_version = 2");
  const auto refused = (*backend)->carry_out({claim(1, "ada", gen(1))});
  REQUIRE(!refused);
  CHECK(refused.error().message.find("a later version (format 2)") != std::string::npos);
  Sqlite db(file);
  CHECK(db.number("SELECT count(*) FROM children") == 0);
  db.run("PRAGMA user_version = 1");
  CHECK((*backend)->carry_out({claim(1, "ada", gen(1))}).ok());
}

TEST_CASE("store file: a check finds a page that was overwritten") {
  const TemporaryDirectory folder;
  const std::string file = folder / "store.db";
  REQUIRE(open_sqlite(file, "shop").ok());
  const auto at = Sqlite(file).number(
      "SELECT (rootpage - 1) * page_size FROM sqlite_master, pragma_page_size WHERE name = 'children'");
  std::fstream(file).seekp(at) << std::string(100, 'x');
  const auto checked = check(file);
  REQUIRE_FALSE(checked);
  CHECK_MESSAGE(checked.error().message.find("is damaged: ") != std::string::npos, checked.error().message);
}

}  // namespace store_file_test
