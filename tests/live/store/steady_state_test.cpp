// Keys, workflows, entities and messages expire as fast as they come, so nothing may grow. A purge comes once
// a minute, so only the long run of `tools/dev soak` (PH_STEADY_SECONDS) can show that. A short run checks
// that all of the work succeeds, and counts once.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"
#include "processhub/workflow.hpp"
#include "tests/live/store/either_store.hpp"

namespace steady_state_test {

using namespace postgresql_test;
namespace ph = processhub;

namespace {

struct Add {
  using ph_answer = int;
  PROCESSHUB_FIELDS()
};
struct Get {
  using ph_answer = int;
  PROCESSHUB_FIELDS()
};

struct Tally : ph::Worker {
  static void handlers(ph::Handlers<Tally>& h) { h.on<&Tally::add>().on<&Tally::get>(); }
  int& state() { return total; }
  int add(const Add& /*unused*/) { return ++total; }
  int get(const Get& /*unused*/) const { return total; }
  int total = 0;
};

struct Errand {
  ph::Flow<int> run(ph::Steps& steps, Add /*input*/) const {
    (co_await steps.run("work", [] { return 1; })).value();
    co_return (co_await steps.call("count", "tally/0", Add{})).value();
  }
};

const auto kSeconds = static_cast<int>(live::from_environment("PH_STEADY_SECONDS", 2));
constexpr int kTallies = 50;
constexpr int kRate = 100;                   // of each kind of work, a second
const int kPeriod = std::min(kSeconds, 10);  // seconds between two samples

class SteadyNode {
 public:
  explicit SteadyNode(Database database) : store_(database) {}

  void run() {
    for (int second = 0; second < kSeconds; second += kPeriod) {
      const auto latency = work();
      samples_["99th percentile, us"].push_back(latency);
      sample();
    }
    // Each round has added by a workflow, a send and a call.
    CHECK(eventually([this] { return total() == 3 * last_; }, 60s));
    if (kSeconds >= 480) check_levels();
  }

 private:
  std::int64_t total() {
    std::int64_t sum = 0;
    for (int number = 0; number < kTallies; ++number)
      sum += hub_.call("tally/" + std::to_string(number), Get{}, 1min).get().value();
    return sum;
  }

  /// The first quarter warms up. Rows rise and fall with each purge, so their peaks are compared.
  void check_levels() const {
    for (const auto& [name, values] : samples_) {
      const bool is_time = name.ends_with("us");
      const auto level = [&, &all = values](int quarter) {
        std::vector part(all.begin() + std::ssize(all) * quarter / 4,
                         all.begin() + std::ssize(all) * (quarter + 1) / 4);
        std::ranges::sort(part);
        return is_time ? part.at(part.size() / 2) : part.back();
      };
      const auto text = fmt::format("{}: {} in the second quarter, {} in the last", name, level(1), level(3));
      MESSAGE(text);
      CHECK_MESSAGE(level(3) <= (is_time ? 3 * level(1) : level(1) + level(1) / 4 + slack_of(name)), text);
    }
  }

  static std::int64_t slack_of(const std::string& name) { return name.starts_with("rows") ? 2 * kRate : 2; }

  ph::Hub start() const {
    ph::HubConfig config{.hub_id = "probe", .store = store_.address()};
    config.log_level = "warn";
    config.key_retention = 20s;
    const auto types = ph::WorkerTypes()
                           .entity<Tally>("tally", {.durable = true})
                           .entity<Tally>("visit", {.durable = true, .idle = 1s, .expire_after = 10s})
                           .workflow<Errand>("errand", {.keep = 10s});
    return ph::Hub::start(config, types).value();
  }

  /// Returns the 99th percentile of the keyed calls.
  std::int64_t work() {
    std::vector<std::int64_t> times;
    std::vector<ph::Future<int>> calls;
    std::vector<ph::Future<void>> sends;
    const auto began = live::Clock::now();
    for (int n = 0; n < kRate * kPeriod; ++n) {
      eventually([due = began + n * 1'000'000us / kRate] { return live::Clock::now() >= due; });
      const auto key = std::to_string(++last_);
      const auto tally = "tally/" + std::to_string(last_ % kTallies);
      calls.push_back(hub_.call("errand/" + key, Add{}, 1min));
      calls.push_back(hub_.call("visit/" + key, Add{}, 1min));
      sends.push_back(hub_.send(tally, Add{}, {.after = 2s, .timeout = 1min, .idempotency_key = key}));
      const auto asked = live::Clock::now();
      hub_.call(tally, Add{}, {.timeout = 1min, .idempotency_key = key}).get().value();
      times.push_back((live::Clock::now() - asked) / 1us);
    }
    for (const auto& call : calls) call.get().value();
    for (const auto& send : sends) REQUIRE(send.get().ok());
    std::ranges::sort(times);
    return times.at(times.size() * 99 / 100);
  }

  void sample() {
    // The row of an erased entity stays for an hour, which no option shortens.
    const auto now = std::chrono::system_clock::now().time_since_epoch() / 1us;
    store_.sql(fmt::format(
        "UPDATE processhub_entities SET empty_since = 1 WHERE empty_since BETWEEN 2 AND {} AND lease = 0",
        now - 70'000'000));
    for (const std::string table : {"entities", "entries", "entry_sets", "views", "keys", "messages",
                                    "delayed_messages", "sends", "dead_letters"})
      samples_["rows of " + table].push_back(
          std::stoll(store_.sql("SELECT count(*) FROM processhub_" + table)));
    std::int64_t pages = 0;
    std::ifstream("/proc/self/statm") >> pages >> pages;
    samples_["resident pages"].push_back(pages);
    samples_["file descriptors"].push_back(
        std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {}));
  }

  EitherStore store_;
  ph::Hub hub_ = start();
  std::int64_t last_ = 0;
  std::map<std::string, std::vector<std::int64_t>> samples_{};
};

}  // namespace

TEST_CASE("steady state: work that expires, on sqlite") { SteadyNode(Database::sqlite).run(); }

TEST_CASE("steady state: work that expires, on postgresql" * doctest::skip(!is_here())) {
  SteadyNode(Database::postgresql).run();
}

}  // namespace steady_state_test
