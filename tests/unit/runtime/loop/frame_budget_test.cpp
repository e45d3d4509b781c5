#include "core/node/turn_budget.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <vector>

#include "core/base/clock.hpp"
#include "core/runtime/hub_parts.hpp"
#include "core/runtime/loop/no_network.hpp"
#include "strategies/builtin.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::frame_budget_test {
namespace {

using runtime::FrameBudget;

/// What the loop takes at each of its looks at a flood, if a turn has time for `in_a_turn` frames.
std::vector<int> looks(FrameBudget& budget, int in_a_turn, int count) {
  std::vector<int> taken;
  for (int look = 0; look < count; ++look) {
    taken.push_back(budget.size());
    for (int left = taken.back(); left > 0; left -= in_a_turn)
      budget.note(std::min(left, in_a_turn), left < in_a_turn);
  }
  return taken;
}

TEST_CASE("frame budget: the loop takes from the network about what a turn manages") {
  FrameBudget budget;
  CHECK(looks(budget, 1'000, 4) == std::vector{2, 3, 4, 5});
  CHECK(looks(budget, 1'000, 100).back() == 64);
  CHECK(looks(budget, 1, 3) == std::vector{64, 1, 1});
  CHECK(looks(budget, 4, 6) == std::vector{1, 2, 3, 4, 4, 4});
  budget.note(0, true);
  CHECK(looks(budget, 1, 3) == std::vector{2, 1, 1});
}

struct Times {
  std::atomic<Time> first_frame{};
  std::atomic<Time> last_frame{};
  std::atomic<Time> next_look{};
  std::atomic<bool> may_look{true};
};

/// Its first look brings more than many turns can handle.
class Burst final : public Transport {
 public:
  explicit Burst(Times& times) : times_(times) {}
  Result<BoundAddresses> bind(const std::string& router, const std::string& publisher) override {
    return BoundAddresses{router, publisher};
  }
  void connect(LinkId /*link*/, const std::string& /*endpoint*/) override {}
  void disconnect(LinkId /*link*/) override {}
  void subscribe(const std::string& /*endpoint*/) override {}
  void unsubscribe(const std::string& /*endpoint*/) override {}
  SendStatus send(LinkId /*link*/, std::string_view /*frame*/) override { return SendStatus::ok; }
  SendStatus reply(RouteId /*route*/, std::string_view /*frame*/) override { return SendStatus::ok; }
  SendStatus publish(std::string_view /*frame*/) override { return SendStatus::ok; }
  bool poll(std::chrono::microseconds timeout, TransportEvents& events, int budget) override {
    if (++looks_ == 2) times_.next_look = boot_now();
    if (looks_ > 1) return quiet_.poll(timeout, events, budget);
    times_.may_look.wait(false);
    times_.first_frame = boot_now();
    for (int i = 0; i < 200'000; ++i) events.on_link_frame(7, "");
    times_.last_frame = boot_now();
    return false;
  }
  void wake() override { quiet_.wake(); }
  void close() override {}

 private:
  Times& times_;
  runtime::NoNetwork quiet_{};
  int looks_ = 0;
};

Hub with_burst(Times& times) {
  runtime::HubParts parts;
  parts.make_strategies = [](const HubConfig& c) { return builtin_strategies().build(c); };
  parts.make_transport = [&](const HubConfig& /*config*/) -> Result<std::unique_ptr<Transport>> {
    return std::unique_ptr<Transport>(std::make_unique<Burst>(times));
  };
  auto node = config();
  node.listen = "tcp://127.0.0.1:0";
  auto hub = runtime::start_hub(node, std::move(parts));
  REQUIRE(hub);
  return std::move(*hub);
}

TEST_CASE("loop lag: all turns between two looks at the network count as one stretch") {
  Times times;
  const auto hub = with_burst(times);
  REQUIRE(eventually([&] { return times.next_look.load() != Time{}; }));
  const auto reading = times.last_frame.load() - times.first_frame.load();
  const auto handling = times.next_look.load() - times.last_frame.load();
  CHECK(hub.status().stats.loop_lag_max >= reading + handling / 2);
}

TEST_CASE("loop lag: commands have one turn for each look at the network, when its frames are handled") {
  Times times;
  times.may_look = false;
  auto hub = with_burst(times);
  auto stopped = hub.stop_child("nobody");
  times.may_look = true;
  times.may_look.notify_one();
  REQUIRE(stopped.get().has_report());
  REQUIRE(eventually([&] { return times.next_look.load() != Time{}; }));
  CHECK(hub.status().stats.queue_wait_max >= (times.next_look.load() - times.first_frame.load()) / 2);
}

}  // namespace
}  // namespace processhub::hub_test::frame_budget_test
