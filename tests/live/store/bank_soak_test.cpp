// examples/bank on five real nodes under faults: every balance must be exact. `tools/dev soak` runs it with
// more accounts and for longer: PH_BANK_ACCOUNTS and PH_BANK_SECONDS.
#include <doctest/doctest.h>

#include <atomic>
#include <deque>
#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <random>
#include <thread>
#include <vector>

#include "examples/bank/bank.hpp"
#include "tests/live/store/postgresql_server.hpp"
#include "tests/live/support/relay_lab.hpp"

namespace bank_soak_test {

using namespace postgresql_test;
using live::from_environment;
using live::Names;

namespace {

constexpr std::int64_t kOpeningBalance = 1'000'000;
constexpr std::size_t kInFlight = 200;
constexpr auto kCallTimeout = 60s;

/// Makes random transfers on a thread of its own. An account is in one open transfer at most, and in none
/// after one whose outcome is unknown, so that the audit can tell that outcome from the balances.
class Teller {
 public:
  Teller(const Names& endpoints, std::size_t accounts)
      : client_(std::move(ph::Client::connect({.nodes = endpoints}).value())),
        balances_(accounts, kOpeningBalance),
        is_busy_(accounts) {
    for (const auto cents : ask_all(Deposit{kOpeningBalance})) REQUIRE(cents == kOpeningBalance);
    thread_ = std::jthread([this](const std::stop_token& stop) { work(stop); });
  }

  void await_answers() const {
    REQUIRE(
        eventually([&, enough = answered_ + 2 * kInFlight] { return answered_ > enough; }, 2 * kCallTimeout));
  }
  std::size_t failed() const { return failed_; }

  void stop() {
    thread_ = {};
    std::cout << answered_ << " transfers, " << failed_ << " failed\n";
    for (const auto& [error, count] : errors_) std::cout << count << " times " << error << "\n";
  }

  /// When no message waits any more.
  void audit() {
    const auto actual = ask_all(Get{});
    for (const auto& transfer : unknown_)
      if (actual[transfer.from] != balances_[transfer.from]) book(transfer);
    for (std::size_t account = 0; account < actual.size(); ++account)
      if (const auto excess = actual[account] - balances_[account]; excess != 0)
        FAIL_CHECK(id(account) << " is off by " << excess
                               << "; in an unknown transfer: " << is_busy_[account]);
  }

 private:
  struct Transfer {
    std::size_t from = 0;
    std::size_t to = 0;
    std::int64_t cents = 0;
  };

  static std::string id(std::size_t account) { return "account/" + std::to_string(account); }

  template <class Message>
  std::vector<std::int64_t> ask_all(const Message& message) {
    std::vector<std::int64_t> cents;
    std::deque<ph::Future<Balance>> open;
    while (cents.size() < balances_.size()) {
      while (open.size() < 1'000 && cents.size() + open.size() < balances_.size())
        open.push_back(client_.call(id(cents.size() + open.size()), message, kCallTimeout));
      cents.push_back(open.front().get().value().cents);
      open.pop_front();
    }
    return cents;
  }

  std::size_t take_account() {
    auto account = random_() % balances_.size();
    while (is_busy_[account]) account = (account + 1) % balances_.size();
    is_busy_[account] = true;
    return account;
  }

  void book(const Transfer& transfer) {
    balances_[transfer.from] -= transfer.cents;
    balances_[transfer.to] += transfer.cents;
  }

  void end(const Transfer& transfer, const ph::Result<Balance>& result) {
    ++(result ? answered_ : failed_);
    if (result) book(transfer);
    if (!result) ++errors_[std::string(to_string(result.error().code)) + ": " + result.error().message];
    if (!result && delivered(result.error()) != ph::Delivered::no) return unknown_.push_back(transfer);
    is_busy_[transfer.from] = is_busy_[transfer.to] = false;
  }

  void work(const std::stop_token& stop) {
    std::deque<std::pair<Transfer, ph::Future<Balance>>> open;
    for (;;) {
      while (!stop.stop_requested() && open.size() < kInFlight &&
             2 * (open.size() + unknown_.size() + 1) <= balances_.size()) {
        const Transfer transfer{take_account(), take_account(),
                                static_cast<std::int64_t>(1 + random_() % 99)};
        const Pay pay{std::to_string(transfer.to), transfer.cents};
        open.emplace_back(transfer, client_.call(id(transfer.from), pay, kCallTimeout));
      }
      if (open.empty()) return;
      end(open.front().first, open.front().second.get());
      open.pop_front();
    }
  }

  ph::Client client_;
  std::mt19937_64 random_{std::random_device()()};
  std::vector<std::int64_t> balances_;
  std::vector<bool> is_busy_;
  std::vector<Transfer> unknown_{};
  std::map<std::string, std::size_t> errors_{};
  std::atomic<std::size_t> answered_{0};
  std::atomic<std::size_t> failed_{0};
  std::jthread thread_{};
};

class Soak {
 public:
  explicit Soak(Server* server) : server_(server) {
    const auto store = server != nullptr ? server->where("bank")
                                         : "sqlite:" + (cluster_.directory().path() / "bank.db").string();
    const auto file = cluster_.directory().write("bank.ini", "[entity.account]\nidle = 3s\n");
    cluster_.set_flags({"--config", file, "--plugin", live::program_path("libbank.so"), "--store", store},
                       {});
    cluster_.start(names_);
    await_all();
    Names endpoints;
    for (const auto& name : names_) endpoints.push_back(cluster_.control(name));
    teller_.emplace(endpoints, accounts_);
  }

