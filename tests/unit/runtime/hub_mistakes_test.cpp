// What somebody new to the library gets wrong: each slip is told, and harms nobody else.
#include <doctest/doctest.h>

#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::hub_mistakes_test {
namespace {

class TooEarly : public Worker {
 public:
  TooEarly() { ctx().subscribe("a"); }
};

/// Its job is done as soon as it has begun.
class OneShot : public Worker {
 public:
  void on_start(StartReason) override {
    ++starts;
    ctx().finish();
  }
  static inline std::atomic<int> starts{0};
};

/// Names of less than three letters are too much for it.
class Moody final : public Distribution {
 public:
  std::string_view name() const override { return "moody"; }
  void prepare(const HubView& view) override {
    nodes_.clear();
    for (const auto& member : view.members) nodes_.push_back(member.id);
  }
  void owners(const ChildKey& child, std::size_t, std::vector<NodeId>& out) const override {
    if (child.id.size() < 3) throw std::out_of_range("no third letter");
    if (child.id != "nowhere" && !nodes_.empty()) out.push_back(nodes_.front());
  }

 private:
  std::vector<NodeId> nodes_{};
};

std::string why(const Result<StartResult>& started) { return started ? "" : started.error().message; }

TEST_CASE("hub mistakes: a worker that uses ctx() in its constructor fails to start, and is told why") {
  auto hub = Hub::start(config(), WorkerTypes{}.add<TooEarly>("early").add<Counter>("counter"));
  REQUIRE(hub);
  REQUIRE(hub->wait_joined(kPatience));
  const auto text = why(hub->start_child({.id = "e", .type = "early"}).get());
  CHECK_MESSAGE(text.find("child 'e'") != std::string::npos, text);
  CHECK_MESSAGE(text.find("ctx() does not exist in a worker's constructor yet") != std::string::npos, text);
  start_counter(*hub, "c");
}

TEST_CASE("hub mistakes: a call whose answer is of another type was handled, and says so") {
  auto hub = start();
  start_counter(hub, "c", 1);
  const auto answer = hub.call<std::string>("c", Add{2}).get();
  REQUIRE(!answer);
  CHECK(answer.error().code == ErrorCode::no_reply);
  CHECK(delivered(answer.error().code) == Delivered::yes);
  CHECK(hub.call<Total>("c", Get{}).get()->total == 3);
}

TEST_CASE("hub mistakes: a cast whose fields do not fit is a dead letter") {
  auto hub = start();
  start_counter(hub, "c", 1);
  REQUIRE(hub.cast_raw("c", message_name<Add>(), encode(std::string("two"))));
  CHECK(eventually([&] { return hub.status().stats.dead_letters == 1; }));
  CHECK(hub.call<Total>("c", Get{}).get()->total == 1);
}

TEST_CASE("hub mistakes: a permanent child that ends as soon as it has started does so ever more slowly") {
  auto c = config();
  c.restart_backoff = 1ms;
  c.restart_backoff_max = std::chrono::hours(1);
  auto hub = Hub::start(c, WorkerTypes{}.add<OneShot>("once"));
  REQUIRE(hub);
  REQUIRE(hub->wait_joined(kPatience));
  const auto begin = std::chrono::steady_clock::now();
  REQUIRE(hub->start_child({.id = "o", .type = "once"}).get());
  CHECK(eventually([&] { return OneShot::starts >= 8; }));  // after pauses of 1, 2, 4, 8, 16 and 32 ms
  CHECK(std::chrono::steady_clock::now() - begin >= 63ms);
}

TEST_CASE("hub mistakes: a distribution that throws, or names nobody, costs the children it is asked for") {
  StrategyCatalog strategies;
  strategies.add_distribution("moody", [](const StrategyOptions&) -> Result<std::unique_ptr<Distribution>> {
    return std::unique_ptr<Distribution>(std::make_unique<Moody>());
  });
  auto c = config();
  c.distribution = {"moody", {}};
  auto hub = Hub::start(c, WorkerTypes{}.add<Counter>("counter"), strategies);
  if (!hub) FAIL(hub.error().message);
  REQUIRE(hub->wait_joined(kPatience));
  for (const char* id : {"ab", "nowhere"}) {
    const auto text = why(hub->start_child({.id = id, .type = "counter"}, {.timeout = 1s}).get());
    CHECK_MESSAGE(text.find("'moody' names no node for it") != std::string::npos, text);
  }
  start_counter(*hub, "abc");
}

TEST_CASE("hub mistakes: the longest time there is means for ever") {
  constexpr auto kForever = std::chrono::milliseconds::max();
  auto hub = start();
  const auto started = hub.start_child({.id = "c", .type = "counter"}, {.timeout = kForever}).get();
  REQUIRE(started);
  CHECK(*started);
  CHECK(hub.call<Total>("c", Get{}, kForever).get());
}

}  // namespace
}  // namespace processhub::hub_test::hub_mistakes_test
