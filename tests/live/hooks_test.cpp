// Hooks of real nodes: the audit plugin writes down what it is told, and every line is counted.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <map>
#include <set>
#include <string>

#include "core/base/hash.hpp"
#include "processhub/hooks.hpp"
#include "strategies/builtin.hpp"
#include "tests/live/support/fault_checks.hpp"
#include "tests/live/support/relay_lab.hpp"
#include "tests/live/support/states.hpp"

namespace hooks_test {

using live::eventually;
using live::Names;
using live::ProcessCluster;

namespace {

constexpr std::size_t kChildren = 1000;
const Names kSix = {"a", "b", "c", "d", "e", "f"};
const Names kThree = {"a", "b", "c"};
const Names kOther = {"d", "e", "f"};

/// How many ids a line tells of: "children_started x-1 x-2 and 998 more" of 1,000.
std::size_t ids_in(const std::string& line) {
  const auto colon = line.find(": ");
  auto rest = line.substr(colon != std::string::npos ? colon + 2 : line.find(' ') + 1);
  rest = rest.substr(0, rest.find(';'));
  std::size_t count = 0;
  const auto more = rest.find(" and ");
  if (more != std::string::npos) {
    count = std::stoul(rest.substr(more + 5));
    rest.resize(more);
  }
  return count + 1 + static_cast<std::size_t>(std::count(rest.begin(), rest.end(), ' '));
}

/// Nodes whose hooks write to a file each.
class Diaries {
 public:
  explicit Diaries(ProcessCluster& cluster) : cluster_(cluster) {
    std::string text = "[hook.diary]\nfunction = audit.write\n";
    for (const auto& event : processhub::hook_names()) text += "event = " + event + "\n";
    text += "[hook.stamp]\nfunction = audit.stamp\nevent = child_data\n";
    config_ = cluster.directory().write("hooks.ini", text);
  }

  void start(const std::string& name) {
    ::setenv("AUDIT_FILE", path(name).c_str(), 1);
    cluster_.start(name, {"--config", config_, "--plugin", live::program_path("libaudit.so")});
  }
  /// One after the other: each has joined when the next one starts.
  void start(const Names& names) {
    for (auto last = names.begin(); last != names.end(); ++last) {
      start(*last);
      REQUIRE(eventually([&] { return cluster_.all_see(Names(names.begin(), last + 1)); }));
    }
  }

  /// The lines of one hook, without the hub's id; `containing` narrows them.
  std::vector<std::string> lines(const std::string& node, const std::string& hook,
                                 const std::string& containing = {}) const {
    std::vector<std::string> out;
    std::ifstream file(path(node));
    const auto prefix = cluster_.hub_id() + " " + hook;
    for (std::string line; std::getline(file, line);) {
      const bool named = line == prefix || line.starts_with(prefix + " ");
      if (named && line.find(containing) != std::string::npos)
        out.push_back(line.substr(prefix.size() - hook.size()));
    }
    return out;
  }
  std::size_t count(const std::string& node, const std::string& hook,
                    const std::string& containing = {}) const {
    return lines(node, hook, containing).size();
  }
  std::size_t ids(const std::string& node, const std::string& hook,
                  const std::string& containing = {}) const {
    std::size_t sum = 0;
    for (const auto& line : lines(node, hook, containing)) sum += ids_in(line);
    return sum;
  }

