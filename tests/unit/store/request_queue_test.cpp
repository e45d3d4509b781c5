// What the queue of a store sends next.
#include "core/store/queue/request_queue.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

namespace processhub::store::request_queue_test {
namespace {

using namespace std::chrono_literals;

Writer writer(const std::string& id) { return {.id = id, .lease = 1}; }
Commit commit(const std::string& id) {
  return {writer(id), 1, std::make_shared<const Changes>(Changes{std::make_shared<const Bytes>()})};
}
Activate activation(const std::string& id, Duration patience = kEndlessPatience) {
  return {writer(id), patience};
}
Send send_within(Duration patience) {
  return {.message = std::make_shared<const Message>(), .patience = patience};
}

struct Driver {
  void ask(Request request, const std::string& name = {}) {
    queue.push(
        std::move(request),
        [this, name](const Answer& answer) {
          (outcome_of(answer) == Outcome::overloaded ? dropped : answered).push_back(name);
        },
        now);
  }
  void ask_for_saves(int count) {
    for (int i = 0; i < count; ++i) ask(commit("e/" + std::to_string(i)));
  }
  /// Returns the size of the batch.
  std::size_t step() {
    now = std::max(now, queue.next_due());
    queue.fill(batch, now);
    const auto size = batch.requests.size();
    auto took = fixed_cost;
    for (const auto& request : batch.requests) took += is_one_of<Claim, Erase>(request) ? 10 * cost : cost;
    queue.finish(batch, judge(batch.requests), took, now += took);
    batch.reply();
    return size;
  }
  /// Returns the number of batches.
  int drain() {
    int batches = 0;
    for (; queue.next_due() != kNever; ++batches) step();
    CHECK(queue.load(now).waiting == 0);
    return batches;
  }
  std::ptrdiff_t place_of(const std::string& name) const {
    return std::ranges::find(answered, name) - answered.begin();
  }

