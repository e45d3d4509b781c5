// A durable child whose file was edited goes on under another uid. Neither its callers nor its family notice.
#include <doctest/doctest.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/ledger_cluster.hpp"

namespace renewal_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

namespace {

const std::vector<std::string> kDeclared{"s0", "s1", "s2", "s3"};
const auto& kNodes = LedgerCluster::kNodes;
constexpr std::uint64_t kSeeds = 30;

std::vector<ChildSpec> declared(const std::string& edition) {
  std::vector<ChildSpec> specs;
  specs.reserve(kDeclared.size());
  for (const auto& id : kDeclared)
    specs.push_back({.id = id, .type = "ledger", .tag = edition, .durable = true});
  return specs;
}

/// Three nodes and a client. Each declared ledger has a durable one that belongs to it.
class Shop : public LedgerCluster {
 public:
  explicit Shop(std::uint64_t seed) : LedgerCluster(seed, declared("old")) {
    for (const auto& id : kDeclared)
      cluster.start("b", {{.id = "of-" + id, .type = "ledger", .parent = id, .durable = true}});
    cluster.add_client("client", kNodes);
    comes_to_rest();
    book_on_all("a");
    comes_to_rest();
  }

  void boot_with_edited_file(const std::string& name) {
    cluster.add_node(name, kNodes, {}, [](HubConfig& config) { config.static_children = declared("new"); });
  }
  void roll_out_edited_file() {
    for (const auto& name : kNodes) {
      cluster.crash(name);
      boot_with_edited_file(name);
      comes_to_rest();
    }
  }
  void book_on_all(const std::string& caller) {
    for (const auto& id : kDeclared) track_booking(caller, id), track_booking(caller, "of-" + id);
  }
  void book_for(Duration time, const std::vector<std::string>& callers) {
    for (const auto end = cluster.now() + time; cluster.now() < end; cluster.run_for(2ms))
      for (const auto& caller : callers) book_on_all(caller);
  }
  void check_each_was_booked_once() {
    comes_to_rest();
    book_on_all("b");
    comes_to_rest();
    for (const auto& ledger : calls_) {
      CAPTURE(ledger.first);
      const auto& calls = ledger.second;
      std::set<std::size_t> places;
      for (const auto* call : calls) {
        REQUIRE_MESSAGE(call->ok(), call->error.value_or(Error{}).message);
        places.insert(std::stoul(std::string(call->answer)));
      }
      CHECK(places.size() == calls.size());
      CHECK(*places.rbegin() == calls.size());
    }
  }
  void check_edition(const std::string& edition) {
    for (const auto* node : cluster.running_nodes())
      for (const auto& id : kDeclared) CHECK(node->registry().at(id)->spec->spec.kind->tag == edition);
  }

 private:
  void track_booking(const std::string& caller, const std::string& id) {
    calls_[id].push_back(&begin_booking(caller, id, 60s));
  }

  std::map<std::string, std::vector<const Operation*>> calls_{};
};

}  // namespace

TEST_CASE("renewal: a durable child keeps its family when its edited file is applied") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Shop shop(seed);
    shop.roll_out_edited_file();
    shop.cluster.operate("a", protocol::event::OperatorAction::apply_files);
    shop.check_each_was_booked_once();
    shop.check_edition("new");
  }
}

TEST_CASE("renewal: a durable child keeps its family when all nodes come back with an edited file") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Shop shop(seed);
    for (const auto& name : kNodes) shop.cluster.crash(name);
    for (const auto& name : kNodes) shop.boot_with_edited_file(name);
    shop.book_for(60ms, kNodes);
    shop.check_each_was_booked_once();
    shop.check_edition("new");
  }
}

TEST_CASE("renewal: no call fails, and none is booked twice") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Shop shop(seed);
    shop.roll_out_edited_file();
    if (seed % 2 == 0) shop.cluster.faults().loss = shop.cluster.faults().pub_loss = 0.1;
    const std::vector<std::string> callers{"a", "b", "client"};
    shop.book_for(10ms, callers);
    shop.cluster.operate("a", protocol::event::OperatorAction::apply_files);
    shop.book_for(60ms, callers);
    shop.cluster.faults().loss = shop.cluster.faults().pub_loss = 0;
    shop.check_each_was_booked_once();
    shop.check_edition("new");
  }
}

TEST_CASE("renewal: nothing is lost when the node that applies the file dies meanwhile") {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    CAPTURE(seed);
    Shop shop(seed);
    shop.roll_out_edited_file();
    shop.cluster.operate("a", protocol::event::OperatorAction::apply_files);
    shop.book_on_all("b");
    shop.cluster.run_for(seed * 200us);
    shop.cluster.crash("a");
    shop.book_for(60ms, {"b", "c"});
    shop.check_each_was_booked_once();
  }
}

}  // namespace renewal_test
