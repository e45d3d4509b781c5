// hubd as a process: what it logs, what it prints of its configuration, how signals end it.
#include <doctest/doctest.h>
#include <signal.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/live/support/process_cluster.hpp"

namespace hubd_process_test {

using live::ProcessCluster;

namespace {

live::Answer run_hubd(std::vector<std::string> flags) {
  flags.insert(flags.begin(), live::program_path("hubd"));
  return live::run_program(std::move(flags));
}

bool logged(const ProcessCluster& cluster, const std::string& text) { return cluster.logs("a", text); }

}  // namespace

TEST_CASE("hubd logs its start and its end, with times in UTC") {
  ProcessCluster cluster;
  cluster.start("a");
  CHECK(logged(cluster, "hubd " PROCESSHUB_VERSION ", process " + std::to_string(cluster.process("a").pid()) +
                            ", plugins: "));
  CHECK(logged(cluster, " listens on " + cluster.endpoint("a") + ", publishes on tcp://127.0.0.1:"));
  const auto log = cluster.log("a");
  CHECK_MESSAGE(log.substr(10, 1) == "T", log);
  CHECK_MESSAGE(log.substr(23, 1) == "Z", log);
  REQUIRE(cluster.ask("a", {"start", "c", "--count", "2", "--type", "counter"}).exit == live::done);
  cluster.process("a").send_signal(SIGTERM);
  CHECK(cluster.process("a").wait_exit(live::patience(std::chrono::seconds(20))) == 0);
  CHECK(logged(cluster, "draining; children here: 2"));
  CHECK(logged(cluster, ": left"));
}

TEST_CASE("hubd logs where it listens, and what its peers are told if that is another address") {
  ProcessCluster cluster;
  cluster.start("a", {"--advertise", "tcp://127.0.0.1:7999"});
  CHECK(logged(cluster, " (advertised as tcp://127.0.0.1:7999), publishes on tcp://127.0.0.1:"));
  const auto log = cluster.log("a");
  CHECK(log.find("listens on tcp://127.0.0.1:7999") == std::string::npos);
}

TEST_CASE("with log_level debug hubd tells what happens to its children and who asks") {
  ProcessCluster cluster;
  cluster.start("a", {"--log_level", "debug"});
  REQUIRE(cluster.ask("a", {"start", "c", "--type", "counter"}).exit == live::done);
  CHECK(logged(cluster, "client request: start"));
  CHECK(logged(cluster, "children_started c"));
}

TEST_CASE("a signal that comes twice at once is one wish, and the drain goes on") {
  ProcessCluster cluster;
  cluster.start("a");
  REQUIRE(cluster.ask("a", {"start", "c", "--type", "counter", "--executor", "dedicated"}).exit ==
          live::done);
  REQUIRE(cluster.ask("a", {"cast", "c", "sleep", R"({"ms": 1000})"}).exit == live::done);
  cluster.process("a").send_signal(SIGTERM);
  cluster.process("a").send_signal(SIGINT);
  CHECK(cluster.process("a").wait_exit(live::patience(std::chrono::seconds(20))) == 0);
  CHECK(cluster.log("a").find("second signal") == std::string::npos);
}

TEST_CASE("SIGHUP reads the file again: the log's level changes, and what takes a restart is named") {
  ProcessCluster cluster;
  const auto write = [&](const std::string& text) { return cluster.directory().write("node.ini", text); };
  cluster.start("a", {"--config", write("log_level = warn\nspec_copies = 3\n")});
  const auto reload = [&] { cluster.process("a").send_signal(SIGHUP); };

  write("log_level = debug\nspec_copies = 5\n\n[child.till]\ntype = counter\n");
  reload();
  CHECK(logged(cluster, "need a restart: [child.till] "));
  CHECK(logged(cluster, ", spec_copies\n"));
  REQUIRE(cluster.ask("a", {"start", "c", "--type", "counter"}).exit == live::done);
  CHECK(logged(cluster, "client request: start"));

  const auto file = write("log_level = loud\n");
  reload();
  CHECK(logged(cluster, "nothing was changed: " + file + ":1: log_level: "));
  write("spec_copies = 3\n");
  reload();
  CHECK(logged(cluster, "reloaded the configuration\n"));
  CHECK(cluster.terminate("a") == 0);
}

TEST_CASE("log_file: SIGHUP opens it anew, what it does not take is on stderr, and the doctor is told") {
  ProcessCluster cluster;
  const auto file = cluster.directory().path() / "logs" / "a.log";
  const auto has = [&](const std::filesystem::path& path, const std::string& text) {
    return live::eventually([&] {
      std::ifstream in(path);
      return std::string(std::istreambuf_iterator<char>(in), {}).find(text) != std::string::npos;
    });
  };
  cluster.start("a", {"--log_file", file.string()});
  CHECK(logged(cluster, "log_file " + file.string() + ": No such file or directory; "));
  CHECK(logged(cluster, " listens on "));
  const auto doctor = [&] {
    return live::run_program({live::program_path("zmq-monitor"), cluster.endpoint("a"), "doctor"}).out;
  };
  CHECK(doctor().find("log_file") != std::string::npos);

  std::filesystem::create_directory(file.parent_path());
  REQUIRE(cluster.ask("a", {"start", "c", "--type", "counter"}).exit == live::done);
  cluster.process("a").send_signal(SIGHUP);
  CHECK(has(file, "is writable again"));
  std::filesystem::rename(file, file.string() + ".1");
  cluster.process("a").send_signal(SIGHUP);
  CHECK(has(file, "reloaded the configuration"));
  CHECK(doctor().find("log_file") == std::string::npos);

  cluster.start("b", {"--log_file", "/dev/full"});
  CHECK(live::eventually([&] {
    return cluster.log("b").find("log_file /dev/full: No space left on device; ") != std::string::npos;
  }));
  CHECK(live::eventually([&] { return cluster.all_see({"a", "b"}); }));
}

TEST_CASE("--print-config shows the defaults, or what a file and flags make of them") {
  live::TempDir directory;
  const auto file = directory.write("node.ini", "name = a\nlisten = tcp://127.0.0.1:7001\nspec_copies = 5\n");
  CHECK(run_hubd({"--print-config"}).out.find("\n# name =\n") != std::string::npos);
  const auto shown = run_hubd({"--print-config", "--config", file, "--name", "b"});
  CHECK(shown.exit == 0);
  CHECK(shown.out.find("\nname = b\n") != std::string::npos);
  CHECK(shown.out.find("\nspec_copies = 5\n") != std::string::npos);
  CHECK(run_hubd({"--print-config", "--config", "/nonexistent.ini"}).exit == 2);
}

TEST_CASE("files that cannot be used are a mistake in the configuration") {
  const std::vector<std::string> listen = {"--listen", "tcp://127.0.0.1:0"};
  auto with = [&](const std::string& flag, const std::string& value) {
    auto flags = listen;
    flags.insert(flags.end(), {flag, value});
    return run_hubd(flags);
  };
  CHECK(with("--secret_key_file", "/nonexistent.key").exit == 2);
  const auto plugin = with("--plugin", "./no/such/plugin.so");
  CHECK(plugin.exit == 2);
  CHECK(plugin.err.find("starts at the working directory, /") != std::string::npos);
}

TEST_CASE("--check says what a start would refuse, and what keeps a node out of its cluster") {
  ProcessCluster cluster;
  cluster.start("a", {"--redundancy", "replication", "--redundancy.factor", "2"});
  const auto& directory = cluster.directory();
  const std::string rest = "redundancy = replication\nplugin = " + live::program_path("libcounter.so") +
                           "\n[hub]\nid = " + cluster.hub_id() + "\n[redundancy]\nfactor = 2\n";
  // The port is taken by the node that runs: that is no mistake.
  const auto good = directory.write("good.ini", "listen = " + cluster.endpoint("a") + "\n" + rest);
  const auto same = run_hubd({"--check", good, "--cluster", cluster.endpoint("a")});
  CHECK_MESSAGE(same.exit == 0, same.err);
  CHECK(same.out == "no mistake was found\nhub '" + cluster.hub_id() + "' would be admitted by a at " +
                        cluster.endpoint("a") + "\n");
  CHECK(same.err.find("listen: " + cluster.endpoint("a") + " is in use") != std::string::npos);
  CHECK(run_hubd({"--check", good, "--listen", "tcp://127.0.0.1:0"}).err.empty());
  const auto twin = run_hubd({"--check", good, "--name", "a", "--cluster", cluster.endpoint("a")});
  CHECK(twin.out.ends_with(" once the node 'a' at " + cluster.endpoint("a") + " has ended\n"));
  CHECK(cluster.log("a").find("is up") == std::string::npos);  // nobody has joined

  const auto refused = [&](const std::vector<std::string>& flags, const std::string& why) {
    const auto answer = run_hubd(flags);
    CHECK_MESSAGE((answer.exit == 2 && answer.err.find(why) != std::string::npos), answer.exit, answer.err);
    CHECK(answer.out.empty());
  };
  refused({"--check", good, "--pub_listen", cluster.endpoint("a")}, "is also used by listen");
  refused({"--check", good, "--metrics", cluster.endpoint("a").substr(6)}, "metrics: the port");
  refused({"--check", good, "--redundancy.factor=3", "--cluster=" + cluster.endpoint("a")},
          "redundancy.factor is '3' here, '2' on a/");
  refused({"--check", good, "--hub.id", "other", "--cluster", cluster.endpoint("a")},
          "of hub '" + cluster.hub_id());
  refused({"--check", good, "--cluster"}, "--cluster: expected the address");
  refused({"--config", good, "--cluster", cluster.endpoint("a")}, "--cluster goes with --check");
  // An address that no machine has, but in documents.
  const auto bad = directory.write("bad.ini", "insecure = true\nlisten = tcp://192.0.2.1:7001\n" + rest);
  refused({"--check", bad}, "cannot listen on tcp://192.0.2.1:0");
  refused({"--check", directory.write("none.ini", rest)}, "listen is not set");
  CHECK(run_hubd({"--check", good, "--cluster", "tcp://127.0.0.1:1"}).exit == 1);
}

TEST_CASE("--check takes the default name that a start would take") {
  ProcessCluster cluster;
  const auto file = cluster.directory().write("node.ini", "[hub]\nid = " + cluster.hub_id() + "\n");
  for (const auto* quorum : {"majority_quorum", "dynamic_quorum"}) {
    const auto on = [&](const char* listen) {
      return run_hubd({"--check", file, "--partition_tolerance", quorum, "--listen", listen});
    };
    const auto fixed = on("tcp://127.0.0.1:7001");
    CHECK_MESSAGE(fixed.exit == 0, fixed.err);
    CHECK(on("tcp://127.0.0.1:0").err.contains("needs a name that outlasts a restart"));
  }

  cluster.start("127.0.0.1-7001");
  const auto seed = cluster.endpoint("127.0.0.1-7001");
  const auto twin = run_hubd({"--check", file, "--listen", "tcp://127.0.0.1:7001", "--cluster", seed});
  CHECK_MESSAGE(twin.out.contains(" once the node '127.0.0.1-7001' at " + seed), twin.out, twin.err);
}

TEST_CASE("a value of megabytes is not printed whole, whichever option has it") {
  const live::TempDir folder;
  for (const std::string key : {"distribution = ", "log_level = ", "plugin = ", "store = ", "store = sqlite:",
                                "log_file = ", "secret_key_file = ", "metrics = ", "seed = "}) {
    CAPTURE(key);
    const auto ini =
        folder.write("a.ini", "listen = tcp://127.0.0.1:0\n" + key + std::string(1'000'000, 'x'));
    CHECK(run_hubd({"--check", ini}).err.size() < 17'000);
  }
}

TEST_CASE("wait --stable waits for all children of the file") {
  ProcessCluster cluster;
  cluster.start(
      "a", {"--config", cluster.directory().write("a.ini", "[children.s]\ntype = counter\ncount = 50000\n")});
  REQUIRE(cluster.ask("a", {"--timeout", "50s", "wait", "--stable"}).exit == live::done);
  CHECK(cluster.query("a", {"status"}).at("children_total") == 50'000);
}

TEST_CASE("--check reads the store, and compares it with that of the cluster") {
  ProcessCluster cluster;
  const auto file = cluster.directory().path() / "shop.db";
  const auto other = cluster.directory().path() / "other.db";
  cluster.start("a", {"--store", "sqlite:" + file.string()});
  const auto check = [&](const std::string& store, const std::string& hub) {
    const auto ini = cluster.directory().write(
        "b.ini", "listen = tcp://127.0.0.1:0\nstore = " + store + "\n[hub]\nid = " + hub + "\n");
    return run_hubd({"--check", ini, "--cluster", cluster.endpoint("a")});
  };
  const auto ends = [](const live::Answer& answer, int exit, const std::string& why) {
    CHECK_MESSAGE((answer.exit == exit && answer.err.find(why) != std::string::npos), answer.exit,
                  answer.err);
  };
  ends(check("sqlite:" + file.string(), cluster.hub_id()), 0, "");
  ends(check("sqlite:" + file.string(), "bank"), 2,
       "b.ini:2: store: " + file.string() + ": belongs to the hub");
  ends(check("sqlite:" + other.string(), cluster.hub_id()), 2, "differs from the store of a");
  CHECK(!std::filesystem::exists(other));
  ends(check("mysql://db/shop", cluster.hub_id()), 2, "is not a supported store");
  ends(check("postgresql:///shop?colour=red", cluster.hub_id()), 2, "colour");
}

TEST_CASE("--check --cluster names the children of the file that run otherwise, or not at all") {
  ProcessCluster cluster;
  const auto file = [&](const std::string& name, int start, int count) {
    return cluster.directory().write(
        name, "plugin = " + live::program_path("libcounter.so") + "\n[child.till]\ntype = counter\n" +
                  "args = {\"start\": " + std::to_string(start) + "}\n" +
                  "[children.shelf]\ntype = counter\ncount = " + std::to_string(count) + "\n");
  };
  const auto told_of = [&](const std::string& path) {
    const auto out = run_hubd({"--check", path, "--listen", "tcp://127.0.0.1:0", "--hub.id", cluster.hub_id(),
                               "--cluster", cluster.endpoint("a")})
                         .out;
    return out.substr(out.find('\n', out.find("would be admitted")));
  };
  const auto running = file("running.ini", 5, 150);
  cluster.start("a", {"--config", running});
  REQUIRE(live::eventually([&] { return cluster.each_runs_once(151); }));
  CHECK(told_of(running) == "\n");
  CHECK(told_of(file("edited.ini", 6, 153)) ==
        "\nchildren in the config file that the cluster does not have: 'shelf-150' and 2 more\nchildren "
        "whose spec differs from the config file, until hubctl apply: 'till'\n");
}

TEST_CASE("a database that is away is no mistake of the configuration, so systemd tries again") {
  const live::TempDir folder;
  const auto ini = folder.write("a.ini", "listen = tcp://127.0.0.1:0\nstore = postgresql:///shop?host=" +
                                             folder.path().string() + "\n");
  for (const auto* task : {"--config", "--check"}) {
    const auto answer = run_hubd({task, ini});
    CHECK_MESSAGE((answer.exit == 1 && answer.err.find("store: connection") != std::string::npos),
                  answer.err);
  }
}

TEST_CASE("--check reads the args of static children, and warns of an on_stop that a drain would cut short") {
  const live::TempDir folder;
  const auto check_child = [&](const std::string& line) {
    return run_hubd({"--check", folder.write("a.ini", "listen = tcp://127.0.0.1:0\nplugin = " +
                                                          live::program_path("libcounter.so") +
                                                          "\n[child.till]\ntype = counter\n" + line)});
  };
  const auto slip = check_child(R"(args = {"strat": 1})");
  CHECK(slip.exit == 2);
  CHECK_MESSAGE(slip.err.find("strat") != std::string::npos, slip.err);
  const auto slow = check_child("shutdown_timeout = 60s");
  CHECK(slow.exit == 0);
  CHECK_MESSAGE(slow.err.find("longer than drain_timeout") != std::string::npos, slow.err);
}

TEST_CASE("a node with a store ends, and says why, when the machine loses the address that it listens on") {
  const live::TempDir folder;
  const auto* script = R"(ip link set lo up && ip addr add 10.9.0.2/32 dev lo || exit 77
    { "$@"; echo "exit $?"; } | { read -r bound; ip addr del 10.9.0.2/32 dev lo; cat; })";
  const auto node =
      live::run_program({"/usr/bin/unshare", "--net", "/bin/sh", "-c", script, "sh",
                         live::program_path("hubd"), "--listen", "tcp://10.9.0.2:7001", "--insecure", "true",
                         "--store", "sqlite:" + (folder.path() / "a.db").string()});
  if (node.exit == 77 || node.err.starts_with("unshare")) {
    MESSAGE("skipped: this machine lets nobody make a network namespace");
    return;
  }
  CHECK(node.out == "exit 1\n");
  CHECK_MESSAGE(node.err.find("10.9.0.2, which this machine no longer has") != std::string::npos, node.err);
}

}  // namespace hubd_process_test
