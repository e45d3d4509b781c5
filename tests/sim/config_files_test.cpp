// Generated operator programs: files are edited, nodes restart with one seed or under new names, and children
// are stopped by hand. Their rule: once all nodes have the same file and it is applied, the cluster runs what
// the file says. PH_FILE_PROGRAMS=FROM:COUNT runs other seeds.
#include <cstdlib>
#include <set>

#include "tests/sim/promises/probe_cluster.hpp"

namespace config_files_test {

using namespace probe_cluster;
using protocol::event::OperatorAction;
using File = std::map<std::string, int>;  ///< the argument of each section

bool is_durable(const std::string& id) { return id.starts_with("durable"); }

ChildSpec spec_of(const std::string& id, int argument) {
  return {.id = id, .type = "probe", .args = argument, .durable = is_durable(id)};
}

struct Habits {
  std::size_t hosts = 2;
  bool one_seed = false;
  bool new_names = false;
  bool follow_files = false;
};

/// The hosts keep their addresses.
struct Site {
  Site(const Habits& chosen, File first) : habits(chosen), file(std::move(first)) {
    for (std::size_t host = 0; host < habits.hosts; ++host) hosts.push_back("h" + std::to_string(host));
    names.resize(hosts.size());
    for (std::size_t host = 0; host < hosts.size(); ++host) boot(host);
    settle();
  }

  void boot(std::size_t host) {
    ++boots;  // new names sort in no order, and have the form of a default name
    names[host] = habits.new_names
                      ? "n" + std::to_string(boots * 37 % 101) + "-" + std::to_string(boots) + "-1"
                      : hosts[host];
    cluster.add_node(names[host], habits.one_seed ? Names{hosts[0]} : hosts, hosts[host],
                     [&](HubConfig& config) {
                       for (const auto& [id, argument] : file)
                         config.static_children.push_back(spec_of(id, argument));
                       config.follow_files = habits.follow_files;
                     });
  }
  void end(std::size_t host, bool crashes = false) {
    if (crashes) return cluster.crash(names[host]);
    cluster.leave(names[host]);
    REQUIRE(cluster.run_until([&] { return !cluster.node(names[host]).running(); }, 1min));
  }
  void restart(std::size_t host, bool crashes = false) {
    end(host, crashes);
    boot(host);
    settle();
  }
  void roll() {
    for (std::size_t host = 0; host < hosts.size(); ++host) restart(host);
  }
  void settle() { cluster.run_for(15s); }
  void apply() {
    for (const auto* node : cluster.running_nodes())
      cluster.operate(node->name(), OperatorAction::apply_files);
    settle();
  }
  bool stop(const std::string& id) {
    const auto& stop = cluster.stop(names[0], protocol::event::Select::ids, {id}, {}, is_durable(id));
    return lab.outcome(stop) == "ok" && stop.stopped;
  }
  /// The argument of the running child; -1: there is none.
  int argument_of(const std::string& id) {
    const auto& registry = cluster.running_nodes().front()->registry();
    if (!registry.contains(id) || lab.runs_on(id).size() != 1) return -1;
    return decode<int>(registry.at(id)->spec->spec.kind->args.bytes()).value();
  }

  Habits habits;
  File file;
  Names hosts{};
  Names names{};
  int boots = 0;
  ProbeCluster lab{{.nodes = {}}};
  SimCluster& cluster = lab.cluster;
};

class Program {
 public:
  explicit Program(std::uint64_t seed) : rng_(seed) {}

  void play() {
    REQUIRE(site_.lab.outcome(site_.cluster.start(site_.names[0], {spec_of("other", 7)})) == "ok");
    for (auto rounds = 1 + rng_.below(3); rounds > 0; --rounds) {
      if (rng_.chance(0.5)) stop_by_hand();
      for (auto steps = rng_.below(5); steps > 0; --steps)
        rng_.chance(0.5) ? edit() : restart(rng_.below(site_.hosts.size()));
      const auto first = rng_.below(site_.hosts.size());
      for (std::size_t host = 0; host < site_.hosts.size(); ++host)
        restart((first + host) % site_.hosts.size());
      if (site_.habits.follow_files) audit();
      site_.apply();
      audit();
    }
  }

