// A real hub with a `registry_file`, and files that are damaged, torn or foreign.
#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <random>
#include <sstream>

#include "core/store/sqlite/row_file.hpp"
#include "core/store/sqlite/sqlite.hpp"
#include "tests/support/temporary_directory.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::registry_file_test {

namespace {

struct HubWithFile {
  HubWithFile() { given.registry_file = folder / "registry"; }
  std::string refusal() const {
    const auto hub = Hub::start(given, {});
    return hub ? "it has started" : hub.error().message;
  }
  bool is_refused_as(const std::string& why) const {
    const auto text = refusal();
    INFO(text);
    CHECK(text.starts_with("registry_file: " + given.registry_file + ": "));
    return text.find(why) != std::string::npos;
  }
  TemporaryDirectory folder{};
  HubConfig given = config();
};

std::string content_of_file(const std::string& path) {
  return (std::ostringstream() << std::ifstream(path, std::ios::binary).rdbuf()).str();
}

}  // namespace

TEST_CASE_FIXTURE(HubWithFile, "registry file: children restart from their args, also after a promotion") {
  for (const bool promotes : {false, true}) {
    std::filesystem::remove(given.registry_file);
    if (promotes) std::ofstream(given.registry_file).flush();
    auto first = start(given);
    start_counter(first, "kept", 5);
    start_counter(first, "stopped");
    if (promotes) REQUIRE(first.promote("grown-up", "tcp://127.0.0.1:0"));
    REQUIRE(first.call<Total>("kept", Add{1}).get());
    REQUIRE(first.update_metadata("kept", {{"owner", "ops"}}).get());
    REQUIRE(first.stop_child("stopped").get());
    REQUIRE(first.stop());
    auto second = start(given);
    CHECK(second.call<Total>("kept", Get{}, kPatience).get()->total == 5);
    CHECK((second.list().size() == 1 && second.by_metadata({{"owner", "ops"}}).size() == 1));
  }
  using std::filesystem::perms;
  CHECK(std::filesystem::status(given.registry_file).permissions() ==
        (perms::owner_read | perms::owner_write));
}

TEST_CASE_FIXTURE(HubWithFile, "registry file: a copy of the file alone has the children of a running node") {
  auto original = start(given);
  start_counter(original, "kept");
  const auto copy = folder / "copy";
  CHECK(eventually([&] {
    std::filesystem::copy_file(given.registry_file, copy, std::filesystem::copy_options::overwrite_existing);
    return content_of_file(copy).find("kept") != std::string::npos;
  }));
}

TEST_CASE_FIXTURE(HubWithFile, "registry file: a node with a new name stops the child of a removed section") {
  given.follow_files = true;
  given.static_children = {{.id = "kept", .type = "counter"}, {.id = "removed", .type = "counter"}};
  for (const auto* name : {"first", "second"}) {
    given.name = name;
    auto hub = start(given);
    CHECK(eventually([&] { return hub.list().size() == given.static_children.size(); }));
    REQUIRE(hub.call<Total>("kept", Get{}, kPatience).get());
    REQUIRE(hub.stop());
    given.static_children.resize(1);
  }
}

TEST_CASE_FIXTURE(HubWithFile, "registry file: one that is in use, foreign or damaged is refused by name") {
  {
    auto hub = start(given);
    start_counter(hub, "c1");
    CHECK(is_refused_as("is in use"));
    std::filesystem::create_symlink(given.registry_file, folder / "link");
    const auto path = std::exchange(given.registry_file, folder / "link");
    CHECK(is_refused_as("is in use"));
    given.registry_file = path;
  }
  const auto good = content_of_file(given.registry_file);
  const auto after = [&](const char* sql) {
    std::ofstream(given.registry_file, std::ios::binary) << good;
    store::Sqlite(given.registry_file).run(sql);
  };
  after("DELETE FROM rows WHERE key > CAST('spec' AS BLOB)");
  CHECK(is_refused_as("checksum is wrong"));
  after("UPDATE about SET hub_id = 'other'");
  CHECK(is_refused_as("belongs to the hub 'other'"));
  after("PRAGMA user_version = 2");
  CHECK(is_refused_as("later version"));
  after("DROP TABLE rows");
  CHECK(is_refused_as("is damaged"));
  std::ofstream(given.registry_file, std::ios::binary) << good.substr(0, good.size() / 2);
  CHECK(is_refused_as("is damaged"));
  for (const std::string text : {"name = a\n", "S"}) {
    std::ofstream(given.registry_file) << text;
    CHECK(is_refused_as("is not a registry file"));
    CHECK(content_of_file(given.registry_file) == text);
  }
  given.store = "sqlite:" + (given.registry_file = folder / "store");
  CHECK(refusal().starts_with("registry_file: " + given.registry_file));
}

TEST_CASE("registry file: a torn log gives an earlier content, and a changed byte never a wrong one") {
  using Rows = store::RowFile::Changes;
  const TemporaryDirectory folder;
  const auto read = [&](const std::string& file, const std::string& log) -> std::optional<Rows> {
    std::filesystem::remove(folder / "copy-shm");
    std::ofstream(folder / "copy", std::ios::binary) << file;
    std::ofstream(folder / "copy-wal", std::ios::binary) << log;
    Rows rows;
    try {
      const store::RowFile copy(folder / "copy", "hub", [&](std::string_view key, std::string_view value) {
        return rows.emplace(key, value).second;
      });
    } catch (const std::exception&) {
      return std::nullopt;
    }
    return rows;
  };
  std::vector<Rows> history(1);
  auto file = std::make_unique<store::RowFile>(folder / "file", "hub", [](auto, auto) { return true; });
  auto reader = std::make_unique<store::Sqlite>(folder / "file");  // keeps the changes in the log
  reader->run("BEGIN; SELECT count(*) FROM rows");
  for (char round = 'a'; round < 'g'; ++round) {
    Rows rows;
    for (int i = 0; i < 30; ++i) rows[std::to_string(i + round)] = std::string(200, round);
    file->write(rows, false);
    rows.insert(history.back().begin(), history.back().end());
    history.push_back(rows);
  }
  const auto unfinished = content_of_file(folder / "file");
  const auto log = content_of_file(folder / "file-wal");
  reader.reset();
  file.reset();
  const auto closed = content_of_file(folder / "file");
  std::mt19937 random(1);  // NOLINT: the same cases in each run
  int refused = 0;
  for (int i = 0; i < 100; ++i) {
    CHECK(std::ranges::count(history, read(unfinished, log.substr(0, random() % log.size())).value()) == 1);
    auto changed = closed;
    changed[random() % changed.size()] ^= 0x10;
    const auto rows = read(changed, {});
    CHECK((!rows || rows == history.back()));
    refused += rows ? 0 : 1;
  }
  CHECK(refused > 20);
}

}  // namespace processhub::hub_test::registry_file_test
