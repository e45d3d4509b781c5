// Durable children under load while nodes are killed: no call fails, none waits for a timer, the sums are
// right. PH_KILL_SEEDS says how many histories.
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "processhub/testing.hpp"
#include "tests/support/sanitized.hpp"

namespace testing_kit_kills_test {

namespace ph = processhub;
using namespace std::chrono_literals;

namespace {

struct Book {
  PROCESSHUB_FIELDS()
};
struct Note {
  PROCESSHUB_FIELDS()
};
struct Poison {
  PROCESSHUB_FIELDS()
};

struct Ledger : ph::Worker {
  static void handlers(ph::Handlers<Ledger>& h) {
    h.on<&Ledger::book>().on<&Ledger::note>().on<&Ledger::poison>();
  }
  std::int64_t& state() { return booked; }
  std::int64_t book(const Book&) { return ++booked; }
  void note(const Note&) {}
  void poison(const Poison&) const { poisoned = true; }  // saves nothing: no later life knows its answer
  std::int64_t booked = 0;
  mutable bool poisoned = false;
};

/// Five nodes, and clients with one call in flight each. Casts between the calls make them drain a way before
/// they take another.
class Bank {
 public:
  explicit Bank(std::uint64_t seed)
      : random_(seed),
        cluster_({.seed = seed,
                  .types = ph::WorkerTypes{}.add<Ledger>("ledger"),
                  .faults = "delay_max=20ms",
                  .trace_lines = 0}) {
    cluster_.add_nodes(nodes_);
    REQUIRE(cluster_.settle());
    for (int i = 0; i < 10; ++i) {
      const auto id = "ledger-" + std::to_string(i);
      REQUIRE(cluster_.ensure("a", {{.id = id, .type = "ledger", .durable = true}}));
      booked_[id] = 0;
    }
    for (const auto* name : {"ann", "ben", "cat", "dan"})
      cluster_.add_client(clients_.emplace_back(Client{name}).name);
  }

  const std::string& any_node() { return nodes_[random_() % nodes_.size()]; }
  ph::Duration up_to(ph::Duration most) { return ph::Duration(random_() % most.count()); }
  ph::testing::Cluster& cluster() { return cluster_; }

  void work_for(ph::Duration time) {
    for (const auto until = cluster_.now() + time; cluster_.now() < until; cluster_.run_for(5ms))
      for (auto& client : clients_)
        if (is_free(client)) book(client);
  }

  void audit() {
    const auto is_done = [this](Client& client) { return is_free(client); };
    REQUIRE(cluster_.run_until([&] { return std::ranges::all_of(clients_, is_done); }, 20s));
    REQUIRE(cluster_.settle());
    for (const auto& [id, booked] : booked_) CHECK(cluster_.worker<Ledger>(id)->booked == booked);
    CHECK(cluster_.check());
  }

 private:
  struct Client {
    std::string name{};
    std::optional<ph::testing::Pending<std::int64_t>> call{};
    ph::Time since{};
  };

  void book(Client& client) {
    const auto any_ledger = [this] { return std::next(booked_.begin(), random_() % booked_.size()); };
    CHECK(cluster_.cast(client.name, any_ledger()->first, Note{}));
    auto& [id, booked] = *any_ledger();
    ++booked;
    client.call = cluster_.begin_call<std::int64_t>(client.name, id, Book{}, 10s);
    client.since = cluster_.now();
  }

  bool is_free(Client& client) {
    if (!client.call) return true;
    if (!client.call->ready()) return false;
    const auto& answer = client.call->result();
    REQUIRE_MESSAGE(answer.ok(), answer.error().message);
    const auto took_ms = (cluster_.now() - client.since) / 1ms;
    REQUIRE(took_ms < 1'000);
    client.call.reset();
    return true;
  }

  const std::vector<std::string> nodes_{"a", "b", "c", "d", "e"};
  std::mt19937_64 random_;
  ph::testing::Cluster cluster_;
  std::vector<Client> clients_{};
  std::map<std::string, std::int64_t> booked_{};
};

std::uint64_t seeds() {
  const char* text = std::getenv("PH_KILL_SEEDS");
  return text != nullptr ? std::strtoull(text, nullptr, 10) : ph::kSanitized ? 10 : 100;
}

void kill_every_two_seconds(std::uint64_t seed) {
  CAPTURE(seed);
  Bank bank(seed);
  bank.work_for(300ms);
  for (int round = 0; round < 3; ++round) {
    const auto node = bank.any_node();
    bank.cluster().crash(node);
    // No process starts sooner, and it has met all before the next one dies.
    const auto away = 100ms + bank.up_to(1'600ms);
    bank.work_for(away);
    bank.cluster().restart(node);
    bank.work_for(2s - away);
  }
  bank.audit();
}

}  // namespace

TEST_CASE("kills: every two seconds a node dies, and every call to a durable child is answered, once") {
  for (std::uint64_t seed = 1; seed <= seeds(); ++seed) kill_every_two_seconds(seed);
}

TEST_CASE("kills: calls do not wait for a dead node that a peer has vouched for just before") {
  kill_every_two_seconds(6831);
}

TEST_CASE("kills: a node dies while children move to it, and every call is answered, once") {
  for (std::uint64_t seed = 1; seed <= seeds(); ++seed) {
    CAPTURE(seed);
    Bank bank(seed);
    bank.work_for(300ms);
    bank.cluster().add_node("f");
    bank.work_for(bank.up_to(600ms));
    bank.cluster().crash("f");
    bank.work_for(500ms);
    bank.audit();
  }
}

TEST_CASE("kills: a call that is in flight at two deaths goes to no third node") {
  for (const std::string caller : {"keeper", "client"}) {
    CAPTURE(caller);
    ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Ledger>("ledger")});
    cluster.add_node("keeper", [](ph::HubConfig& config) { config.weight = 0; });
    cluster.add_client("client");
    cluster.add_nodes({"a", "b", "c"});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.ensure("keeper", {{.id = "ada", .type = "ledger", .durable = true}}));
    const auto call = cluster.begin_call<void>(caller, "ada", Poison{}, 30s);
    for (int deaths = 0; deaths < 2; ++deaths) {
      const auto has_it = [&] {
        const auto* ledger = cluster.worker<Ledger>("ada");
        return ledger != nullptr && ledger->poisoned;
      };
      REQUIRE(cluster.run_until(has_it, 5s));
      REQUIRE(!call.ready());
      cluster.crash(cluster.runs_on("ada").at(0));  // before its answer has left
    }
    REQUIRE(cluster.run_until([&] { return call.ready(); }, 5s));
    CHECK(call.result().error().code == ph::ErrorCode::unknown);
    REQUIRE(cluster.settle());
    CHECK(!cluster.worker<Ledger>("ada")->poisoned);
  }
}

}  // namespace testing_kit_kills_test