 private:
  const std::string& draw_id() { return kIds.at(rng_.below(kIds.size())); }
  void edit() {
    const auto& id = draw_id();
    rng_.chance(0.3) ? static_cast<void>(site_.file.erase(id)) : static_cast<void>(site_.file[id] = ++edits_);
    log_ += " edit:" + id + (site_.file.contains(id) ? "" : ":removed");
  }
  void restart(std::size_t host) {
    const bool crashes = rng_.chance(0.2);
    log_ += (crashes ? " crash:" : " restart:") + std::to_string(host);
    site_.restart(host, crashes);
  }
  void stop_by_hand() {
    const auto& id = draw_id();
    if (!site_.file.contains(id) || !site_.stop(id)) return;
    log_ += " stop:" + id;
    stopped_[id] = site_.file[id];
    has_state_.erase(id);
  }
  void audit() {
    const auto& habits = site_.habits;
    INFO(habits.hosts, " hosts, one_seed ", habits.one_seed, ", new_names ", habits.new_names,
         ", follow_files ", habits.follow_files, ":", log_);
    CHECK(site_.argument_of("other") == 7);
    for (const auto& id : kIds) {
      CAPTURE(id);
      const auto section = site_.file.find(id);
      if (has_state_.contains(id)) CHECK(site_.lab.read(site_.names[0], id) == "kept");
      if (section == site_.file.end() && is_durable(id)) continue;
      const bool runs = section != site_.file.end() && stopped_[id] != section->second;
      REQUIRE(site_.argument_of(id) == (runs ? section->second : -1));
      if (runs && is_durable(id) && has_state_.insert(id).second)
        REQUIRE(site_.lab.outcome(site_.lab.call(site_.names[0], id, Append{"kept"})) == "ok");
    }
    log_ += " audit";
  }

  inline static const Names kIds{"a", "b", "c", "durable"};
  Rng rng_;
  Site site_{{2 + rng_.below(2), rng_.chance(0.6), rng_.chance(0.5), rng_.chance(0.4)},
             {{"a", 1}, {"b", 1}, {"durable", 1}}};
  int edits_ = 1;
  File stopped_{};  ///< with the argument of the section at that time
  std::set<std::string> has_state_{};
  std::string log_{};
};

TEST_CASE("config files: generated programs run what the files say") {
  std::uint64_t from = 1;
  std::uint64_t count = 300;
  if (const char* wanted = std::getenv("PH_FILE_PROGRAMS")) {  // NOLINT(concurrency-mt-unsafe): one thread
    char* rest = nullptr;
    from = std::strtoull(wanted, &rest, 10);
    REQUIRE(*rest == ':');
    count = std::strtoull(rest + 1, nullptr, 10);
  }
  for (auto seed = from; seed < from + count; ++seed) {
    CAPTURE(seed);
    Program(seed).play();
  }
}

TEST_CASE("config files: an apply that removes two rivals is no stop by hand") {
  Site site({.one_seed = true, .follow_files = true}, {{"a", 1}, {"b", 1}});
  site.file["b"] = 2;
  site.restart(0, true);
  site.roll();
  CHECK(site.argument_of("b") == 2);
}

TEST_CASE("config files: a seed that boots alone neither loses an edit nor revives a stopped child") {
  Site site({.one_seed = true}, {{"a", 1}, {"b", 1}});
  REQUIRE(site.stop("b"));
  site.file["a"] = 2;
  site.roll();
  CHECK(site.argument_of("b") == -1);
  site.apply();
  CHECK(site.argument_of("a") == 2);
  REQUIRE(site.lab.outcome(site.cluster.start(site.names[1], {spec_of("b", 1)})) == "ok");
  site.roll();
  CHECK(site.argument_of("b") == 1);  // it was started by hand
}

TEST_CASE("config files: an absent node does not count as a removed section") {
  for (const bool crashes : {false, true}) {
    Site site({.hosts = 3, .follow_files = true}, {{"a", 1}});
    site.file.clear();
    site.restart(0);
    site.restart(1);
    site.end(2, crashes);
    site.settle();
    site.apply();
    CHECK(site.argument_of("a") == 1);
    site.boot(2);
    site.settle();
    CHECK(site.argument_of("a") == -1);
  }
}

TEST_CASE("config files: nor does a node that has left before the others restart") {
  for (const bool new_names : {false, true}) {
    for (const bool crashes : {false, true}) {
      Site site({.hosts = 3, .new_names = new_names, .follow_files = true}, {{"a", 1}, {"durable", 1}});
      site.file.clear();
      site.restart(2);
      site.end(1, crashes);
      site.settle();
      for (const std::size_t host : {0U, 2U, 0U}) {
        site.restart(host);
        site.apply();
        CHECK(site.argument_of("a") == 1);
        CHECK(site.argument_of("durable") == 1);
      }
    }
  }
}

TEST_CASE("config files: a stop by hand holds although an earlier edit is not applied") {
  Site site({}, {{"a", 1}});
  site.file["a"] = 2;
  site.roll();
  REQUIRE(site.stop("a"));
  site.settle();
  site.roll();
  CHECK(site.argument_of("a") == -1);
}

TEST_CASE("config files: a stop holds for a durable child that a lone seed has started after an edit") {
  Site site({.one_seed = true, .new_names = true}, {{"durable", 1}});
  REQUIRE(site.stop("durable"));
  site.file["durable"] = 2;
  site.roll();
  REQUIRE(site.argument_of("durable") == 2);
  REQUIRE(site.stop("durable"));
  site.roll();
  CHECK(site.argument_of("durable") == -1);
}

TEST_CASE("config files: neither follow_files nor an apply erases a durable child whose section is removed") {
  Site site({.follow_files = true}, {{"durable", 1}});
  site.file.clear();
  site.roll();
  CHECK(site.argument_of("durable") == 1);
  site.apply();
  CHECK(site.argument_of("durable") == 1);
}

}  // namespace config_files_test
