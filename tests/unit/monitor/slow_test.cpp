// Which messages `slow` keeps and shows.
#include <doctest/doctest.h>

#include <algorithm>

#include "core/worker/figures/slow_calls.hpp"
#include "tools/zmq-monitor/load/load_views.hpp"

namespace slow_test {

using namespace std::chrono_literals;
using processhub::runtime::SlowCalls;

TEST_CASE("slow: a node keeps a slow handler, however many messages have waited behind it") {
  SlowCalls slow;
  const processhub::Time now = 1s;
  for (int i = 0; i < 1'000; ++i) {
    const processhub::runtime::Breakdown times{.mailbox = i * 10ms, .handler = i % 200 == 199 ? 150ms : 1ms};
    if (slow.would_keep(times, now)) slow.note({.ended = now, .times = times});
  }
  const auto kept = slow.read(now);
  CHECK(std::ranges::count_if(kept, [](const auto& call) { return call.times.handler == 150ms; }) == 5);
  CHECK(kept.size() < 2 * SlowCalls::kKept);
  CHECK_FALSE(slow.would_keep({.mailbox = 1s, .handler = 1ms}, now));
}

TEST_CASE("slow: a backlog takes one row before its cause and other children") {
  const auto row = [](const char* child, int mailbox, int handler) {
    return processhub::monitor::Json{
        {"child", child}, {"mailbox_ms", mailbox}, {"total_ms", mailbox + handler}};
  };
  auto calls = processhub::monitor::Json::array({row("busy", 0, 150), row("other", 90, 1)});
  for (int i = 0; i < 30; ++i) calls.push_back(row("busy", 150 + i, 1));
  std::vector<int> totals;
  for (const auto& shown : processhub::monitor::slow_view({{"a", calls}}, 3))
    totals.push_back(shown.at("total_ms"));
  CHECK(totals == std::vector{180, 150, 91});
}

}  // namespace slow_test
