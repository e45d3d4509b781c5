// A node whose calls keep it at a limit of activations, while sent messages and reminders need room too.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/store_load_site.hpp"

namespace store_load_test {

/// The seed chooses the limit, the store's speed and the load. Returns the violation; empty: there is none.
inline std::string play_crowded_node(std::uint64_t seed) {
  constexpr int kEach = 10;
  constexpr int kReminded = 900'000;  // these ids sort behind those of the calls
  constexpr int kReceivers = kReminded + kEach;
  Site site(seed % 3 == 1   ? HubConfig{.max_active_entities = 10}
            : seed % 3 == 2 ? HubConfig{.max_active_bytes = 10'000}
                            : HubConfig{.activation_rate = 40});
  for (int number = kReminded; number < kReceivers; ++number) {
    const auto& call = site.cluster.call("a", tally(number), "later", encode(Later{{0}}), 1s);
    site.cluster.run_until([&] { return call.done(); }, 1s);
  }
  if (seed % 2 == 0) site.slow_down();
  const int rate = seed % 4 < 2 ? 100 : 400;
  const auto calls = site.offer(rate, 5, [&](int number) {
    if (number >= rate && number < rate + kEach) site.send(kReceivers + number - rate);
    return site.add(100'000 + number, 2s, 1'000);
  });
  if (site.saved_among(kReceivers, kEach) != kEach) return "calls have starved a sent message";
  if (site.saved_among(kReminded, kEach, 2) != kEach) return "calls have starved a reminder";
  return good(calls) < 100 ? "only " + std::to_string(good(calls)) + " calls were answered" : "";
}

}  // namespace store_load_test
