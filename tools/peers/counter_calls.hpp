// What ProcessHub and its bare design must have alike to be compared: the messages, and how calls are made.
#pragma once

#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"
#include "tools/peers/peer.hpp"

namespace processhub::peers {

inline constexpr std::uint64_t kWindow = 20'000;  // messages between two looks at how far the receiver is

struct Add {
  std::int64_t by = 0;
  std::string tag{};
  PROCESSHUB_FIELDS(by, tag)
};
struct Total {
  std::int64_t total = 0;
  PROCESSHUB_FIELDS(total)
};

/// Calls ask() `count` times, with kInFlight answers to come. Throws if one is an error.
template <class Ask>
void keep_in_flight(std::uint64_t count, Ask ask) {
  std::vector<Future<Total>> open(kInFlight);
  for (std::uint64_t i = 0; i < count + kInFlight; ++i) {
    auto& place = open[i % kInFlight];
    if (i >= kInFlight)
      if (const auto answer = place.get(); !answer) throw std::runtime_error(answer.error().message);
    if (i < count) place = ask();
  }
}

}  // namespace processhub::peers
