// What the queue of a store sends next.
#include "core/store/queue/request_queue.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <string>
#include <vector>

namespace processhub::store::request_queue_test {
namespace {

using namespace std::chrono_literals;

Writer writer(const std::string& id) { return {.id = id, .lease = 1}; }
Commit commit(const std::string& id, std::size_t bytes = 0) {
  return {writer(id), 1, std::make_shared<const Changes>(Changes{std::make_shared<const Bytes>(bytes, 'r')})};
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
    for (const auto& request : batch.requests) took += cost_of(request);
    const auto end = now + took;
    if (meanwhile) meanwhile(end);
    queue.finish(batch, judge(batch.requests), took, now = end);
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
  std::function<Duration(const Request&)> cost_of = [this](const Request& request) {
    return is_one_of<Claim, Erase>(request) ? 10 * cost : cost;
  };
  std::function<void(Time end)> meanwhile{};  ///< while a batch is under way
  std::function<Result<std::vector<Answer>>(const std::vector<Request>&)> judge = [](const auto& requests) {
    return std::vector<Answer>(requests.size());
  };
  std::vector<std::string> answered{};
  std::vector<std::string> dropped{};
};

/// Callers at a store with random costs. The queue is told none of them.
class Traffic {
 public:
  struct Kind {
    Request request{};
    Duration cost{};
  };
  struct Call {
    Time arrival{};
    Kind kind{};
    Duration patience = kEndlessPatience;
    bool is_refused = false;
    Time end = kNever;
  };

  explicit Traffic(unsigned seed) : random_(seed) {}
  int between(int least, int most) { return least + static_cast<int>(random_() % (most - least + 1U)); }

  /// A small save, a large one, one that sends messages, or a start. `usual`: the cost of a small save.
  Kind draw_kind(Duration usual) {
    const auto id = "e/" + std::to_string(costs_.size());
    auto changes = *commit(id).changes;
    changes.sent.resize(20);
    const std::array<Kind, 4> kinds{
        {{commit(id), usual},
         {commit(id, 100'000), usual * between(25, 100)},
         {Commit{writer(id), 1, std::make_shared<const Changes>(changes)}, usual * between(10, 40)},
         {Claim{.id = id}, usual * between(5, 20)}}};
    const auto& kind = kinds.at(random_() % kinds.size());
    costs_[id] = kind.cost;
    return kind;
  }
  /// So many calls that the store needs `work` for them, evenly from `from` on.
  void offer(const Kind& kind, Duration work, Duration from, Duration span,
             Duration patience = kEndlessPatience) {
    const auto count = work / kind.cost;
    for (std::int64_t i = 0; i < count; ++i)
      calls.push_back({kStart + from + span * i / count, kind, patience});
  }
  void play() {
    std::ranges::stable_sort(calls, {}, &Call::arrival);
    Driver store;
    store.cost_of = [this](const Request& request) {
      const auto* save = std::get_if<Commit>(&request);
      return costs_.at(save != nullptr ? save->by.id : std::get<Claim>(request).id);
    };
    auto next = calls.begin();
    store.meanwhile = [&](Time end) {
      for (; next != calls.end() && next->arrival <= end; ++next) {
        next->is_refused = !store.gates.admit(Work::save, next->patience);
        if (next->is_refused) continue;
        store.queue.push(
            Request(next->kind.request), [&store, next](const Answer&) { next->end = store.now; },
            next->arrival);
      }
    };
    while (next != calls.end() || store.queue.next_due() != kNever) {
      if (store.queue.next_due() == kNever)
        store.meanwhile(next->arrival);
      else
        store.step();
    }
  }

  static constexpr Time kStart = 1h;
  std::vector<Call> calls{};

 private:
  std::mt19937 random_;
  std::map<std::string, Duration> costs_{};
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

TEST_CASE("store queue: large saves do not cause the refusal of calls that wait behind small ones") {
  Driver store;
  store.cost_of = [](const Request& request) {
    return std::get<Commit>(request).by.id == "e/large" ? Duration(20ms) : Duration(200us);
  };
  for (int i = 0; i < 150; ++i) store.ask(commit("e/large", 200'000));
  store.ask_for_saves(5'000);
  while (store.answered.size() < 150) store.step();
  CHECK(store.gates.admit(Work::save, 2s));
}

TEST_CASE("store queue: a burst is not priced like the slow saves ahead of it, unless it is as slow") {
  for (const Duration cost : {Duration(100us), Duration(20ms)}) {
    Driver store;
    store.cost_of = [&](const Request& request) {
      return std::get<Commit>(request).by.id == "e/slow" ? Duration(20ms) : cost;
    };
    for (const int count : {50, 150}) {
      store.drain();
      for (int i = 0; i < count; ++i) store.ask(commit("e/slow"));
    }
    while (store.answered.size() < 150) store.step();
    store.ask_for_saves(3'000);
    CHECK(store.gates.admit(Work::save, 5s));
    for (int i = 0; i < 4; ++i) store.step();
    CHECK(store.gates.admit(Work::save, 5s).ok() == (cost < 1ms));
  }
}

TEST_CASE("store queue: a burst that would end in time is admitted, whatever the work ahead of it costs") {
  for (unsigned seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    Traffic traffic(seed);
    const Duration usual = 1us * traffic.between(100, 400);
    // The work ahead is slower than its weight shows, and steady, so that its rate is known.
    const auto ahead = traffic.draw_kind(usual * traffic.between(1, 3) * traffic.between(1, 3));
    const auto burst_at = 1ms * traffic.between(3'000, 4'000);
    traffic.offer(ahead, 4s, 0s, 2s);
    const auto burst = traffic.draw_kind(usual);
    traffic.offer(burst, 1ms * traffic.between(500, 3'000), burst_at, 1ms * traffic.between(0, 300));
    traffic.play();
    const auto needed = traffic.calls.back().end - (Traffic::kStart + burst_at);
    for (auto& call : traffic.calls)
      if (call.arrival >= Traffic::kStart + burst_at) call.patience = 2 * needed + 1'500ms;
    traffic.play();
    CHECK(std::ranges::count_if(traffic.calls, &Traffic::Call::is_refused) == 0);
  }
}

TEST_CASE("store queue: overload is refused early, whatever the work costs") {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    Traffic traffic(seed);
    const Duration usual = 1us * traffic.between(150, 300);  // the smallest batch takes under 500 ms
    const auto patience = 1s * traffic.between(3, 5);
    for (int kinds = 0; kinds < 2; ++kinds)
      traffic.offer(traffic.draw_kind(usual), 20s * traffic.between(1, 2), 0s, 20s, patience);
    traffic.play();
    Duration useful{};
    Duration latest{};
    for (const auto& call : traffic.calls) {
      if (call.is_refused) continue;
      if (call.end - call.arrival <= patience) useful += call.kind.cost;
      if (call.arrival > Traffic::kStart + 15s) latest = std::max(latest, call.end - call.arrival);
    }
    CHECK(useful / 1ms > 16'000);
    CHECK(latest / 1ms < patience / 1ms);
  }
}

TEST_CASE("store queue: an import or an upgrade shares its batch with nothing") {
  Driver store;
  for (const Request& request :
       {Request(commit("e/1")), Request(Import{}), Request(Upgrade{}), Request(commit("e/2"))})
    store.ask(request);
  CHECK(store.drain() == 4);
}

TEST_CASE(
    "store queue: the requests of an entity are answered once and in order, whatever is locked or refused") {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    Driver store;
    store.cost_of = [&](const Request&) { return 1us * static_cast<int>(random() % 10'000); };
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
