// Callers that are killed and repeat their keyed requests, against nodes that are killed too: every total
// must be exact, and every view must equal its state. `tools/dev soak` runs it for PH_KEYS_SECONDS.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/live/store/either_store.hpp"
#include "tests/support/tab_messages.hpp"

namespace keyed_callers_test {

using namespace postgresql_test;

namespace {

using Bills = std::map<std::string, tabs::Bill>;

std::string lines_of(const Bills& bills, const std::string& status = {}) {
  std::string lines;
  for (const auto& [id, bill] : bills)
    if (status.empty() || bill.status == status)
      lines += fmt::format("{} {} {}\n", id, bill.cents, bill.charges);
  return lines;
}

/// The processes that make the requests of one name, one after the other.
class Caller {
 public:
  Caller(std::string name, const live::ProcessCluster& cluster) : name_(std::move(name)), cluster_(cluster) {}

  /// The next process repeats the open round, and the two before it.
  void restart() { start(std::max<std::int64_t>(kill() - 2, 0), INT64_MAX); }

  void await_progress() {
    while (read_round(1ms)) {
    }
    for (const auto enough = sums_.size() + 3; sums_.size() < enough;) REQUIRE(read_round(60s));
  }

  /// Completes the open round, and adds all requests to `bills`. Returns their number.
  std::int64_t finish(Bills& bills) {
    const auto open = kill();
    start(open, open + 1);
    REQUIRE(read_round(60s));
    const auto requests = std::ssize(sums_) * tabs::kRequestsInRound;
    for (std::int64_t n = 0; n < requests; ++n) {
      auto& bill = bills[tabs::tab_of(n)];
      bill.cents += tabs::cents_of(n);
      ++bill.charges;
    }
    return requests;
  }

 private:
  void start(std::int64_t first, std::int64_t end) {
    live::Program program{
        {live::program_path("keyed_caller"), name_, std::to_string(first), std::to_string(end)}};
    for (const auto& node : cluster_.names()) program.argv.push_back(cluster_.control(node));
    process_.emplace(program);
  }

  /// Returns the first round that is not known to be complete.
  std::int64_t kill() {
    if (!process_) return 0;
    REQUIRE(process_->running());
    process_->send_signal(SIGKILL);
    while (read_round(60s)) {
    }
    return std::ssize(sums_);
  }

  bool read_round(live::Millis limit) {
    const auto line = process_->read_line(limit);
    if (!line) return false;
    const auto& first_time = sums_.try_emplace(std::stoll(*line), *line).first->second;
    REQUIRE(*line == first_time);
    return true;
  }

  const std::string name_;
  const live::ProcessCluster& cluster_;
  std::optional<Process> process_{};
  std::map<std::int64_t, std::string> sums_{};  ///< of the answers, by round
};

class KeyedSoak {
 public:
  explicit KeyedSoak(Database database) : store_(database) {
    cluster_.set_flags({"--plugin", live::program_path("libtabs.so"), "--store", store_.address()}, {});
    cluster_.start(names_);
    for (const auto* name : {"x", "y", "z"}) callers_.emplace_back(name, cluster_);
  }

  void run() {
    const auto end = live::Clock::now() + std::chrono::seconds(live::from_environment("PH_KEYS_SECONDS", 0));
    restart_callers();
    std::size_t kills = 0;
    for (; kills < 4 || live::Clock::now() < end; ++kills) {
      kills % 10 == 2 ? kill_all_nodes() : kill_node(names_[kills % names_.size()]);
      restart_callers();
    }
    Bills expected;
    std::int64_t requests = 0;
    for (auto& caller : callers_) requests += caller.finish(expected);
    REQUIRE(
        eventually([&] { return store_.sql("SELECT count(*) FROM processhub_messages") == "0\n"; }, 120s));
    CHECK(store_.sql("SELECT count(*) FROM processhub_dead_letters") == "0\n");
    CHECK(std::stoll(store_.sql("SELECT count(*) FROM processhub_keys")) == requests);
    audit(expected);
    MESSAGE(requests << " requests, " << kills << " rounds of kills");
  }

 private:
  void restart_callers() {
    for (auto& caller : callers_) caller.restart();
    for (auto& caller : callers_) caller.await_progress();
  }

  /// One caller dies with the node, and the others go on.
  void kill_node(const std::string& name) {
    cluster_.kill(name);
    callers_.front().restart();
    for (auto& caller : callers_) caller.await_progress();
    cluster_.start(std::vector{name});
  }

  void kill_all_nodes() {
    for (const auto& name : names_) cluster_.process(name).send_signal(SIGKILL);
    for (const auto& name : names_) cluster_.kill(name);
    cluster_.start(names_);
  }

  static Bills find_all(processhub::Client& client, processhub::FindOptions options) {
    Bills found;
    options.timeout = 60s;
    do {
      const auto page = client.find<tabs::Bill>("tab", options).get().value();
      for (const auto& row : page.rows) REQUIRE(found.emplace(row.id, row.view).second);
      options.after = page.next;
    } while (!options.after.empty());
    return found;
  }

  /// The views are read first, because an activation could repair them.
  void audit(const Bills& expected) const {
    auto client = processhub::Client::connect({.nodes = {cluster_.control("a")}}).value();
    CHECK(store_.sql("SELECT id || ' ' || (value ->> 'cents') || ' ' || (value ->> 'charges') "
                     "FROM processhub_views ORDER BY id") == lines_of(expected));
    CHECK(lines_of(find_all(client, {})) == lines_of(expected));
    const auto odd = find_all(client, {.equal = {{"status", "odd"}}, .limit = 17});
    std::map<std::string, processhub::Future<tabs::Bill>> asked;
    for (const auto& [id, bill] : expected) asked.emplace(id, client.call(id, tabs::GetBill{}, 60s));
    Bills states;
    for (const auto& [id, answer] : asked) states[id] = answer.get().value();
    CHECK(lines_of(states) == lines_of(expected));
    CHECK(lines_of(odd) == lines_of(states, "odd"));
  }

  const std::vector<std::string> names_{"a", "b", "c"};
  EitherStore store_;
  live::ProcessCluster cluster_{"probe"};
  std::list<Caller> callers_{};
};

}  // namespace

TEST_CASE("keyed callers: totals and views are exact when callers and nodes are killed, on sqlite") {
  KeyedSoak(Database::sqlite).run();
}

TEST_CASE("keyed callers: totals and views are exact when callers and nodes are killed, on postgresql" *
          doctest::skip(!is_here())) {
  KeyedSoak(Database::postgresql).run();
}

}  // namespace keyed_callers_test