  /// Half of the time it only kills nodes.
  void run() {
    const auto half = std::chrono::seconds(from_environment("PH_BANK_SECONDS", 0)) / 2;
    for_at_least(half, [this] { kill(); });
    CHECK(teller_->failed() == 0);
    CHECK(exported_cents() == static_cast<std::int64_t>(accounts_) * kOpeningBalance);
    for_at_least(half, [this] {
      pause();
      partition();
      if (server_ != nullptr) crash_postgresql();
      kill();
    });
    teller_->stop();
    REQUIRE(eventually([&] { return cluster_.query("a", {"messages"}) == live::Json::array(); }, 60s));
    CHECK(cluster_.query("a", {"messages", "--dead"}) == live::Json::array());
    teller_->audit();
  }

 private:
  static void for_at_least(std::chrono::seconds time, const std::function<void()>& round) {
    const auto end = live::Clock::now() + time;
    for (bool first = true; first || live::Clock::now() < end; first = false) round();
  }
  const std::string& next_node() { return names_[rounds_++ % names_.size()]; }
  void await_all() {
    REQUIRE(eventually([&] { return cluster_.all_see(names_); }, 60s));
    if (teller_) teller_->await_answers();
  }
  void await_members(const std::string& asked, std::size_t count) {
    REQUIRE_MESSAGE(eventually([&] { return cluster_.query(asked, {"nodes"}).size() == count; }, 60s),
                    cluster_.log(asked));
  }

  /// In balances and on its way, while transfers go on.
  std::int64_t exported_cents() const {
    std::int64_t cents = 0;
    for (const auto& line : cluster_.query("a", {"export"}))
      cents +=
          (line.contains("state") ? line["state"].at("cents") : line.at("body").at(0)).get<std::int64_t>();
    return cents;
  }

  void kill() {
    const auto& name = next_node();
    cluster_.kill(name);
    teller_->await_answers();
    cluster_.start(name);
    await_all();
  }
  void pause() {
    const auto& name = next_node();
    cluster_.pause(name);
    await_members(name == "a" ? "b" : "a", names_.size() - 1);
    cluster_.resume(name);
    await_all();
  }
  void partition() {
    auto others = names_;
    const Names few{next_node(), next_node()};
    for (const auto& name : few) std::erase(others, name);
    lab_.cut_between(few, others);
    for (const auto& side : {few, others}) await_members(side.front(), side.size());
    lab_.heal_between(few, others);
    await_all();
  }
  /// The server ends all its processes, and recovers from its log.
  void crash_postgresql() {
    const auto pid =
        server_->sql("SELECT max(pid) FROM pg_stat_activity WHERE application_name = 'processhub'");
    REQUIRE(::kill(std::stoi(pid), SIGKILL) == 0);
    await_all();
  }

  const Names names_{"a", "b", "c", "d", "e"};
  const std::size_t accounts_ = from_environment("PH_BANK_ACCOUNTS", 5'000);
  Server* server_;
  live::RelayLab lab_{};
  live::ProcessCluster& cluster_ = lab_.cluster();
  std::optional<Teller> teller_{};
  std::size_t rounds_ = 0;
};

}  // namespace

TEST_CASE("bank: every balance is exact under faults, on sqlite") { Soak(nullptr).run(); }

TEST_CASE("bank: every balance is exact under faults, on postgresql" * doctest::skip(!is_here())) {
  Server server;
  server.add_database("bank");
  Soak(&server).run();
}

}  // namespace bank_soak_test