  RequestQueue::Gates gates{};
  RequestQueue queue{gates};
  Batch batch{};
  Time now = 1h;
  Duration fixed_cost = 1ms;
  Duration cost = 1ms;
  std::function<Result<std::vector<Answer>>(const std::vector<Request>&)> judge = [](const auto& requests) {
    return std::vector<Answer>(requests.size());
  };
  std::vector<std::string> answered{};
  std::vector<std::string> dropped{};
};

}  // namespace

TEST_CASE("store queue: the lease goes first and alone, and saves go before activations") {
  Driver store;
  store.ask(activation("e/new"), "activate");
  store.ask(ReadInbox{"e/new"}, "inbox");
  store.ask(commit("e/old"), "save");
  store.ask(KeepLease{}, "lease");
  CHECK(store.step() == 1);
  store.drain();
  CHECK(store.answered == std::vector<std::string>{"lease", "save", "activate", "inbox"});
}

TEST_CASE("store queue: later saves cannot starve an activation") {
  Driver store;
  store.ask(activation("e/new"), "activate");
  store.ask_for_saves(5'000);
  store.step();
  CHECK(std::ranges::count(store.answered, "activate") == 1);
}

TEST_CASE("store queue: a poll overtakes a backlog of saves, but no change of the feed") {
  Driver store;
  store.ask_for_saves(3'000);
  store.ask(Erase{.id = "child"}, "erase");
  store.ask_for_saves(3'000);
  store.ask(Look{}, "look");
  store.drain();
  CHECK(store.place_of("look") > store.place_of("erase"));
  CHECK(store.place_of("look") < 3'500);
}

TEST_CASE("store queue: a read of keys overtakes a backlog of saves") {
  Driver store;
  store.ask_for_saves(3'000);
  store.ask(ReadKeys{"e/2999"}, "keys");
  store.drain();
  CHECK(store.place_of("keys") == 0);
}

TEST_CASE("store queue: a save with an invalid value is rejected, unless it records effects") {
  for (const bool has_effects : {false, true}) {
    Driver store;
    int attempts = 0;
    store.judge = [&](const auto& requests) -> Result<std::vector<Answer>> {
      if (++attempts < 4) return Error{ErrorCode::invalid, "a constraint"};
      return std::vector<Answer>(requests.size());
    };
    const Changes changes{.record = std::make_shared<const Bytes>(),
                          .view = std::make_shared<const View>(),
                          .has_effects = has_effects};
    store.ask(Commit{writer("w/1"), 2, std::make_shared<const Changes>(changes)});
    store.drain();
    CHECK(attempts == (has_effects ? 4 : 2));
  }
}

TEST_CASE("store queue: a purge takes small slices, and larger ones only to outrun the writers") {
  Driver store;
  std::vector<std::uint32_t> slices;
  store.judge = [&](const auto& requests) {
    for (const auto& request : requests)
      if (const auto* purge = std::get_if<Purge>(&request)) slices.push_back(purge->rows);
    return std::vector<Answer>(requests.size());
  };
  for (const auto& [saves, writers] : {std::pair(2'000, 0U), {9, 3U}, {999, 3U}, {9'999, 3U}}) {
    store.ask_for_saves(saves);
    store.ask(Purge{.writers = writers});
    store.drain();
  }
  CHECK(slices == std::vector<std::uint32_t>{kSmallestPurge, kSmallestPurge, 6'000, kLargestPurge});
}

TEST_CASE("store queue: batches shrink if requests are slow, and not if round trips are") {
  Driver slow;
  slow.ask_for_saves(5'000);
  for (int i = 0; i < 4; ++i) slow.step();
  CHECK(slow.step() <= 100);

  Driver distant;
  distant.fixed_cost = 300ms;
  distant.cost = 10us;
  distant.ask_for_saves(50'000);
  CHECK(distant.drain() < 65);
}

TEST_CASE("store queue: an activation whose caller has given up never reaches the store") {
  Driver store;
  store.ask(activation("e/1", 1s), "late");
  store.ask(ReadInbox{"e/1"}, "its inbox");
  store.ask(activation("e/2", 3s));
  store.now += 2s;
  CHECK(store.step() == 1);
  CHECK(store.dropped == std::vector<std::string>{"late", "its inbox"});
}

TEST_CASE("store queue: overload drops late sends, and an outage drops none") {
  for (const bool is_outage : {false, true}) {
    Driver store;
    for (int i = 0; i < 10'000; ++i) store.ask(send_within(3s));
    store.fixed_cost = is_outage ? 1min : 1ms;
    store.step();
    store.fixed_cost = 1ms;
    store.drain();
    CHECK(store.dropped.empty() == is_outage);
  }
}

TEST_CASE("store queue: impatient callers do not cause the refusal of patient ones") {
  Driver store;
  store.ask_for_saves(10'000);
  for (int i = 0; i < 5; ++i) store.step();
  CHECK(store.gates.admit(Work::save, 2s).error().code == ErrorCode::overloaded);
  CHECK(store.gates.admit(Work::save, 12s));
  store.drain();
  CHECK(store.gates.admit(Work::save, 1ms));
}

TEST_CASE(
    "store queue: slow starts and stops do not cause the refusal of calls that wait behind fast saves") {
  for (const Request& change : {Request(Claim{}), Request(Erase{})}) {
    Driver store;
    store.cost = 10us;
    for (int i = 0; i < 100'000; ++i) store.ask(change);
    store.ask_for_saves(100'000);
    for (int i = 0; i < 5; ++i) store.step();
    CHECK(store.gates.admit(Work::save, 15s));
    CHECK_FALSE(store.gates.admit(Work::save, 3s));
    while (store.answered.size() < 100'000) store.step();
    const auto started = store.now;
    CHECK(store.gates.admit(Work::save, 5s));
    store.drain();
    CHECK(store.now - started < 2s);
  }
}

TEST_CASE("store queue: a few starts among saves count towards the backlog") {
  Driver store;
  for (int i = 0; i < 1'000; ++i) {
    store.ask(Claim{});
    store.ask_for_saves(2);
  }
  for (int i = 0; i < 8; ++i) store.step();
  const auto asked = store.now;
  CHECK_FALSE(store.gates.admit(Work::save, 6s));
  store.drain();
  CHECK(store.now - asked > 6s);
}

TEST_CASE(
    "store queue: the requests of an entity are answered once and in order, whatever is locked or refused") {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    Driver store;
    store.cost = 5ms;
    store.judge = [&](const std::vector<Request>& requests) -> Result<std::vector<Answer>> {
      if (!requests.empty() && random() % 4 == 0) return {ErrorCode::refused, "no"};
      std::vector<Answer> answers(requests.size());
      for (auto& answer : answers) answer = random() % 10 == 0 ? Locked() : Answer();
      return answers;
    };
    std::map<std::string, std::vector<int>> asked;
    std::map<std::string, std::vector<int>> answered;
    for (int number = 0; number < 1'000; ++number) {
      const auto id = "e/" + std::to_string(random() % 60);
      std::vector<Request> kinds{activation(id), commit(id), Release{writer(id)}, ReadInbox{id}};
      asked[id].push_back(number);
      store.queue.push(
          std::move(kinds[random() % kinds.size()]),
          [&, id, number](const Answer&) { answered[id].push_back(number); }, store.now);
      if (random() % seed == 0) store.step();
    }
    store.drain();
    CHECK(answered == asked);
  }
}

}  // namespace processhub::store::request_queue_test
