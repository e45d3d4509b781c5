// Every kind of fatal fault in every place of a worker's code costs one real node, and no other.
#include <doctest/doctest.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "core/protocol/wire/crash_mark.hpp"
#include "core/protocol/wire/note_text.hpp"
#include "processhub/client.hpp"
#include "tests/live/crashes/crash_lab.hpp"
#include "tests/support/sanitized.hpp"

namespace containment_test {

using live::CrashLab;
using live::has;
using live::Names;

namespace {

struct Fault {
  std::string bug{};
  std::string cause{};
  int exit = 0;
};

#ifdef __x86_64__
constexpr bool kTrapIsIllegal = true;
#else
constexpr bool kTrapIsIllegal = false;
#endif

void check_faults(const std::vector<Fault>& faults) {
  CrashLab lab;
  lab.start();
  for (const auto& fault : faults) {
    CAPTURE(fault.bug);
    REQUIRE(lab.ask(CrashLab::starting(fault.bug, fault.bug, "handler")).exit == live::done);
    lab.send({"call", fault.bug, "go"});
    const auto death = lab.check_contained(fault.bug, " in a handler (message 'go')");
    CHECK_MESSAGE(has(death.log, " with " + fault.cause), death.log);
    if (!processhub::kSanitized) CHECK(death.exit == fault.exit);
  }
}

struct Place {
  std::string in{};
  std::string shown{};
  Names trigger{};  ///< a verb of hubctl and what follows the id; empty: the start
  bool durable = false;
};

void check_places(CrashLab& lab, const std::string& executor, const std::vector<Place>& places) {
  for (const auto& place : places) {
    CAPTURE(place.in);
    Names flags{"--executor", executor};
    if (place.durable) flags.emplace_back("--durable");
    auto words = CrashLab::starting(place.in, "null", place.in, flags);
    if (!place.trigger.empty()) {
      REQUIRE(lab.ask(words).exit == live::done);
      REQUIRE(lab.ask({"call", place.in, "count"}).exit == live::done);
      words = place.trigger;
      words.insert(words.begin() + 1, place.in);
    }
    lab.send(words);
    lab.check_contained(place.in, " in " + place.shown);
  }
}

const std::vector<Place> kPlaces{{"constructor", "the constructor"},
                                 {"on_start", "on_start"},
                                 {"handler", "a handler (message 'go')", {"cast", "go"}},
                                 {"inline", "a handler (message 'go_inline')", {"call", "go_inline"}},
                                 {"coroutine", "a timer (message 'go')", {"call", "go"}},
                                 {"timer", "a timer (message 'go')", {"call", "go"}},
                                 {"reminder", "a reminder (message 'due')", {"call", "go"}, true},
                                 {"state", "state()", {"call", "go"}, true},
                                 {"load_state", "load_state", {"restart", "--yes"}, true},
                                 {"on_stop", "on_stop", {"restart", "--yes"}},
                                 {"destructor", "the destructor", {"restart", "--yes"}}};

void check_all_places(const std::string& executor) {
  CrashLab lab;
  lab.start(lab.with_store());
  check_places(lab, executor, kPlaces);
}

}  // namespace

TEST_CASE("crash: each fatal signal in a handler costs one node, which dies of that signal") {
  std::vector<Fault> faults{{"null", "SIGSEGV", 128 + SIGSEGV},
                            {"bus", "SIGBUS", 128 + SIGBUS},
                            {"divide", "SIGFPE", 128 + SIGFPE},
                            {"abort", "SIGABRT", 128 + SIGABRT}};
  if (kTrapIsIllegal) faults.push_back({"illegal", "SIGILL", 128 + SIGILL});
  check_faults(faults);
}

TEST_CASE("crash: std::terminate, a failed assert and exit() in a handler cost one node each") {
  check_faults({{"terminate", "SIGABRT", 128 + SIGABRT},
                {"assert", "SIGABRT", 128 + SIGABRT},
                {"exit", "exit(3)", 3},
                {"quick_exit", "quick_exit()", 3}});
}

TEST_CASE("crash: a full stack, a smashed stack and a corrupt heap cost one node each" *
          doctest::skip(processhub::kSanitized)) {
  check_faults({{"overflow", "SIGSEGV", 128 + SIGSEGV},
                {"smash", "SIGSEGV", 128 + SIGSEGV},
                {"heap", "SIGABRT", 128 + SIGABRT}});
}

TEST_CASE("crash: each place of a pooled worker costs one node") { check_all_places("pooled"); }

TEST_CASE("crash: each place of a dedicated worker costs one node") { check_all_places("dedicated"); }

TEST_CASE("crash: either end of a move costs one node") {
  CrashLab lab;
  lab.start({"--migration", "hot_swap"});
  for (const std::string place : {"state", "load_state"}) {
    CAPTURE(place);
    REQUIRE(lab.ask(CrashLab::starting(place, "null", place)).exit == live::done);
    REQUIRE(lab.ask({"call", place, "go"}).exit == live::done);
    const auto from = lab.node_of(place);
    const std::string to = from == "b" ? "c" : "b";
    lab.send({"migrate", place, to});
    CHECK(lab.check_contained(place, " in " + place).node == (place == "state" ? from : to));
  }
}

TEST_CASE("crash: a program that links the library is contained, and its own handler runs afterwards") {
  CrashLab lab;
  lab.cluster.set_program(live::program_path("faulty_node"));
  lab.start();
  REQUIRE(lab.ask(CrashLab::starting("x", "null", "handler")).exit == live::done);
  lab.send({"call", "x", "go"});
  const auto death = lab.check_contained("x", "SIGSEGV");
  CHECK(has(death.log, "the program's own handler ran"));
  CHECK(death.exit == 42);
}

TEST_CASE("crash: with keys it is contained, and only a node may report one" *
          doctest::skip(processhub::kThreadSanitized)) {
  const live::TempDir keys;
  const auto key = [&](const std::string& file) { return (keys.path() / file).string(); };
  for (const std::string name : {"cluster", "ops"})
    REQUIRE(live::run_hubctl({"keygen", name, "--dir", keys.path().string()}).exit == live::done);
  std::filesystem::create_directory(key("allow"));
  std::ofstream(key("allow/ops.pub")) << std::ifstream(key("ops.pub")).rdbuf() << "rights = call, operate\n";
  CrashLab lab;
  lab.start({"--secret_key_file", key("cluster.key"), "--allow_dir", key("allow")},
            {"--key", key("ops.key"), "--server-key", key("cluster.pub")});
  check_places(lab, "pooled", {kPlaces[0], kPlaces[2], kPlaces[3]});

  auto ops = processhub::Client::connect(
      {.nodes = {lab.cluster.endpoint("a")},
       .security = {.secret_key_file = key("ops.key"), .server_key_file = key("cluster.pub")}});
  REQUIRE(ops);
  namespace protocol = processhub::protocol;
  const protocol::CrashMark mark{.node = processhub::NodeId::of("b", 1), .child = "x"};
  const auto answer =
      ops->ask(protocol::kCrashedVerb, protocol::encode_body(mark), std::chrono::seconds(20)).get();
  REQUIRE(answer);
  CHECK(answer->code == processhub::ErrorCode::refused);
}

}  // namespace containment_test
