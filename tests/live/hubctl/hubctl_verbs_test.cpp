// hubctl against one real node: what each verb prints for programs and which exit code it ends with.
#include <doctest/doctest.h>

#include <csignal>
#include <fstream>
#include <iterator>

#include "tests/live/support/process_cluster.hpp"
#include "tests/live/support/terminal.hpp"
#include "tests/support/folders.hpp"

namespace hubctl_verbs_test {

using live::Json;
using live::ProcessCluster;

namespace {

struct OneNode {
  ProcessCluster cluster{};
  OneNode() { cluster.start(std::vector<std::string>{"a"}); }
  live::Answer ask(std::vector<std::string> arguments) const {
    return cluster.ask("a", std::move(arguments));
  }
  Json query(std::vector<std::string> arguments) const {
    auto answer = ask(std::move(arguments));
    REQUIRE_MESSAGE(answer.exit == live::done, answer.out, answer.err);
    return answer.json();
  }
  std::vector<std::string> ids() const {
    std::vector<std::string> out;
    for (const auto& child : query({"list"})) out.push_back(child.at("id"));
    return out;
  }
};

using Ids = std::vector<std::string>;

}  // namespace

TEST_CASE("nodes, status and digest describe a node that runs alone") {
  OneNode one;
  auto nodes = one.query({"nodes"});
  REQUIRE(nodes.size() == 1);
  CHECK(nodes[0].at("name") == "a");
  CHECK(nodes[0].at("incarnation").is_number_unsigned());
  CHECK(nodes[0].at("endpoint") == one.cluster.endpoint("a"));
  CHECK(nodes[0].at("state") == "up");

  auto status = one.query({"status"});
  CHECK(status.at("node") == "a");
  CHECK(status.at("hub") == one.cluster.hub_id());
  CHECK(status.at("locked") == false);
  CHECK(status.at("partitioned") == false);
  CHECK(status.at("children_local") == 0);
  CHECK(status.at("children_total") == 0);
  CHECK(one.query({"digest"}).at("digest") == status.at("digest"));
}

TEST_CASE("a child that is started with args answers calls and casts until it is stopped") {
  OneNode one;
  CHECK(one.ask({"start", "c", "--type", "counter", "--args", R"({"start": 40})", "--tag", "t"}).exit ==
        live::done);
  CHECK(one.query({"call", "c", "add", R"({"by": 1})"}) == Json{{"total", 41}});
  CHECK(one.ask({"cast", "c", "add", R"({"by": 1})"}).exit == live::done);
  CHECK(one.query({"call", "c", "get", "{}"}) == Json{{"total", 42}});
  auto where = one.query({"call", "c", "where", "{}"});
  CHECK(where.at("node") == "a");
  CHECK(where.at("role") == "active");
  CHECK(where.at("generation").is_string());
  CHECK(one.ask({"stop", "c"}).exit == live::done);
  CHECK(one.ids() == Ids{});
}

TEST_CASE("list and lookup have the agreed shape") {
  OneNode one;
  one.query({"start", "c", "--type", "counter", "--tag", "t"});
  auto list = one.query({"list"});
  REQUIRE(list.size() == 1);
  CHECK(list[0].at("id") == "c");
  CHECK(list[0].at("type") == "counter");
  CHECK(list[0].at("tag") == "t");
  REQUIRE(list[0].at("instances").size() == 1);
  const auto& instance = list[0].at("instances")[0];
  CHECK(instance.at("node") == "a");
  CHECK(instance.at("state") == "running");
  CHECK(instance.at("role") == "active");
  CHECK(instance.contains("ref"));
  CHECK(instance.contains("generation"));
  CHECK(one.query({"list", "--local"}) == list);
  CHECK(one.query({"tag", "t"}) == list);
  CHECK(one.query({"tag", "other"}) == Json::array());

  auto child = one.query({"lookup", "c"});
  CHECK(child.at("id") == "c");
  CHECK(child.at("instances") == list[0].at("instances"));
  CHECK(child.at("spec").is_object());
  CHECK(child.at("metadata") == Json::object());
}

TEST_CASE("start --count numbers the children and stop takes ids, a prefix or a tag") {
  OneNode one;
  one.query({"start", "p", "--count", "3", "--type", "counter"});
  one.query({"start", "q", "--count", "2", "--type", "counter", "--tag", "t"});
  CHECK(one.ids() == Ids{"p-0", "p-1", "p-2", "q-0", "q-1"});
  CHECK(one.ask({"stop", "p-0", "p-2"}).exit == live::done);
  CHECK(one.ids() == Ids{"p-1", "q-0", "q-1"});
  CHECK(one.ask({"stop", "--tag", "t", "--yes"}).exit == live::done);
  CHECK(one.ids() == Ids{"p-1"});
  CHECK(one.ask({"stop", "--prefix", "p", "--yes"}).exit == live::done);
  CHECK(one.ids() == Ids{});
}

TEST_CASE("start --file takes one spec per line") {
  OneNode one;
  live::TempDir directory;
  auto file = directory.write(
      "specs.jsonl",
      R"({"id": "x", "type": "counter", "args": {"start": 7}, "tag": "t", "metadata": {"k": "v"}})"
      "\n\n"
      R"({"id": "y", "type": "counter", "restart": "transient", "executor": "dedicated"})"
      "\n");
  one.query({"start", "--file", file});
  CHECK(one.ids() == Ids{"x", "y"});
  CHECK(one.query({"call", "x", "get", "{}"}) == Json{{"total", 7}});
  CHECK(one.query({"lookup", "x"}).at("metadata") == Json{{"k", "v"}});
  CHECK(one.query({"lookup", "y"}).at("spec").at("restart") == "transient");
}

TEST_CASE("start --file - reads the specs from standard input") {
  OneNode one;
  const auto command = "echo '{\"id\": \"x\", \"type\": \"counter\"}' | " + live::program_path("hubctl") +
                       " start --file - --connect " + one.cluster.endpoint("a");
  CHECK(live::run_program({"/bin/sh", "-c", command}).exit == live::done);
  CHECK(one.ids() == Ids{"x"});
}

TEST_CASE("an error of a start is told once, and of a roll-back the cause") {
  OneNode one;
  one.query({"start", "c-1", "--type", "counter"});
  const auto endpoint = one.cluster.endpoint("a");
  auto again = live::run_hubctl({"start", "c-1", "--type", "counter", "--connect", endpoint});
  CHECK(again.exit == live::said_no);
  CHECK(again.out == "started 0 of 1\n");
  CHECK_MESSAGE(again.err.find("hubctl: already_started: c-1: ") == 0, again.err);
  auto undone = live::run_hubctl(
      {"start", "c", "--count", "3", "--type", "counter", "--rollback", "--connect", endpoint});
  CHECK(undone.exit == live::said_no);
  CHECK_MESSAGE(undone.err.find("hubctl: already_started: c-1: ") == 0, undone.err);
  CHECK(one.ids() == Ids{"c-1"});
}

TEST_CASE("a node that is just starting is waited for") {
  live::ProcessCluster cluster;
  cluster.start("a");
  const auto endpoint = cluster.endpoint("a");
  cluster.terminate("a");
  const auto command = live::program_path("hubd") + " --name a --listen " + endpoint + " 2>/dev/null & " +
                       live::program_path("hubctl") + " nodes --connect " + endpoint +
                       "; code=$?; kill %1; wait %1; exit $code";
  auto answer = live::run_program({"/bin/bash", "-c", command});
  CHECK_MESSAGE(answer.exit == live::done, answer.err);
}

TEST_CASE("metadata replaces what lookup shows") {
  OneNode one;
  one.query({"start", "c", "--type", "counter"});
  CHECK(one.ask({"metadata", "c", "owner=ops", "note=a=b"}).exit == live::done);
  CHECK(live::eventually([&] {
    return one.query({"lookup", "c"}).at("metadata") == Json{{"owner", "ops"}, {"note", "a=b"}};
  }));
  CHECK(one.ask({"metadata", "c", "--clear"}).exit == live::done);
  CHECK(live::eventually([&] { return one.query({"lookup", "c"}).at("metadata") == Json::object(); }));
}

TEST_CASE("migrate moves a child to the node that is named, and says why it cannot") {
  live::ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a", "b", "c"});
  REQUIRE(cluster.ask("a", {"start", "x", "--count", "12", "--type", "counter"}).exit == live::done);
  for (const std::string target : {"b", "c", "a"}) {
    for (int i = 0; i < 12; ++i)
      CHECK(cluster.ask("a", {"migrate", "x-" + std::to_string(i), target}).exit == live::done);
    CHECK(live::eventually([&] {
      return cluster.placement("b") == std::map<std::string, std::size_t>{{target, 12}};
    }));
  }
  const auto nowhere = cluster.ask("a", {"migrate", "x-0", "z"});
  CHECK(nowhere.exit == live::said_no);
  CHECK(nowhere.err.find("no node 'z' may own children; there are: a, b, c") != std::string::npos);
}

TEST_CASE("the cluster says no with exit code 1 and names the reason") {
  OneNode one;
  one.query({"start", "c", "--type", "counter"});
  auto refused = [&](std::vector<std::string> arguments, const std::string& reason) {
    auto answer = one.ask(std::move(arguments));
    CHECK(answer.exit == live::said_no);
    CHECK_MESSAGE((answer.out + answer.err).find(reason) != std::string::npos, answer.out, answer.err);
  };
  refused({"lookup", "nobody"}, "no_such_child");
  refused({"call", "nobody", "get", "{}"}, "no_such_child");
  refused({"stop", "nobody"}, "no_such_child");
  refused({"call", "c", "unheard_of", "{}"}, "no_such_message");
  refused({"call", "c", "add", R"({"beyond": 1})"}, "no_such_message");
  refused({"call", "c", "crash", "{}"}, "worker_crashed");
  refused({"call", "c", "crash", "{}"}, R"("delivered":"yes")");
  refused({"call", "nobody", "get", "{}"}, R"("delivered":"no")");
  refused({"start", "c", "--type", "counter"}, "already_started");
  refused({"start", "d", "--type", "no_such_type"}, "no_such_type");
  refused({"cast", "nobody", "get", "{}"}, "no_such_child");
  refused({"restart", "nobody", "--yes"}, "no_such_child");
}

TEST_CASE("a call that takes longer than --timeout ends with exit code 1") {
  OneNode one;
  one.query({"start", "c", "--type", "counter"});
  auto answer = one.ask({"call", "c", "sleep", R"({"ms": 10000})", "--timeout", "500ms"});
  CHECK(answer.exit == live::said_no);
  CHECK((answer.out + answer.err).find("timeout") != std::string::npos);
}

TEST_CASE("addresses are tried in turn until one answers") {
  OneNode one;
  auto answer =
      live::run_hubctl({"--connect", "tcp://127.0.0.1:1," + one.cluster.endpoint("a"), "--json", "status"});
  CHECK(answer.exit == live::done);
  CHECK(answer.json().at("node") == "a");
}

TEST_CASE("tables for people name the same things") {
  OneNode one;
  one.query({"start", "c", "--type", "counter"});
  const auto endpoint = one.cluster.endpoint("a");
  auto list = live::run_hubctl({"list", "--connect", endpoint});
  CHECK(list.exit == live::done);
  CHECK(list.out.find("ID") == 0);
  CHECK(list.out.find("counter") != std::string::npos);
  CHECK(live::run_hubctl({"nodes", "--connect", endpoint}).out.find(endpoint) != std::string::npos);
  CHECK(live::run_hubctl({"dump", "--connect", endpoint}).out.find("c") != std::string::npos);
}

TEST_CASE("a child that is gone wrong can be restarted by hand") {
  OneNode one;
  one.query({"start", "c", "--type", "counter"});
  auto state = [&] {
    auto instances = one.query({"lookup", "c"}).at("instances");
    return instances.empty() ? std::string() : instances[0].at("state").get<std::string>();
  };
  CHECK(live::eventually([&] {
    one.ask({"cast", "c", "crash", "{}"});
    return state() == "failed";
  }));
  auto restarted = one.query({"restart", "c", "--yes"});
  CHECK(restarted.at("children")[0].at("restarted") == true);
  CHECK(live::eventually([&] { return state() == "running"; }));
  CHECK(one.query({"call", "c", "get", "{}"}) == Json{{"total", 0}});
}

TEST_CASE("nodes: each tells its version") {
  ProcessCluster cluster;
  cluster.start(std::vector<std::string>{"a", "b"});
  REQUIRE(live::eventually([&] { return cluster.all_see({"a", "b"}); }));
  const auto table = live::run_hubctl({"--connect", cluster.endpoint("a"), "nodes"}).out;
  CHECK_MESSAGE(table.find("VERSION\n") != std::string::npos, table);
  CHECK_MESSAGE(table.find("up     " PROCESSHUB_VERSION "\n", table.find("\nb ")) != std::string::npos,
                table);
  for (const auto& node : cluster.query("a", {"nodes", "--versions"}))
    CHECK(node.at("version") == PROCESSHUB_VERSION);
  CHECK_FALSE(cluster.query("a", {"nodes"}).at(0).contains("version"));
}

TEST_CASE("Ctrl-C in a start or stop that takes long: it says how far that is, and ends with 130") {
  ProcessCluster cluster;
  cluster.start("a", {"--log_level", "debug"});
  REQUIRE(cluster.ask("a", {"start", "c", "--count", "2", "--type", "counter"}).exit == live::done);
  const auto token = cluster.query("a", {"lock", "--yes"}).at("token").dump();  // what is asked for now waits
  const auto interrupted = [&](std::vector<std::string> arguments, const std::string& request) {
    const auto errors = cluster.directory().path() / ("errors-" + request);
    arguments.insert(arguments.begin(),
                     {live::program_path("hubctl"), "--connect", cluster.endpoint("a"), "--timeout", "60s"});
    live::Process hubctl({arguments, errors});
    const auto asked = "client request: " + request + "\n";
    const auto before = cluster.log("a").rfind(asked);
    REQUIRE(live::eventually([&] {
      const auto at = cluster.log("a").rfind(asked);
      return at != std::string::npos && (at != before || request == "stop");
    }));
    hubctl.send_signal(SIGINT);
    CHECK(hubctl.wait_exit(live::patience(std::chrono::seconds(20))) == 130);
    std::ifstream in(errors);
    return std::string(std::istreambuf_iterator<char>(in), {});
  };
  const auto start = interrupted({"ensure", "c", "--count", "5", "--type", "counter"}, "start");
  CHECK_MESSAGE(start.starts_with("hubctl: interrupted: 2 of 5 run, 0 are starting, 3 do not exist; "),
                start);
  const auto stop = interrupted({"stop", "c-0", "x"}, "stop");
  CHECK_MESSAGE(stop.starts_with("hubctl: interrupted: 1 of 2 are stopped, 1 remain; "), stop);
  const live::Terminal terminal({live::program_path("hubctl"), "--connect", cluster.endpoint("a"),
                                 "--timeout", "60s", "ensure", "d", "--count", "7", "--type", "counter"},
                                200, 24);
  live::require_shows(terminal, "] 0 of 7");  // how far it is, for who watches
  terminal.press({"C-c"});
  live::require_shows(terminal, "interrupted: 0 of 7 run, ");
  CHECK(live::eventually([&] { return terminal.exit_code() == 130; }));
  // The cluster goes on with all of it, as it was said.
  REQUIRE(cluster.ask("a", {"unlock", token}).exit == live::done);
  CHECK(live::eventually([&] { return cluster.query("a", {"list"}).size() == 11; }));
}

TEST_CASE("completion: shells offer the verbs, and the ids of the cluster") {
  ProcessCluster cluster;
  cluster.start("a");
  REQUIRE(cluster.ask("a", {"start", "till:1", "--type", "counter"}).exit == live::done);
  const auto folder = folders::source() + "/tools/hubctl/completion/";
  const auto offers = [&](const std::string& shell, const std::string& words) {
    const auto line = live::program_path("hubctl") + " --connect " + cluster.endpoint("a") + " " + words;
    std::string script;
    if (shell == "bash")
      script = "source " + folder + "hubctl.bash; COMP_LINE='" + line +
               "' COMP_POINT=${#COMP_LINE}; _hubctl; printf '%s\\n' \"${COMPREPLY[@]}\"";
    if (shell == "zsh")
      script = "_describe() { print -l ${candidates%%:[^:]#} }; words=(" + line +
               "); CURRENT=$#words; setopt extendedglob; source " + folder + "_hubctl";
    if (shell == "fish") script = "source " + folder + "hubctl.fish; complete -C '" + line + "'";
    return live::run_program({"/usr/bin/env", shell, "-c", script});
  };
  for (const std::string shell : {"bash", "zsh", "fish"}) {
    CAPTURE(shell);
    const auto verb = offers(shell, "unfr");
    if (verb.exit == 127) {
      MESSAGE("there is no " << shell << "; `tools/dev install` gets it");
      continue;
    }
    CHECK_MESSAGE(verb.out.find("unfreeze") != std::string::npos, verb.out, verb.err);
    const auto id = offers(shell, "lookup ti");
    CHECK_MESSAGE(id.out.find("till") != std::string::npos, id.out, id.err);
  }
}

}  // namespace hubctl_verbs_test
