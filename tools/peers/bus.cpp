#include "tools/peers/bus.hpp"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <vector>

#include "tools/hub-bench/measure/own_process.hpp"
#include "tools/peers/peer.hpp"

namespace processhub::peers {

/// At most two bursts are in flight, so that no system drops anything.
nlohmann::json publish_for_a_while(Bus& bus, const Audience& audience, const nlohmann::json& command) {
  constexpr std::uint64_t kBurstBytes = 8 << 20;
  constexpr std::chrono::microseconds kPause{300};  // the polls count as CPU time
  const std::string text(command.at("size").get<std::size_t>(), 'x');
  const auto fanout = audience.subscribers;
  const auto burst =
      std::clamp<std::uint64_t>(std::min(50'000 / fanout, kBurstBytes / text.size() / fanout), 1, 1'000);
  std::vector<std::string> topics;
  for (std::uint64_t i = 0; i < audience.topics; ++i) topics.push_back(topic_name(i));
  const auto before = g_delivered.load();
  const auto await = [&](std::uint64_t publications) {
    wait_for([&] { return g_delivered >= before + publications * fanout; }, std::chrono::minutes(1), kPause);
  };
  const auto end = hub_bench::now_ns() + static_cast<std::int64_t>(command.at("seconds").get<double>() * 1e9);
  std::uint64_t sent = 0;
  while (hub_bench::now_ns() < end) {
    for (std::uint64_t i = 0; i < burst; ++i) bus.publish(topics[sent++ % topics.size()], text);
    bus.flush();
    await(sent - burst);
  }
  await(sent);
  return {{"deliveries", sent * fanout}};
}

}  // namespace processhub::peers
