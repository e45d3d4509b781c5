// hubd as PID 1 of a PID namespace, as in a container.
#include <doctest/doctest.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "tests/live/crashes/crash_lab.hpp"
#include "tests/support/sanitized.hpp"

namespace hubd_init_test {

using live::CrashLab;
using live::eventually;
using live::has;

namespace {

/// Zombies included.
std::vector<pid_t> children_of(pid_t parent) {
  std::vector<pid_t> out;
  for (const auto& entry : std::filesystem::directory_iterator("/proc")) {
    std::string line;
    std::getline(std::ifstream(entry.path() / "stat"), line);
    // "pid (name) S parent ..."
    const auto name_end = line.rfind(") ");
    if (name_end != std::string::npos && std::stoi(line.substr(name_end + 4)) == parent)
      out.push_back(std::stoi(line));
  }
  return out;
}

bool has_pid_namespaces() {
  if (live::run_program({"/bin/sh", "-c", "unshare --pid --fork --mount-proc true"}).exit == 0) return true;
  MESSAGE("skipped: this machine lets this user create no PID namespace");
  return false;
}

/// Starts the node "a". Returns the pid that PID 1 has outside of its namespace.
pid_t start_as_init(CrashLab& lab) {
  lab.cluster.set_program(lab.write_script(
      "hubd", "exec unshare --pid --kill-child --mount-proc " + live::program_path("hubd") + " \"$@\""));
  lab.start({}, {}, {"a"});
  return children_of(lab.cluster.process("a").pid()).at(0);
}

}  // namespace

TEST_CASE("PID 1: hubd reaps orphans, leaves the exit status of a host to its node, and ends on SIGTERM") {
  if (!has_pid_namespaces()) return;
  CrashLab lab;
  const pid_t init = start_as_init(lab);
  const auto before = children_of(init);
  const auto orphans = "nsenter --pid --target " + std::to_string(init) +
                       " sh -c 'for i in 1 2 3; do tail -f /dev/null >/dev/null 2>&1 & done'";
  REQUIRE(live::run_program({"/bin/sh", "-c", orphans}).exit == 0);
  const auto adopted = children_of(init);
  REQUIRE(adopted.size() == before.size() + 3);
  for (const pid_t child : adopted)
    if (std::ranges::count(before, child) == 0) ::kill(child, SIGKILL);
  CHECK(eventually([&] { return children_of(init) == before; }));

  REQUIRE(lab.ask(CrashLab::starting("x", "exit", "handler", {"--executor", "process"})).exit == live::done);
  const auto crashed = lab.ask({"call", "x", "go"});
  CHECK_MESSAGE(has(crashed.out + crashed.err, "status 3"), crashed.out, crashed.err);

  ::kill(init, SIGTERM);
  CHECK(lab.await_death().exit == 0);
}

TEST_CASE("PID 1: hubd exits with the status of a node that has crashed") {
  if (!has_pid_namespaces()) return;
  for (const auto& [bug, exit] : {std::pair("exit", 3), std::pair("abort", 128 + SIGABRT)}) {
    CrashLab lab;
    start_as_init(lab);
    REQUIRE(lab.ask(CrashLab::starting("x", bug, "handler")).exit == live::done);
    lab.send({"call", "x", "go"});
    const auto death = lab.await_death();
    CHECK_MESSAGE(has(death.log, "child 'x' crashed node a"), death.log);
    if (!processhub::kSanitized) CHECK(death.exit == exit);
  }
}

}  // namespace hubd_init_test
