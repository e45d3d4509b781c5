// examples/checkout on three real nodes, under faults and a rolling upgrade that inserts a step. `tools/dev
// soak` runs it for longer: PH_CHECKOUT_SECONDS.
#include <doctest/doctest.h>

#include <atomic>
#include <deque>
#include <fstream>
#include <iostream>
#include <map>
#include <set>
#include <thread>

#include "examples/checkout/checkout.hpp"
#include "processhub/client.hpp"
#include "tests/live/store/postgresql_server.hpp"
#include "tests/live/support/relay_lab.hpp"

namespace checkout_soak_test {

using namespace postgresql_test;
using live::Names;

constexpr std::int64_t kStock = 1'000'000;
constexpr std::size_t kItems = 5;

std::string id_of(std::size_t number) { return "checkout/" + std::to_string(number); }
/// Some items are sold out, and some prices are declined.
Order order_of(std::size_t number) {
  return {std::to_string(number % 31 == 0 ? kItems : number % kItems),
          number % 13 == 0 ? 200'000 : static_cast<std::int64_t>(1 + number % 999)};
}

/// Places orders on a thread of its own, and repeats each request until it is stored.
class Customer {
 public:
  explicit Customer(const Names& endpoints)
      : client_(std::move(ph::Client::connect({.nodes = endpoints}).value())) {
    for (std::size_t item = 0; item < kItems; ++item)
      REQUIRE(client_.call("stock/" + std::to_string(item), Restock{kStock}).get());
    thread_ = std::jthread([this](const std::stop_token& stop) {
      while (!stop.stop_requested()) place_some();
    });
  }
  void await_progress() const {
    REQUIRE(eventually([&, enough = placed_ + 60] { return placed_ > enough; }, 120s));
  }
  void stop() { thread_ = {}; }

  /// Without a call to any workflow, which would wake one that was forgotten.
  std::set<std::uint32_t> await_ends() {
    std::set<std::uint32_t> versions;
    REQUIRE(eventually(
        [&] {
          std::size_t ended = 0;
          ph::FindOptions all{.limit = ph::kMaxFindLimit};
          do {
            const auto page = client_.find<ph::WorkflowView>("checkout", all).get();
            if (!page) return false;
            for (const auto& row : page->rows) {
              ended += row.view.status > ph::WorkflowStatus::blocked ? 1 : 0;
              if (row.view.status == ph::WorkflowStatus::completed) versions.insert(row.view.version);
            }
            all.after = page->next;
          } while (!all.after.empty());
          return ended == placed_;
        },
        180s));
    return versions;
  }

  /// Only the approval of an order that has failed without taking it is one.
  void check_dead_letter(const live::Json& letter) {
    INFO(letter.dump());
    CHECK(letter.at("message") == "approve");
    CHECK((letter.at("tag").get<std::string>().starts_with("ph.untaken-") ||
           letter.at("error").get<std::string>().ends_with("' has ended")));
    const auto result =
        client_.call<Receipt>(letter.at("to").get<std::string>(), ph::WorkflowResult{}, 60s).get();
    CHECK((!result && result.error().answered));
  }

  void audit(const std::filesystem::path& payments) {
    std::map<std::string, std::map<std::string, std::set<std::int64_t>>> charged;  // by order and key
    for (const auto& file : std::filesystem::directory_iterator(payments)) {
      std::ifstream lines(file.path());
      std::string order;
      for (std::int64_t cents = 0; lines >> order >> cents;)
        charged[order][file.path().filename()].insert(cents);
    }
    std::map<std::string, std::int64_t> sold;
    std::map<std::string, std::size_t> outcomes;
    constexpr std::size_t kInFlight = 100;
    std::deque<ph::Future<Receipt>> open;
    for (std::size_t number = 0, asked = 0; number < placed_; ++number, open.pop_front()) {
      for (; asked < placed_ && open.size() < kInFlight; ++asked)
        open.push_back(client_.call(id_of(asked), order_of(asked), 60s));
      const auto order = order_of(number);
      const auto receipt = open.front().get();
      ++outcomes[receipt ? "paid" : receipt.error().reason];
      sold[order.item] += receipt ? 1 : 0;
      decltype(charged)::mapped_type expected;
      if (receipt) expected[receipt->payment] = {order.cents};
      if (charged[id_of(number)] != expected)
        FAIL_CHECK(id_of(number) << " has " << charged[id_of(number)].size() << " payment keys");
    }
    for (const auto& [outcome, count] : outcomes) std::cout << count << " orders: " << outcome << '\n';
    CHECK(!outcomes.contains(""));
    for (std::size_t item = 0; item < kItems; ++item)
      CHECK(client_.call("stock/" + std::to_string(item), Restock{0}, 60s).get().value() ==
            kStock - sold[std::to_string(item)]);
  }

 private:
  /// One order at a time is awaited to its end, which limits the rate.
  void place_some() {
    constexpr std::size_t kAtOnce = 20;
    std::deque<std::pair<std::size_t, ph::Future<void>>> open;
    for (auto number = placed_.load(); open.size() < kAtOnce; ++number)
      open.emplace_back(number, client_.send(id_of(number), order_of(number)));
    for (auto& [number, sent] : open) {
      while (!sent.get()) sent = client_.send(id_of(number), order_of(number));
      if (number % 10 != 9) static_cast<void>(client_.send(id_of(number), Approve{}));
    }
    client_.call(id_of(placed_), order_of(placed_), 200ms).get().ignore();
    placed_ += kAtOnce;
  }

  ph::Client client_;
  std::atomic<std::size_t> placed_{0};
  std::jthread thread_{};
};

class Soak {
 public:
  explicit Soak(Server* server) : server_(server) {
    deploy(1);
    cluster_.start(names_);
    await_all();
    Names endpoints;
    for (const auto& name : names_) endpoints.push_back(cluster_.control(name));
    customer_.emplace(endpoints);
  }

  void run() {
    disturb_for_half_of_the_time();
    deploy(2);
    for (const auto& name : names_) {
      REQUIRE(cluster_.terminate(name) == 0);
      cluster_.start(name);
      await_all();
    }
    disturb_for_half_of_the_time();
    customer_->stop();
    CHECK(customer_->await_ends() == std::set<std::uint32_t>{1, 2});
    REQUIRE(eventually([&] { return cluster_.query("a", {"messages"}) == live::Json::array(); }, 60s));
    for (const auto& letter : cluster_.query("a", {"messages", "--dead"}))
      customer_->check_dead_letter(letter);
    customer_->audit(folder_ / "payments");
  }

 private:
  void deploy(int version) {
    const auto store =
        server_ != nullptr ? server_->where("checkout") : "sqlite:" + (folder_ / "checkout.db").string();
    const auto file = cluster_.directory().write(
        "checkout.ini",
        "send_backoff = 50ms\nsend_attempts = 30\n[plugin.checkout]\napproval_time = 7s\npayments = " +
            (folder_ / "payments").string() + "\nversion = " + std::to_string(version) + "\n");
    cluster_.set_flags({"--config", file, "--plugin", live::program_path("libcheckout.so"), "--store", store},
                       {});
  }
  void await_all() {
    REQUIRE(eventually([&] { return cluster_.all_see(names_); }, 60s));
    if (customer_) customer_->await_progress();
  }

  void disturb_for_half_of_the_time() {
    const auto end =
        live::Clock::now() + std::chrono::seconds(live::from_environment("PH_CHECKOUT_SECONDS", 0)) / 2;
    for (bool first = true; first || live::Clock::now() < end; first = false) {
      const auto& victim = names_[rounds_++ % names_.size()];
      const auto killed = rounds_ % 2 == 0 ? names_ : Names{victim};
      for (const auto& name : killed) cluster_.kill(name);
      cluster_.start(killed);
      await_all();
      partition(victim);
      if (server_ != nullptr) crash_postgresql();
    }
  }
  void partition(const std::string& alone) {
    auto others = names_;
    std::erase(others, alone);
    lab_.cut_between({alone}, others);
    REQUIRE(
        eventually([&] { return cluster_.query(others.front(), {"nodes"}).size() == others.size(); }, 60s));
    lab_.heal_between({alone}, others);
    await_all();
  }
  /// The server ends all its processes, and recovers from its log.
  void crash_postgresql() {
    const auto pid =
        server_->sql("SELECT max(pid) FROM pg_stat_activity WHERE application_name = 'processhub'");
    REQUIRE(::kill(std::stoi(pid), SIGKILL) == 0);
    await_all();
  }

  const Names names_{"a", "b", "c"};
  Server* server_;
  live::RelayLab lab_{};
  live::ProcessCluster& cluster_ = lab_.cluster();
  const std::filesystem::path folder_ = cluster_.directory().path();
  std::optional<Customer> customer_{};
  std::size_t rounds_ = 0;
};

TEST_CASE("checkout: every order ends, and money and stock are exact under faults, on sqlite") {
  Soak(nullptr).run();
}

TEST_CASE("checkout: every order ends, and money and stock are exact under faults, on postgresql" *
          doctest::skip(!is_here())) {
  Server server;
  server.add_database("checkout");
  Soak(&server).run();
}

}  // namespace checkout_soak_test