 private:
  std::string path(const std::string& node) const {
    return (cluster_.directory().path() / (node + ".diary")).string();
  }
  ProcessCluster& cluster_;
  std::string config_{};
};

/// `hook` was told of that many children on `node`, exactly, once all lines are written.
bool told(const Diaries& diaries, const std::string& node, const std::string& hook, std::size_t ids,
          const std::string& containing = {}) {
  const bool ok = eventually([&] { return diaries.ids(node, hook, containing) >= ids; });
  CHECK_MESSAGE(diaries.ids(node, hook, containing) == ids, node, " ", hook);
  return ok;
}

/// How many of the children x-0 … the alter hook of the node that was asked to start them has had.
std::size_t stamped(const ProcessCluster& cluster) {
  live::States asked(cluster, {"b"}, 0);
  std::size_t count = 0;
  for (std::size_t i = 0; i < kChildren; ++i) {
    const auto child = asked.client().lookup("x-" + std::to_string(i)).get();
    REQUIRE_MESSAGE(child.ok(), child.error().message);
    count += child->spec.metadata == processhub::Metadata{{"audited_by", "stamp"}} ? 1 : 0;
  }
  return count;
}

/// Messages that nobody took: of many in one second the last one stands for the others.
std::size_t dead_letters(const Diaries& diaries, const std::string& node) {
  std::size_t sum = 0;
  for (const auto& line : diaries.lines(node, "dead_letter", "add to nobody")) {
    const auto many = line.find("the last of ");
    sum += many == std::string::npos ? 1 : std::stoul(line.substr(many + 12));
  }
  return sum;
}

/// How often the queue of a node was locked; it is not any more.
std::size_t locked(const Diaries& diaries, const std::string& node) {
  const auto changes = [&](const std::string& how) { return diaries.count(node, "priority_changed", how); };
  CHECK_MESSAGE(eventually([&] { return changes("from 0 to 10") == changes("from 10 to 0"); }), node);
  return changes("from 0 to 10");
}

void check_joins(const Diaries& diaries) {
  for (std::size_t n = 0; n < kSix.size(); ++n) {
    const auto& node = kSix[n];
    for (const auto& other : kSix) {
      if (other == node) continue;
      CHECK_MESSAGE(eventually([&] { return diaries.count(node, "post_cluster_join", other + "/") == 1; }),
                    node, other);
      CHECK_MESSAGE(diaries.count(node, "pre_cluster_join", other + "/") == 1, node, other);
    }
    // Once while it booted, and for each that came later when it was announced and when it was ready: that is
    // once if a node hears of both in one turn.
    const auto later = kSix.size() - n - 1;
    const auto times = locked(diaries, node);
    CHECK_MESSAGE(times >= 1 + later, node);
    CHECK_MESSAGE(times <= 1 + 2 * later, node);
  }
}

/// Because of `gone` the others worked out owners so many times: once for a death, twice for a leave, which
/// begins with giving the children away.
void check_leave(const Diaries& diaries, const Names& left, const std::string& gone, const std::string& how,
                 std::size_t times) {
  for (const auto& node : left) {
    CHECK_MESSAGE(eventually([&] { return diaries.count(node, "post_cluster_leave", gone + "/") == 1; }),
                  node);
    CHECK_MESSAGE(diaries.count(node, "post_cluster_leave", how) == 1, node);
    CHECK_MESSAGE(diaries.count(node, "pre_cluster_leave", gone + "/") == 1, node);
    const auto worked_out = [&](const std::string& hook) {
      const auto lines = diaries.lines(node, hook, "because " + gone + "/");
      return static_cast<std::size_t>(std::count_if(
          lines.begin(), lines.end(), [](const std::string& line) { return line.ends_with(" is gone"); }));
    };
    CHECK_MESSAGE(eventually([&] { return worked_out("post_redistribution") == times; }), node);
    CHECK_MESSAGE(worked_out("pre_redistribution") == times, node);
  }
}

/// Where it belongs when these nodes are there, as every node finds it.
std::string owner_of(const std::string& id, const Names& nodes) {
  processhub::HubView view;
  for (const auto& name : nodes) view.members.push_back({processhub::NodeId::of(name, 1), 1.0, {}, {}});
  const auto distribution = processhub::make_rendezvous({}).value();
  distribution->prepare(view);
  std::vector<processhub::NodeId> owners;
  distribution->owners({id, processhub::hash64(id)}, 1, owners);
  return std::string(owners.at(0).name());
}

std::string node_of(const ProcessCluster& cluster, const std::string& id) {
  const auto child = cluster.query("a", {"lookup", id});
  const std::string ref = child.at("instances").at(0).at("node");
  return ref.substr(0, ref.find('/'));
}

}  // namespace

TEST_CASE("six nodes with 1,000 children: every hook of starts, crashes, leaves and stops is counted") {
  ProcessCluster cluster;
  Diaries diaries(cluster);
  diaries.start(kSix);
  REQUIRE(eventually([&] { return cluster.all_see(kSix); }));
  check_joins(diaries);

  live::start_counters(cluster, "a", "x", kChildren);
  live::require_quiet(cluster, kChildren);
  for (const auto* hook : {"pre_children_start", "children_started", "post_children_start"})
    told(diaries, "a", hook, kChildren);
  for (const auto& node : kSix) told(diaries, node, "registry_inserted", kChildren);
  CHECK(stamped(cluster) == kChildren);

  const auto home = node_of(cluster, "x-7");
  cluster.ask("a", {"cast", "x-7", "crash", "{}"});
  CHECK(eventually([&] { return diaries.count(home, "child_restarted", "x-7") == 1; }));
  for (int crash = 0; crash < 5; ++crash) {
    REQUIRE(eventually([&] { return cluster.ask("a", {"call", "x-7", "get", "{}"}).exit == live::done; }));
    cluster.ask("a", {"cast", "x-7", "crash", "{}"});
  }
  CHECK(eventually([&] { return diaries.count(home, "child_failed", "x-7") == 1; }));
  REQUIRE(cluster.ask("a", {"restart", "x-7", "--yes"}).exit == live::done);
  live::require_quiet(cluster, kChildren);

  const auto of_f = cluster.placement("a").at("f");
  CHECK(cluster.terminate("f") == 0);
  const Names five = {"a", "b", "c", "d", "e"};
  live::require_quiet(cluster, kChildren);
  told(diaries, "f", "children_migrated", of_f);
  told(diaries, "f", "pre_children_redistribution", of_f, "from f/");
  CHECK(diaries.count("f", "hub_shutdown") == 1);
  check_leave(diaries, five, "f", "left", 2);

  const auto of_e = cluster.placement("a").at("e");
  cluster.kill("e");
  live::require_quiet(cluster, kChildren);
  const Names four = {"a", "b", "c", "d"};
  check_leave(diaries, four, "e", "is down", 1);
  std::size_t taken = 0;
  for (const auto& node : four) taken += diaries.ids(node, "pre_children_redistribution", "from e/");
  CHECK(taken == of_e);

  REQUIRE(cluster.ask("b", {"stop", "--prefix", "x", "--yes"}).exit == live::done);
  for (const auto& node : four) told(diaries, node, "registry_removed", kChildren);
}

TEST_CASE(
    "hooks of a suspicion and of a conflict: six nodes, of which each half starts the same 1,000 children") {
  live::RelayLab lab;
  auto& cluster = lab.cluster();
  Diaries diaries(cluster);
  diaries.start(kSix);
  lab.cut_between(kThree, kOther);
  live::require_quiet(cluster, kThree, 0);
  live::require_quiet(cluster, kOther, 0);
  const auto check_suspicions = [&](const Names& side, const Names& lost) {
    for (const auto& node : side)
      for (const auto& other : lost)
        CHECK_MESSAGE(diaries.count(node, "node_suspected", other + "/") == 1, node, other);
  };
  check_suspicions(kThree, kOther);
  check_suspicions(kOther, kThree);

  for (const auto* node : {"a", "d"}) live::start_counters(cluster, node, "both", kChildren);
  lab.heal_between(kThree, kOther);
  live::require_quiet(cluster, kChildren);
  // Whoever learns of the removal before the other start has seen no conflict: so it is one node that tells
  // of it, or several, and each only once.
  const auto told_of = [&] {
    std::set<std::string> children;
    for (const auto& node : kSix)
      for (const auto& line : diaries.lines(node, "child_conflict"))
        children.insert(line.substr(0, line.find(':')));
    return children.size();
  };
  CHECK(eventually([&] { return told_of() == kChildren; }));
  for (const auto& node : kSix) {
    auto lines = diaries.lines(node, "child_conflict");
    std::sort(lines.begin(), lines.end());
    CHECK_MESSAGE(std::adjacent_find(lines.begin(), lines.end()) == lines.end(), node);
  }
}

TEST_CASE(
    "hooks of a lost quorum and of messages to nobody: six nodes with 1,000 children, told once, and only "
    "where "
    "they happened") {
  live::RelayLab lab;
  auto& cluster = lab.cluster();
  cluster.set_flags({"--partition_tolerance", "static_quorum", "--partition_tolerance.quorum_size", "4",
                     "--partition_tolerance.quorum_lease", "1s"},
                    {});
  Diaries diaries(cluster);
  diaries.start(kSix);
  REQUIRE(eventually([&] { return cluster.query("a", {"status"}).at("partitioned") == false; }));
  live::start_counters(cluster, "a", "x", kChildren);
  live::require_quiet(cluster, kChildren);
  // The first nodes were too few when they booted: they had no quorum yet, and lost none.
  for (const auto& node : kSix) {
    CHECK_MESSAGE(diaries.count(node, "quorum_lost") == 0, node);
    CHECK_MESSAGE(diaries.count(node, "quorum_regained") == 0, node);
  }

  const Names large = {"a", "b", "c", "d"};
  const Names small = {"e", "f"};
  std::map<std::string, std::size_t> before;
  for (const auto& node : small) before[node] = locked(diaries, node);
  lab.cut_between(small, large);
  for (const auto& node : small) {
    CHECK_MESSAGE(eventually([&] { return diaries.count(node, "quorum_lost") == 1; }), node);
    // Locked until it has a quorum again; also for a moment because of each that is missed before that.
    const auto changes = [&](const std::string& how) { return diaries.count(node, "priority_changed", how); };
    CHECK_MESSAGE(eventually([&] { return changes("from 0 to 10") == changes("from 10 to 0") + 1; }), node);
    CHECK_MESSAGE(changes("from 0 to 10") - before[node] >= 1, node);
    CHECK_MESSAGE(changes("from 0 to 10") - before[node] <= large.size(), node);
  }
  live::require_quiet(cluster, large, kChildren);
  lab.heal_between(small, large);
  for (const auto& node : small)
    CHECK_MESSAGE(eventually([&] { return diaries.count(node, "quorum_regained") == 1; }), node);
  live::require_quiet(cluster, kChildren);
  for (const auto& node : small) {
    CHECK_MESSAGE(diaries.count(node, "quorum_lost") == 1, node);
    locked(diaries, node);
  }
  for (const auto& node : large) {
    CHECK_MESSAGE(diaries.count(node, "quorum_lost") == 0, node);
    for (const auto& lost : small)
      CHECK_MESSAGE(diaries.count(node, "node_suspected", lost + "/") == 1, node, lost);
  }

  live::States to_b(cluster, {"b"}, 0);
  for (std::size_t i = 0; i < kChildren; ++i)
    REQUIRE(to_b.client().cast("nobody", counter_messages::Add{1}).ok());
  CHECK(eventually([&] { return dead_letters(diaries, "b") >= kChildren; }));
  CHECK(dead_letters(diaries, "b") == kChildren);
  for (const auto& node : kSix)
    if (node != "b") CHECK_MESSAGE(diaries.count(node, "dead_letter") == 0, node);
}

TEST_CASE(
    "a start that reaches a node when a newer one, the sixth, owns the children is passed on, and the hook "
    "tells so") {
  const Names five = {"a", "b", "c", "d", "e"};
  live::RelayLab lab;
  auto& cluster = lab.cluster();
  cluster.set_flags({"--suspect_after", "10s"}, {});
  Diaries diaries(cluster);
  diaries.start(five);

  // What a says to b arrives after f has come, and the others do not tell it before.
  const Names others = {"a", "c", "d", "e"};
  lab.cut_from(others, {"b"});
  live::Process start({{live::program_path("hubctl"), "--connect", cluster.control("a"), "start", "x",
                        "--count", std::to_string(kChildren), "--type", "counter"},
                       cluster.directory().path() / "start.log",
                       {},
                       false,
                       {}});
  REQUIRE(eventually([&] { return cluster.query("a", {"list"}).size() == kChildren; }));
  diaries.start("f");
  REQUIRE(eventually([&] { return live::state_of(cluster, "b", "f") == "up"; }));
  lab.heal_from(others, {"b"});
  CHECK(start.wait_exit(std::chrono::seconds(30)) == live::done);
  live::require_quiet(cluster, kChildren);
  // Those that a meant for b, and that belong to f: b got them when it knew f already.
  std::size_t passed_on = 0;
  for (std::size_t i = 0; i < kChildren; ++i) {
    const auto id = "x-" + std::to_string(i);
    passed_on += owner_of(id, five) == "b" && owner_of(id, kSix) == "f" ? 1 : 0;
  }
  REQUIRE(passed_on > 0);
  told(diaries, "b", "forwarded_migration", passed_on, "to f/");
  CHECK(diaries.ids("b", "forwarded_migration") == passed_on);
  for (const auto& node : kSix)
    if (node != "b") CHECK_MESSAGE(diaries.count(node, "forwarded_migration") == 0, node);
}

}  // namespace hooks_test
