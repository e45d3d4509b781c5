// Real nodes without a store that keep their children in a `registry_file`.
#include <doctest/doctest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "core/protocol/registry/file/registry_update.hpp"
#include "core/store/sqlite/row_file.hpp"
#include "tests/live/support/process_cluster.hpp"

namespace registry_file_test {

using live::eventually;
using namespace std::chrono_literals;

namespace {

struct Lab : live::ProcessCluster {
  std::string file_of(const std::string& node) const { return directory().path() / (node + ".registry"); }
  void start_all(const std::vector<std::string>& names) {
    for (const auto& name : names) start(name, {"--registry_file", file_of(name)});
  }
  std::size_t saved_children(const std::string& node) const {
    processhub::protocol::RegistryUpdate content;
    processhub::store::RowFile::check(file_of(node), hub_id(), [&](auto key, auto value) {
      return processhub::protocol::read_row(key, value, content);
    });
    return content.changes.added.size();
  }
  bool all_have_saved(std::size_t count) const {
    const auto all = names();
    return eventually([&] {
      return std::ranges::all_of(all, [&](const auto& node) { return saved_children(node) == count; });
    });
  }
};

}  // namespace

TEST_CASE("registry file: three killed nodes come back with exactly the children that were not stopped") {
  Lab lab;
  lab.start_all({"a", "b", "c"});
  REQUIRE(eventually([&] { return lab.all_see({"a", "b", "c"}); }));
  for (const auto& [prefix, count] : {std::pair("kept", "9000"), {"early", "500"}, {"late", "500"}})
    REQUIRE(lab.ask("a", {"--timeout", "50s", "start", prefix, "--count", count, "--type", "counter",
                          "--args", R"({"start": 5})"})
                .exit == 0);
  REQUIRE(lab.all_have_saved(10'000));
  REQUIRE(lab.ask("b", {"stop", "--prefix", "early", "--yes"}).exit == 0);
  REQUIRE(lab.all_have_saved(9'500));
  lab.kill("c");  // its file keeps the late ones
  REQUIRE(lab.ask("b", {"stop", "--prefix", "late", "--yes"}).exit == 0);
  REQUIRE(lab.ask("b", {"start", "late-7", "--type", "counter", "--args", R"({"start": 7})"}).exit == 0);
  REQUIRE(lab.all_have_saved(9'001));
  for (const auto* name : {"a", "b"}) lab.kill(name);

  lab.start_all({"a", "c", "b"});
  REQUIRE(eventually([&] { return lab.all_see({"a", "b", "c"}) && lab.each_runs_once(9'001); }, 60s));
  for (const auto& child : lab.query("c", {"list"})) {
    const auto id = child.at("id").get<std::string>();
    REQUIRE_MESSAGE((id.starts_with("kept") || id == "late-7"), id);
  }
  CHECK(lab.query("c", {"call", "kept-1", "get"}).at("total") == 5);
  CHECK(lab.query("c", {"call", "late-7", "get"}).at("total") == 7);
  CHECK(lab.logs("c", "restored 9500 children from registry_file"));
  CHECK(lab.all_have_saved(9'001));
}

TEST_CASE("registry file: the log and doctor say when it cannot be written, and children go on") {
  Lab lab;
  lab.start_all({"a"});
  std::filesystem::remove(lab.file_of("a"));
  REQUIRE(lab.ask("a", {"start", "x", "--type", "counter"}).exit == 0);
  CHECK(lab.logs("a", "registry_file cannot be written: " + lab.file_of("a")));
  const auto doctor =
      live::run_program({live::program_path("zmq-monitor"), "doctor", "--connect", lab.endpoint("a")});
  CHECK_MESSAGE(doctor.out.find("was deleted or replaced") != std::string::npos, doctor.out);
  CHECK(lab.terminate("a") == 0);
}

}  // namespace registry_file_test
