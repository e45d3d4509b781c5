// A check of an SQLite file says what a start would, and leaves its folder as it is.
#include "core/store/sqlite/store_file.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/api/store_id.hpp"
#include "core/protocol/wire/type_offers.hpp"
#include "core/store/backend.hpp"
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
  CHECK(name_in(check(crashed).value()) == name_in(id));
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
  Sqlite(file).run("PRAGMA user_version = 4");
  const auto refused = (*backend)->carry_out({claim(1, "ada", gen(1))});
  REQUIRE(!refused);
  CHECK(refused.error().message.find("a later version (format 4)") != std::string::npos);
  Sqlite db(file);
  CHECK(db.number("SELECT count(*) FROM children") == 0);
  db.run("PRAGMA user_version = 3");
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

TEST_CASE("store file: a check finds an index that lacks a row") {
  const TemporaryDirectory folder;
  const std::string file = folder / "store.db";
  REQUIRE(open_sqlite(file, "shop").value()->carry_out({claim(1, "ada", gen(1))}).ok());
  const auto bytes = files_beside(file).at(file);
  std::fstream(file).seekp(static_cast<std::streamoff>(bytes.rfind("ada"))) << 'x';
  const auto checked = check(file);
  REQUIRE_FALSE(checked);
  CHECK_MESSAGE(checked.error().message.find("missing from index") != std::string::npos,
                checked.error().message);
}

TEST_CASE("store file: a copy is another store, and another path to the file is not") {
  const TemporaryDirectory folder;
  const std::string file = folder / "store.db";
  const auto id = open_sqlite(file, "shop").value()->id();
  std::filesystem::copy_file(file, folder / "copy.db");
  std::filesystem::create_symlink(file, folder / "link.db");
  const auto copy = check(folder / "copy.db").value();
  const std::string of_an_earlier_version(name_in(id));
  const std::map<std::string, bool> same{{check(folder / "link.db").value(), true},
                                         {of_an_earlier_version, true},
                                         {copy, false},
                                         {"other", false}};
  const auto offers = [](const std::string& of) {
    auto all = protocol::store_offers(of);
    std::ranges::sort(all);
    return protocol::OfferedTypes(all);
  };
  REQUIRE(same.size() == 4);
  for (const auto& [theirs, is] : same) {
    CHECK(same_store(id, theirs) == is);
    CHECK(protocol::use_different_stores(offers(id), offers(theirs), id) != is);
    CHECK(protocol::use_different_stores(offers(theirs), offers(id), theirs) != is);
  }
}

TEST_CASE("store file: a log that has lost its file is refused, and stays") {
  const TemporaryDirectory folder;
  const std::string file = folder / "store.db";
  const std::string crashed = folder / "crashed.db";
  const auto backend = open_sqlite(file, "shop");
  std::filesystem::copy_file(file + "-wal", crashed + "-wal");
  SUBCASE("it is gone") {}
  SUBCASE("it is empty") { REQUIRE(std::ofstream(crashed).good()); }
  const auto before = files_beside(crashed);
  const auto opened = open_sqlite(crashed, "shop");
  REQUIRE_FALSE(opened);
  CHECK(opened.error().message.find("but its log") != std::string::npos);
  CHECK(check(crashed).error().message == opened.error().message);
  CHECK((files_beside(crashed) == before));
}

TEST_CASE("store file: after a restore a look says so, and no save goes to the row of another child") {
  const TemporaryDirectory folder;
  const std::string file = folder / "store.db";
  const auto backend = open_sqlite(file, "shop");
  const auto ask = [&](const auto& request) { return store::ask(*backend.value(), request); };
  const Look look{0, NodeId::of("a", 1)};
  const auto server = ask(look).server;
  const auto bookmark = ask(claim(1, "ada", gen(1))).bookmark;
  CHECK(ask(look).server == server);
  Sqlite(file).run("DELETE FROM children; UPDATE nodes SET heard = heard - 1");
  CHECK(ask(look).server != server);
  ask(claim(2, "bob", gen(1)));
  CHECK(ask(Save{uid(1), gen(1), 1, bytes("of ada"), bookmark}).outcome == Outcome::erased);
  CHECK(text(ask(claim(2, "bob", gen(1))).record) == "none");
}

TEST_CASE("store: it has gone back if it lacks the last look, unless the node was silent for long") {
  constexpr std::uint64_t kLeft = 100'000'000;
  const std::vector<std::pair<Rewinds::Times, std::uint64_t>> cases{
      {{kLeft, kLeft}, 0},                  // as it was left
      {{kLeft + 1, kLeft + 1}, 0},          // a look whose answer was lost
      {{kLeft - 1, kLeft + 9'000'000}, 1},  // an earlier one
      {{0, 0}, 1},                          // from before any node
      {{0, kLeft + 1'000'000}, 1},          // from before this one, and another has looked since
      {{0, kLeft + 9'000'000}, 0},          // another one has forgotten it
  };
  for (const auto& [found, count] : cases) {
    Rewinds rewinds;
    CHECK(rewinds.count(NodeId::of("a", 1), {0, 0, kLeft}) == 0);
    CHECK(Rewinds(rewinds).count(NodeId(), found) == 0);  // another row: nothing was left there
    CHECK(rewinds.count(NodeId::of("a", 1), found) == count);
  }
}

TEST_CASE("store file: what SQLite would not take as the path of a file is refused") {
  for (const auto* path : {":memory:", "file:shop.db?mode=memory", "sqlite:shop.db"})
    CHECK(open_sqlite(path, "shop").error().code == ErrorCode::invalid);
}

TEST_CASE("store file: another user's that is open to all is refused by a check and a start" *
          doctest::skip(::geteuid() != 0)) {
  constexpr uid_t kNobody = 65'534;
  const TemporaryDirectory folder;
  const std::string file = folder / "store.db";
  REQUIRE(open_sqlite(file, "shop").ok());
  for (const auto& path : {folder.str(), file, file + ".lock"})
    std::filesystem::permissions(path, std::filesystem::perms::all);
  REQUIRE(::seteuid(kNobody) == 0);
  const auto checked = check_sqlite(file, "shop");
  const auto opened = open_sqlite(file, "shop");
  REQUIRE(::seteuid(0) == 0);
  REQUIRE_FALSE((checked.ok() || opened.ok()));
  CHECK(opened.error().code == ErrorCode::invalid);
  CHECK(opened.error().message.ends_with("run chmod o= " + file + "*"));
  CHECK(checked.error().message == opened.error().message);
}

}  // namespace store_file_test
