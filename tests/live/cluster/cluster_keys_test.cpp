// A cluster with CURVE keys: those it knows are let in, others are not, hubctl included.
#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "processhub/client.hpp"
#include "tests/live/support/process_cluster.hpp"
#include "tests/support/counter_messages.hpp"

namespace cluster_keys_test {

using live::ProcessCluster;

namespace {

/// Two nodes that share a pair, and an allow-list folder that knows `ops`.
struct LockedCluster {
  live::TempDir keys{};
  ProcessCluster cluster{};
  LockedCluster() {
    std::filesystem::create_directory(keys.path() / "allow");
    for (const std::string name : {"cluster", "ops", "stranger"}) {
      REQUIRE(live::run_hubctl({"keygen", name, "--dir", keys.path().string()}).exit == live::done);
    }
    std::filesystem::copy(file("ops.pub"), file("allow/ops.pub"));
    cluster.set_flags(
        {"--migration", "hot_swap", "--secret_key_file", file("cluster.key"), "--allow_dir", file("allow")},
        with("ops.key"));
    cluster.start(std::vector<std::string>{"a", "b"});
  }
  std::string file(const std::string& name) const { return (keys.path() / name).string(); }
  std::vector<std::string> with(const std::string& key) const {
    return {"--key", file(key), "--server-key", file("cluster.pub")};
  }
  void allow(const std::string& key, const std::string& rights) const {
    std::ofstream(file("allow/" + key + ".pub")) << std::ifstream(file(key + ".pub")).rdbuf() << rights;
  }
  int exit_with(std::vector<std::string> flags) const {
    flags.insert(flags.end(), {"--connect", cluster.endpoint("a"), "--timeout", "2s", "--json", "nodes"});
    return live::run_hubctl(std::move(flags)).exit;
  }
};

}  // namespace

TEST_CASE("nodes with the shared key pair form a cluster and hubctl enters with a listed key only") {
  LockedCluster locked;
  REQUIRE(locked.cluster.ask("a", {"start", "c", "--type", "counter"}).exit == live::done);
  CHECK(locked.cluster.query("b", {"call", "c", "add", R"({"by": 3})"}) == live::Json{{"total", 3}});

  CHECK(locked.exit_with(locked.with("ops.key")) == live::done);
  CHECK(locked.exit_with({"--key", locked.file("cluster.key")}) == live::done);
  CHECK(locked.exit_with(locked.with("stranger.key")) == live::nobody_answered);
  CHECK(locked.exit_with({}) == live::nobody_answered);
}

TEST_CASE("a key may do what its file says, from the next second on, and the log tells who changed what") {
  LockedCluster locked;
  auto& cluster = locked.cluster;
  const auto as = [&](const std::string& key, std::vector<std::string> what) {
    auto flags = locked.with(key + ".key");
    flags.insert(flags.end(), {"--connect", cluster.endpoint("a"), "--timeout", "5s"});
    flags.insert(flags.end(), what.begin(), what.end());
    return live::run_hubctl(std::move(flags));
  };
  for (const std::string name : {"dash", "app"})
    REQUIRE(live::run_hubctl({"keygen", name, "--dir", locked.keys.path().string()}).exit == live::done);
  locked.allow("dash", "rights = read\n");
  locked.allow("app", "rights = call\nids = shop-*\n");
  REQUIRE(as("ops", {"start", "shop-1", "--type", "counter"}).exit == live::done);
  CHECK(live::eventually([&] {
    return cluster.log("a").find("ops (127.0.0.1): start: 1 child (shop-1)") != std::string::npos;
  }));
  REQUIRE(as("ops", {"start", "cart-1", "--type", "counter"}).exit == live::done);

  CHECK(as("dash", {"lookup", "shop-1"}).exit == live::done);
  const auto refused = as("dash", {"stop", "shop-1"});
  CHECK(refused.exit == live::said_no);
  CHECK(refused.err.find("the key 'dash' may not do this: stop needs the right 'operate'") !=
        std::string::npos);
  CHECK(cluster.logs("a", "refused a request of dash (127.0.0.1)"));
  auto tail = locked.with("dash.key");
  tail.insert(tail.begin(), {live::program_path("zmq-monitor"), cluster.endpoint("a"), "tail", "--messages"});
  const auto tapped = live::run_program(tail);
  CHECK_MESSAGE(tapped.exit == live::nobody_answered, tapped.err);
  CHECK(tapped.err.find("needs the right 'operate'") != std::string::npos);

  processhub::ClientConfig config;
  config.nodes = {cluster.endpoint("a")};
  config.security.secret_key_file = locked.file("app.key");
  config.security.server_key_file = locked.file("cluster.pub");
  auto app = processhub::Client::connect(config);
  REQUIRE_MESSAGE(app, app.error().message);
  CHECK(app->call_raw("shop-1", "add", processhub::encode(counter_messages::Add{2})).get());
  const auto other = app->call_raw("cart-1", "add", processhub::encode(counter_messages::Add{2})).get();
  REQUIRE_FALSE(other);
  CHECK(other.error().code == processhub::ErrorCode::refused);
  CHECK(other.error().message.find("the key 'app' reaches shop-* only, not 'cart-1'") != std::string::npos);
  CHECK(app->broadcast("any", counter_messages::Add{1}));  // nobody waits for an answer; the log has it
  CHECK(live::eventually([&] {
    return cluster.log("a").find("reaches shop-* only, and broadcast also affects other ids") !=
           std::string::npos;
  }));

  locked.allow("dash", "rights = operate\n");
  CHECK(live::eventually([&] { return as("dash", {"stop", "shop-1"}).exit == live::done; }));
}

TEST_CASE(
    "a key without the right to be a node lets none in, and one that has it lets in the node of its name") {
  LockedCluster locked;
  const auto allow = [&](const std::string& key) {
    REQUIRE(live::run_hubctl({"keygen", key, "--dir", locked.keys.path().string()}).exit == live::done);
    locked.allow(key, key == "app" ? "rights = call\n" : "rights = node\n");
  };
  const auto flags = [&](const std::string& key) {
    return std::vector<std::string>{"--migration",       "hot_swap",
                                    "--secret_key_file", locked.file(key + ".key"),
                                    "--server_key_file", locked.file("cluster.key"),
                                    "--allow_dir",       locked.file("allow")};
  };
  const auto refusal = [&](const std::string& name, const std::string& key, const std::string& seed = "a") {
    std::vector<std::string> command = {live::program_path("hubd"),
                                        "--name",
                                        name,
                                        "--hub.id",
                                        locked.cluster.hub_id(),
                                        "--listen",
                                        "tcp://127.0.0.1:0",
                                        "--seed",
                                        locked.cluster.endpoint(seed)};
    const auto more = flags(key);
    command.insert(command.end(), more.begin(), more.end());
    const auto answer = live::run_program(command);
    CHECK(answer.exit == 1);
    command.insert(command.end(), {"--check", locked.keys.write("empty.ini", ""), "--cluster", command[8]});
    const auto checked = live::run_program(command);
    CHECK_MESSAGE((checked.exit == 2 && checked.err.find("the key '" + key) != std::string::npos),
                  checked.err);
    return answer.err;
  };
  allow("app");
  allow("c");
  std::filesystem::copy(locked.file("cluster.pub"),
                        locked.file("allow/cluster.pub"));  // a and b prove this one
  CHECK(refusal("d", "c").find("the key 'c' is for the node of that name, not for 'd'") != std::string::npos);
  CHECK(refusal("e", "app").find("the key 'app' may not do this: to be a node needs the right 'node'") !=
        std::string::npos);
  locked.cluster.set_flags(flags("c"), locked.with("ops.key"));
  locked.cluster.start("c");
  CHECK(live::eventually([&] { return locked.cluster.all_see({"a", "b", "c"}); }));
  // Nor does the node whose key it is make an exception.
  CHECK(refusal("d", "c", "c").find("the key 'c' is for the node of that name") != std::string::npos);
}

TEST_CASE("zmq-monitor tells a key that is narrowed what it lacks, and finds no fault in the cluster") {
  LockedCluster locked;
  const auto& cluster = locked.cluster;
  REQUIRE(live::run_hubctl({"keygen", "app", "--dir", locked.keys.path().string()}).exit == live::done);
  locked.allow("app", "rights = read\nids = shop-*\n");
  REQUIRE(cluster.ask("a", {"start", "shop-1", "--type", "counter"}).exit == live::done);
  const auto monitor_as_app = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {live::program_path("zmq-monitor"), cluster.endpoint("a")});
    for (const auto& flag : locked.with("app.key")) words.push_back(flag);
    return live::run_program(words);
  };
  for (const auto* verb : {"doctor", "timeline", "tail"}) {
    const auto told = monitor_as_app({verb});
    CHECK_MESSAGE(told.err.find("the key 'app' reaches shop-* only") != std::string::npos, told.out,
                  told.err);
  }
  CHECK(monitor_as_app({"explain", "shop-1"}).exit == live::done);
}

