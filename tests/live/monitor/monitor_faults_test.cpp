// Faults that are planted into a cluster of real processes, and what zmq-monitor calls them.
#include <doctest/doctest.h>

#include <algorithm>
#include <csignal>
#include <map>
#include <string>
#include <vector>

#include "tests/live/support/fault_checks.hpp"
#include "tests/live/support/relay_lab.hpp"
#include "transport/zmq/client_poller.hpp"
#include "transport/zmq/security/curve_keys.hpp"
#include "transport/zmq/security/socket_options.hpp"

namespace monitor_faults_test {

using live::Answer;
using live::Clock;
using live::eventually;
using live::Json;
using live::Names;
using live::ProcessCluster;

namespace {

/// Whoever is on call is told of a fault at most this long after it began.
constexpr live::Millis kNamedWithin{5'000};

/// Asks until somebody names the fault that was just planted. `told`: what was said last.
template <class Condition>
void check_named_in_time(const std::string& fault, Condition is_named, const Json& told) {
  const auto planted = Clock::now();
  const bool named = eventually(is_named, kNamedWithin);
  const auto took = std::chrono::duration_cast<live::Millis>(Clock::now() - planted);
  MESSAGE(fault, ": ", took.count(), " ms");
  CHECK_MESSAGE(named, told.dump(1));
  CHECK(took <= live::patience(kNamedWithin));  // the last answer may have come late
}

/// Three nodes with keys and small mailboxes.
class Lab {
 public:
  Lab() {
    std::filesystem::create_directory(keys_.path() / "allow");
    for (const std::string name : {"cluster", "ops", "stranger"})
      REQUIRE(live::run_hubctl({"keygen", name, "--dir", keys_.path().string()}).exit == live::done);
    std::filesystem::copy(key("ops.pub"), key("allow/ops.pub"));
    cluster.set_flags(
        {"--secret_key_file", key("cluster.key"), "--allow_dir", key("allow"), "--mailbox_limit", "20"},
        {"--key", key("ops.key"), "--server-key", key("cluster.pub")});
    cluster.start(Names{"a", "b", "c"});
  }

  std::string key(const std::string& file) const { return (keys_.path() / file).string(); }
  Answer monitor(Names arguments) const {
    Names argv = {live::program_path("zmq-monitor"),
                  "--connect",
                  cluster.endpoint("a"),
                  "--json",
                  "--key",
                  key("ops.key"),
                  "--server-key",
                  key("cluster.pub")};
    argv.insert(argv.end(), arguments.begin(), arguments.end());
    return live::run_program(std::move(argv));
  }
  void start_child(const std::string& id) {
    REQUIRE(cluster.ask("a", {"start", id, "--type", "counter"}).exit == live::done);
    places_[id] = cluster.query("a", {"lookup", id}).at("instances")[0].at("node");
    REQUIRE(cluster.ask("a", {"cast", id, "sleep", R"({"ms": 60000})"}).exit == live::done);
  }
  std::string place(const std::string& id) const { return places_.at(id); }
  /// A hubd of these flags with `a` as seed, which is no member of the cluster.
  void start_outsider(const std::string& name, Names flags) {
    Names argv = {live::program_path("hubd"),
                  "--name",
                  name,
                  "--hub.id",
                  cluster.hub_id(),
                  "--seed",
                  cluster.endpoint("a"),
                  "--listen",
                  "tcp://127.0.0.1:0"};
    argv.insert(argv.end(), flags.begin(), flags.end());
    const auto log = cluster.directory().path() / ("outsider-" + std::to_string(outsiders_.size()) + ".log");
    outsiders_.emplace_back(live::Program{std::move(argv), log});
  }
  Names member_keys() const { return {"--secret_key_file", key("cluster.key"), "--allow_dir", key("allow")}; }
  /// Subscribes to what `b` publishes, and reads none of it.
  void subscribe_and_stall() {
    processhub::SecurityConfig security;
    security.secret_key_file = key("ops.key");
    security.server_key_file = key("cluster.pub");
    auto options = processhub::client_options(security);
    REQUIRE(options);
    subscriber_ =
        processhub::zmq_detail::open_subscriber(context_, processhub::zmq_detail::client_setup(*options));
    subscriber_.set(zmq::sockopt::rcvhwm, 1);
    subscriber_.set(zmq::sockopt::rcvbuf, 4'096);
    REQUIRE(cluster.logs("b", "; seeds:"));
    const auto log = cluster.log("b");
    const auto at = log.find("publishes on ") + 13;
    subscriber_.connect(log.substr(at, log.find(';', at) - at));
  }
  /// So much is published that a subscriber's machine cannot hold it.
  void publish_much() {
    std::string specs;
    for (int i = 0; i < 300; ++i) {
      const Json spec = {{"id", "big-" + std::to_string(i)},
                         {"type", "counter"},
                         {"metadata", {{"text", std::string(8'000, 'x')}}}};
      specs += spec.dump() + "\n";
    }
    const auto file = keys_.write("specs.jsonl", specs);
    REQUIRE(cluster.ask("b", {"start", "--file", file}).exit == live::done);
  }

  void lock() {
    const auto locked = cluster.ask("a", {"lock", "--reason", "backup", "--yes"});
    REQUIRE(locked.exit == live::done);
    token_ = locked.json().at("token");
  }
  /// All that was planted is over.
  void mend() {
    subscriber_.close();
    outsiders_.clear();
    cluster.resume("c");
    CHECK(cluster.ask("a", {"unlock", std::to_string(token_)}).exit == live::done);
    CHECK(cluster.ask("a", {"restart", "broken", "--yes"}).exit == live::done);
    for (const auto& [id, node] : places_)
      CHECK(cluster.ask("a", {"restart", id, "--yes"}).exit == live::done);
  }

  ProcessCluster cluster{};

 private:
  live::TempDir keys_{};
  std::map<std::string, std::string> places_{};
  std::vector<live::Process> outsiders_{};
  zmq::context_t context_{};
  zmq::socket_t subscriber_{};
  std::uint64_t token_ = 0;
};

struct Fault {
  const char* what;
  void (*plant)(Lab&);
  const char* check;                ///< doctor's name for it
  std::string (*node)(const Lab&);  ///< that is named; empty: any
  const char* text;                 ///< that the finding holds
};

std::string any(const Lab&) { return {}; }
template <char Name>
std::string node(const Lab&) {
  return {Name};
}

const std::vector<Fault>& faults() {
  static const std::vector<Fault> kFaults = {
      {"stalled PUB subscriber",
       [](Lab& lab) {
         lab.subscribe_and_stall();
         lab.publish_much();
       },
       "stalled_subscriber", node<'b'>, "bytes are unread"},
      {"stuck worker", [](Lab& lab) { lab.start_child("stuck"); }, "stuck_worker",
       [](const Lab& lab) { return lab.place("stuck"); }, "stuck"},
      {"mailbox flood",
       [](Lab& lab) {
         lab.start_child("flooded");
         for (int i = 0; i < 15; ++i)
           REQUIRE(lab.cluster.ask("a", {"cast", "flooded", "add", R"({"by": 1})"}).exit == live::done);
       },
       "mailbox_flood", [](const Lab& lab) { return lab.place("flooded"); }, "'flooded' holds 15 of 20"},
      {"child that crashes too often",
       [](Lab& lab) {
         REQUIRE(
             lab.cluster.ask("a", {"start", "broken", "--type", "counter", "--restart", "transient"}).exit ==
             live::done);
         for (int i = 0; i < 6; ++i) lab.cluster.ask("a", {"call", "broken", "crash", "{}"});
       },
       "child_failed", any, "failed: 'broken'"},
      {"wrong CURVE key",
       [](Lab& lab) {
         lab.start_outsider("w", {"--secret_key_file", lab.key("stranger.key")});
       },
       "wrong_key", node<'a'>, "encrypted for another key"},
      {"key that is not on the list",
       [](Lab& lab) {
         Names argv = {"--connect",    lab.cluster.endpoint("c"), "--key", lab.key("stranger.key"),
                       "--server-key", lab.key("cluster.pub"),    "nodes"};
         CHECK(live::run_hubctl(std::move(argv)).exit == live::nobody_answered);
       },
       "wrong_key", node<'c'>, "key refused"},
      {"config mismatch",
       [](Lab& lab) {
         auto flags = lab.member_keys();
         flags.insert(flags.end(), {"--migration", "hot_swap"});
         lab.start_outsider("other", flags);
       },
       "config_differs", any, "migration"},
      {"duplicate node name", [](Lab& lab) { lab.start_outsider("b", lab.member_keys()); }, "duplicate_name",
       any, "named 'b'"},
      {"lock held too long", [](Lab& lab) { lab.lock(); }, "lock_held", node<'a'>, "backup"},
      {"SIGSTOPped node", [](Lab& lab) { lab.cluster.pause("c"); }, "silent_node", node<'c'>,
       "does not answer"},
  };
  return kFaults;
}

bool names(const Json& findings, const Fault& fault, const Lab& lab) {
  const auto where = fault.node(lab);
  return std::any_of(findings.begin(), findings.end(), [&](const Json& one) {
    return one.at("check") == fault.check && (where.empty() || one.at("node") == where) &&
           one.at("text").get<std::string>().find(fault.text) != std::string::npos &&
           !one.at("advice").get<std::string>().empty();
  });
}

}  // namespace

TEST_CASE(
    "monitor: doctor names each planted fault within 5 s, where it is, and what to do about it, until it is "
    "mended") {
  Lab lab;
  CHECK(eventually([&] { return lab.monitor({"doctor"}).json() == Json::array(); }));
  for (const auto& fault : faults()) {
    INFO(std::string(fault.what));
    fault.plant(lab);
    Json found;
    const auto named = [&] {
      found = lab.monitor({"doctor"}).json();
      return names(found, fault, lab);
    };
    check_named_in_time(fault.what, named, found);
  }
  CHECK(lab.monitor({"doctor"}).exit == 1);
  CHECK(lab.monitor({"check", "--nagios"}).exit == 2);

  // Who has mended all sees it at once, or when nobody has tried to get in for ten seconds.
  lab.mend();
  CHECK(eventually([&] { return lab.monitor({"check", "--nagios"}).exit == 0; }, std::chrono::seconds(30)));
  CHECK(lab.monitor({"doctor"}).exit == 0);
  const auto past = lab.monitor({"doctor"}).json();
  INFO(past.dump(1));
  for (const std::string check : {"wrong_key", "silent_node", "lock_held"})
    CHECK(std::any_of(past.begin(), past.end(), [&](const Json& one) { return one.at("check") == check; }));
  // The others have looked whether c listens since, which hides nothing.
  CHECK(past.dump().find("key refused") != std::string::npos);
  for (const auto& one : past) CHECK_MESSAGE(one.at("severity") == "ok", one.dump());
}

TEST_CASE("monitor: views and doctor name a link that is cut one way within 5 s, until it is mended") {
  live::RelayLab lab;
  auto& cluster = lab.cluster();
  cluster.start(Names{"a", "b", "c"});
  REQUIRE(eventually([&] { return cluster.all_see({"a", "b", "c"}); }));
  // The relay lets in only nodes, so tools are told where each node is.
  const auto look = [&](const std::string& what) {
    const auto addresses = cluster.control("a") + "," + cluster.control("b") + "," + cluster.control("c");
    return live::run_program({live::program_path("zmq-monitor"), "--connect", addresses, "--json", what})
        .json();
  };
  REQUIRE(look("views").at("differences").empty());
  lab.cut("c", "a");
  Json told;
  const auto named = [&] {
    told = {{"views", look("views").at("differences")}, {"doctor", look("doctor")}};
    const auto& views = told["views"];
    const auto& findings = told["doctor"];
    return std::any_of(views.begin(), views.end(),
                       [](const Json& text) {
                         return text.get<std::string>().find("the path from c to a is blocked") !=
                                std::string::npos;
                       }) &&
           std::any_of(findings.begin(), findings.end(), [](const Json& one) {
             return one.at("check") == "one_way" && one.at("severity") == "critical";
           });
  };
  check_named_in_time("one-way cut", named, told);
  lab.heal("c", "a");
  CHECK(eventually([&] { return look("views").at("differences").empty(); }));
}

}  // namespace monitor_faults_test
