#include "tests/live/crashes/crash_lab.hpp"

#include <doctest/doctest.h>
#include <sys/resource.h>

#include <algorithm>
#include <filesystem>
#include <utility>

namespace live {

std::size_t occurrences(const std::string& text, const std::string& part) {
  std::size_t count = 0;
  for (auto at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

void CrashLab::start(Names flags, Names hubctl_flags, const Names& nodes) {
  rlimit core{};
  REQUIRE(::getrlimit(RLIMIT_CORE, &core) == 0);
  core.rlim_cur = 0;
  REQUIRE(::setrlimit(RLIMIT_CORE, &core) == 0);
  flags.insert(flags.end(), {"--plugin", program_path("libfaulty.so")});
  hubctl_flags_ = hubctl_flags;
  cluster.set_flags(std::move(flags), std::move(hubctl_flags));
  cluster.start(nodes);
}

std::string CrashLab::write_script(const std::string& name, const std::string& commands) const {
  auto path = cluster.directory().write(name, "#!/bin/sh\n" + commands + "\n");
  std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  return path;
}

void CrashLab::use_copy_of_library() {
  namespace fs = std::filesystem;
  const auto& folder = cluster.directory().path();
  for (const auto& file : fs::directory_iterator(fs::path(program_path("hubd")).parent_path()))
    if (file.path().filename().string().starts_with("libprocesshub.so"))
      fs::copy(file, folder / file.path().filename(), fs::copy_options::copy_symlinks);
  cluster.set_program(write_script(
      "hubd", "LD_LIBRARY_PATH=" + folder.string() + " exec " + program_path("hubd") + " \"$@\""));
}

Answer CrashLab::monitor(Names arguments) const {
  arguments.insert(arguments.begin(),
                   {program_path("zmq-monitor"), "--connect", cluster.endpoint(cluster.names().front())});
  return run_program(std::move(arguments));
}

void CrashLab::send(Names arguments) {
  arguments.insert(arguments.begin(),
                   {program_path("hubctl"), "--connect", cluster.endpoint(cluster.names().front())});
  arguments.insert(arguments.end(), hubctl_flags_.begin(), hubctl_flags_.end());
  requests_.emplace_back(Program{std::move(arguments), cluster.directory().path() / "hubctl.err"});
}

Names CrashLab::starting(const std::string& id, const std::string& bug, const std::string& place,
                         const Names& flags) {
  Names words{"ensure", id, "--type", "faulty", "--args", Json{{"bug", bug}, {"in", place}}.dump()};
  words.insert(words.end(), flags.begin(), flags.end());
  return words;
}

std::string CrashLab::failure(const std::string& node, const std::string& id) const {
  const auto child = cluster.query(node, {"lookup", id});
  return child.is_null() ? "" : child.value("failure", "");
}

std::string CrashLab::node_of(const std::string& id) const {
  return ask({"lookup", id}).json().at("instances").at(0).at("node");
}

CrashLab::Death CrashLab::await_death() {
  const auto names = cluster.names();
  auto dead = names.end();
  REQUIRE(eventually([&] {
    dead = std::ranges::find_if(names, [&](const auto& name) { return !cluster.process(name).running(); });
    return dead != names.end();
  }));
  Death death{*dead, cluster.process(*dead).wait_exit(Millis(0)).value_or(-1), cluster.log(*dead)};
  cluster.kill(death.node);
  return death;
}

void CrashLab::check_quarantined(const std::string& id, const std::string& text) {
  for (const auto& name : cluster.names()) {
    const auto listed = [&] { return has(failure(name, id), "quarantined: it " + text); };
    REQUIRE_MESSAGE(eventually(listed), failure(name, id), cluster.log(name));
  }
  const auto call = ask({"call", id, "go"});
  CHECK_MESSAGE(has(call.err, "quarantined"), call.err);
}

CrashLab::Death CrashLab::check_contained(const std::string& id, const std::string& how) {
  auto death = await_death();
  INFO(death.log);
  CHECK(has(death.log, "child '" + id + "' crashed node " + death.node));
  CHECK(has(death.log, how));
  REQUIRE(eventually([&] { return cluster.all_see(cluster.names()); }));
  const auto text = "crashed node " + death.node + "/";
  const auto line = "child '" + id + "' " + text;
  for (const auto& name : cluster.names()) {
    CHECK(cluster.logs(name, line));
    const auto log = cluster.log(name);
    CHECK_MESSAGE(occurrences(log, line) == 1, log);
    CHECK_MESSAGE(has(log, how), log);
  }
  // The node that ran the child owns it again.
  cluster.start(Names{death.node});
  // The spec of a child that crashes in its first start may have died with its node.
  if (ask({"lookup", id}).exit == done) check_quarantined(id, text);
  for (const auto& name : cluster.names()) CHECK(cluster.process(name).running());
  return death;
}

void CrashLab::restart_all() {
  const auto names = cluster.names();
  for (const auto& name : names) cluster.kill(name);
  cluster.start(names);
}

}  // namespace live