TEST_CASE("a node without the key does not get in and disturbs nobody") {
  LockedCluster locked;
  ProcessCluster other(locked.cluster.hub_id());
  other.start("z", {"--seed", locked.cluster.endpoint("a")});
  CHECK(live::eventually([&] { return other.query("z", {"nodes"}).size() == 1; }));
  CHECK(locked.cluster.all_see({"a", "b"}));
  CHECK(live::eventually([&] {
    return other.log("z").find(locked.cluster.endpoint("a") + " refuses this node's connection") !=
           std::string::npos;
  }));
}

TEST_CASE(
    "the shared pair is changed on a cluster whose nodes are restarted one by one, and its child counts on") {
  LockedCluster locked;
  auto& cluster = locked.cluster;
  REQUIRE(live::run_hubctl({"keygen", "next", "--dir", locked.keys.path().string()}).exit == live::done);
  REQUIRE(cluster.ask("a", {"start", "c", "--type", "counter"}).exit == live::done);
  struct Step {
    const char* own;
    const char* second;
  };
  std::map<std::string, std::string> proves = {{"a", "cluster"}, {"b", "cluster"}};
  int total = 0;
  for (const auto& step : {Step{"cluster", "next"}, Step{"next", "cluster"}, Step{"next", nullptr}}) {
    const auto* const own = step.own;
    const auto* const second = step.second;
    for (const auto& name : {"a", "b"}) {
      CAPTURE(own);
      CAPTURE(name);
      REQUIRE(cluster.terminate(name) == 0);
      proves[name] = own;
      std::vector<std::string> flags = {"--migration",       "hot_swap",
                                        "--secret_key_file", locked.file(std::string(own) + ".key"),
                                        "--allow_dir",       locked.file("allow")};
      if (second != nullptr)
        flags.insert(flags.end(), {"--second_key_file", locked.file(std::string(second) + ".pub")});
      const auto tool = [&](const std::string& node) {
        cluster.set_flags(
            flags, {"--key", locked.file("ops.key"), "--server-key", locked.file(proves.at(node) + ".pub")});
      };
      tool(name);
      cluster.start(name);
      for (const auto& node : {"a", "b"}) {
        tool(node);
        REQUIRE(live::eventually([&] { return cluster.query(node, {"nodes"}).size() == 2; }));
        CHECK(cluster.query(node, {"call", "c", "add", R"({"by": 1})"}) == live::Json{{"total", ++total}});
      }
    }
  }
  CHECK(locked.exit_with({"--key", locked.file("cluster.key")}) == live::nobody_answered);
  CHECK(locked.exit_with({"--key", locked.file("next.key")}) == live::done);
}

TEST_CASE("a key file that others can read is refused by name") {
  live::TempDir keys;
  REQUIRE(live::run_hubctl({"keygen", "open", "--dir", keys.path().string()}).exit == live::done);
  const auto file = keys.path() / "open.key";
  std::filesystem::permissions(file, std::filesystem::perms::others_read, std::filesystem::perm_options::add);
  auto answer = live::run_hubctl({"nodes", "--connect", "tcp://127.0.0.1:1", "--key", file.string()});
  CHECK(answer.exit == live::usage);
  CHECK(answer.err.find(file.string()) != std::string::npos);
}

}  // namespace cluster_keys_test
