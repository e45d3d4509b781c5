#include "tools/peers/peer.hpp"

#include <cstdlib>
#include <exception>
#include <iostream>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <thread>
#include <vector>

#include "tools/hub-bench/measure/own_process.hpp"
#include "tools/hub-bench/measure/report.hpp"

namespace processhub::peers {
namespace {

using Json = nlohmann::json;
using hub_bench::now_ns;

double seconds_since(std::int64_t begin) { return static_cast<double>(now_ns() - begin) / 1e9; }

/// How many a second, in a run of about `seconds`: systems differ by a factor of a hundred.
double rate(double seconds, const std::function<void(std::uint64_t)>& run) {
  constexpr std::uint64_t kFirst = 10'000;
  auto since = now_ns();
  run(kFirst);
  const auto count = static_cast<std::uint64_t>(kFirst * seconds / seconds_since(since));
  since = now_ns();
  run(count + kInFlight);
  return static_cast<double>(count + kInFlight) / seconds_since(since);
}

/// One caller that waits for each answer: the median, in µs.
double round_trip(Peer& peer, std::uint64_t count) {
  for (std::uint64_t i = 0; i < count / 10; ++i) peer.call(1);
  std::vector<double> times(count);
  for (auto& time : times) {
    const auto since = now_ns();
    peer.call(1);
    time = seconds_since(since) * 1e6;
  }
  return hub_bench::median(times);
}

/// Everything was counted once, or the figures mean nothing.
void must_be(std::int64_t total, std::int64_t expected) {
  if (total != expected)
    throw std::runtime_error("counted " + std::to_string(total) + " of " + std::to_string(expected));
}

Json measure(Peer& peer, const Json& command) {
  const double seconds = command.at("seconds");
  const std::uint64_t trips = command.at("round_trips");
  peer.connect(command.at("address"));
  auto expected = peer.call(0) + static_cast<std::int64_t>(trips + trips / 10);
  Json out;
  out["round_trip"] = round_trip(peer, trips);
  out["calls"] = rate(seconds, [&](std::uint64_t count) {
    peer.calls(count);
    expected += static_cast<std::int64_t>(count);
  });
  out["casts"] = rate(seconds, [&](std::uint64_t count) {
    peer.casts(count);
    must_be(peer.call(0), expected += static_cast<std::int64_t>(count));
  });
  return out;
}

Json measure(Workers& workers, const Json& command) {
  const double seconds = command.at("seconds");
  const std::uint64_t count = command.at("workers");
  Json out;
  workers.start(1);  // and what they stand on
  const auto before = hub_bench::anonymous_memory();
  const auto since = now_ns();
  workers.start(count);
  out["start"] = seconds_since(since) * 1e6 / static_cast<double>(count);
  out["bytes"] = static_cast<double>(hub_bench::anonymous_memory() - before) / static_cast<double>(count);
  out["calls"] = rate(seconds, [&](std::uint64_t n) { workers.calls(n); });
  out["messages"] = rate(seconds, [&](std::uint64_t n) { workers.messages(n); });
  return out;
}

Audience audience_of(const Json& command) {
  return {command.at("subscribers"), command.at("topics"), command.at("are_workers")};
}

Json obey(Peer& peer, Workers* workers, Bus* bus, const Json& command) {
  const std::string what = command.at("do");
  if (what == "serve") return {{"address", peer.serve()}};
  if (what == "measure") return measure(peer, command);
  if (what == "workers" && workers != nullptr) return measure(*workers, command);
  if (what == "cpu") return {{"seconds", cpu_seconds()}};
  if (what == "subscribe" && bus != nullptr)
    return bus->subscribe(command.at("address"), audience_of(command)), Json::object();
  if (what == "publish" && bus != nullptr) return publish_for_a_while(*bus, audience_of(command), command);
  throw std::invalid_argument("no such command: " + what);
}

}  // namespace

void wait_for(const std::function<bool()>& done, std::chrono::seconds limit,
              std::chrono::microseconds pause) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  while (!done()) {
    if (std::chrono::steady_clock::now() > deadline)
      throw std::runtime_error("it takes over " + std::to_string(limit.count()) + " s");
    std::this_thread::sleep_for(pause);
  }
}

void run_peer(Peer& peer, Workers* workers, Bus* bus) {
  for (std::string line; std::getline(std::cin, line);) {
    Json answer;
    try {
      answer = obey(peer, workers, bus, Json::parse(line));
    } catch (const std::exception& error) {
      answer = {{"error", error.what()}};
    }
    std::cout << answer.dump() << std::endl;
  }
  std::_Exit(0);
}

}  // namespace processhub::peers
