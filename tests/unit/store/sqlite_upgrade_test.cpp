// The upgrade of SQLite stores that earlier versions wrote: it keeps everything, and is all or nothing.
#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <string>

#include "core/store/sqlite/sqlite_rules.hpp"
#include "core/store/sqlite/sqlite_store.hpp"
#include "core/store/sqlite/store_file.hpp"
#include "tests/support/folders.hpp"
#include "tests/support/store_histories.hpp"
#include "tests/support/temporary_directory.hpp"

namespace sqlite_upgrade_test {

using namespace processhub;
using namespace processhub::store;

namespace {

struct OldStore {
  explicit OldStore(std::uint32_t format) {
    std::ifstream dump(folders::source() + "/tests/compat/format-" + std::to_string(format) + ".sql");
    Sqlite db(file);
    db.run(std::string(std::istreambuf_iterator<char>(dump), {}).c_str());
    db.run("DELETE FROM nodes");  // their times may lie in this machine's future
  }
  const TemporaryDirectory folder{};
  const std::string file = folder / "store.db";
};

std::unique_ptr<Backend> open(const std::string& file) { return open_sqlite(file, "default").value(); }

std::string contents_of(Backend& backend) {
  std::string all;
  for (const auto& read :
       std::vector<Request>{Read{}, ListEntities{.most = 9, .with_records = true}, ListEntries{}})
    all += answer_text(read, backend.carry_out({read}).value().at(0)).substr(1);  // without the outcome
  for (const auto& m : ask(backend, ListMessages{.most = 9}).messages)
    all += m.receiver + std::to_string(m.number) + m.tag + m.name + m.body;
  return all;
}

/// Calls `meanwhile` many times before the commit. The small cache makes SQLite write its log early.
void upgrade_slowly(const std::string& file, std::function<void()> meanwhile) {
  Sqlite db(file);
  SqliteRules rules(db);
  db.run("PRAGMA cache_size = 1; BEGIN IMMEDIATE");
  rules.begin();
  sqlite3_progress_handler(
      db.get(), 200, [](void* call) { return (*static_cast<std::function<void()>*>(call))(), 0; },
      &meanwhile);
  REQUIRE(outcome_of(rules.judge(Upgrade{})) == Outcome::done);
  sqlite3_progress_handler(db.get(), 0, nullptr, nullptr);
  rules.end(true);
  db.run("COMMIT");
}

}  // namespace

TEST_CASE("sqlite upgrade: a crash at any point leaves the old format, which can be upgraded again") {
  for (const std::uint32_t format : {1U, 2U}) {
    const OldStore old(format);
    const auto running = open(old.file);
    const auto before = contents_of(*running);
    REQUIRE(before.find("till") != std::string::npos);
    int crashes = 0;
    upgrade_slowly(old.file, [&] {
      const auto copy = old.file + std::to_string(++crashes);
      for (const auto* end : {"", "-wal"}) std::filesystem::copy_file(old.file + end, copy + end);
    });
    CHECK(contents_of(*running) == before);
    CHECK(running->format() == kLatestFormat);
    REQUIRE(crashes >= 5);
    CHECK(std::filesystem::file_size(old.file + std::to_string(crashes) + "-wal") != 0);
    for (; crashes > 0; --crashes) {
      const auto copy = old.file + std::to_string(crashes);
      const auto restarted = open(copy);
      CHECK(restarted->format() == format);
      CHECK(ask(*restarted, Upgrade{}).outcome == Outcome::done);
      CHECK(contents_of(*restarted) == before);
      CHECK(ask(*restarted, Look{.counts = true}).totals.value().messages == format - 1);
      CHECK(check_sqlite(copy, "default").ok());
    }
  }
}

TEST_CASE("sqlite upgrade: a failure is reported, and the rest of the batch is carried out") {
  const OldStore old(2);
  Sqlite(old.file).run("CREATE TABLE views (of_a_user); CREATE VIEW ids AS SELECT id FROM entities");
  const auto backend = open(old.file);
  const std::vector<Request> batch{claim(1, "ada", gen(1)), claim(1, "ada", gen(1)), Upgrade{},
                                   ReadInbox{"nobody"}};
  CHECK_FALSE(backend->carry_out(batch).ok());
  auto answers = backend->carry_out(batch).value();
  CHECK(outcome_of(answers[2]) == Outcome::unknown);
  CHECK(answer_to<Upgrade>(answers[2]).failure == "table views already exists");
  CHECK(answer_to<ReadInbox>(answers[3]).messages.size() == 1);
  CHECK(backend->format() == 2);

  Sqlite(old.file).run("DROP TABLE views");
  CHECK(answer_to<ReadInbox>(backend->carry_out(batch).value()[3]).messages.size() == 1);
  CHECK(backend->format() == kLatestFormat);
  CHECK(Sqlite(old.file).number("SELECT count(*) FROM ids") == 1);
}

TEST_CASE("sqlite import: a failure is reported, and a later import may succeed") {
  const TemporaryDirectory folder;
  const std::string file = folder / "store.db";
  const auto backend = open(file);
  Sqlite(file).run("CREATE TRIGGER fail AFTER INSERT ON messages BEGIN SELECT RAISE(ABORT, 'no room'); END");
  const Import all{std::make_shared<const Contents>(Contents{.name = 1, .messages = {{"e/1", 0, "tag"}}})};
  CHECK(backend->carry_out({all}).error().code == ErrorCode::unknown);
  CHECK(get<Rejected>(backend->carry_out({all}).value().at(0)).why == "no room");

  Sqlite(file).run("DROP TRIGGER fail");
  CHECK(ask(*backend, all).outcome == Outcome::done);
  CHECK(ask(*backend, ReadInbox{"e/1"}).messages.size() == 1);
}

TEST_CASE("sqlite upgrade: it is refused while a node that is not ready uses the store") {
  const OldStore old(2);
  const auto backend = open(old.file);
  const auto node = NodeId::of("old", 1);
  CHECK(answer_to<Upgrade>(backend->carry_out({Look{0, node}, Upgrade{}}).value().at(1)).not_ready ==
        std::vector{node});
  CHECK(backend->format() == 2);
  CHECK(ask(*backend, Upgrade{{node}}).outcome == Outcome::done);
}

}  // namespace sqlite_upgrade_test
