// Calls that do not wait for each other.
#pragma once

#include <cstdint>
#include <stdexcept>
#include <vector>

#include "processhub/future.hpp"
#include "tools/hub-bench/measure/bench_worker.hpp"
#include "tools/hub-bench/measure/own_process.hpp"

namespace processhub::hub_bench {

inline double per_second(std::uint64_t count, std::int64_t since) {
  return static_cast<double>(count) * 1e9 / static_cast<double>(now_ns() - since);
}

/// `in_flight` calls at any time: the oldest is waited for, then a new one is made.
template <class Call>
double pipeline(std::uint64_t count, std::uint64_t in_flight, Call call) {
  std::vector<Future<Echoed>> open(in_flight);
  const auto since = now_ns();
  for (std::uint64_t i = 0; i < count + in_flight; ++i) {
    auto& place = open[i % in_flight];
    if (i >= in_flight) {
      if (auto answer = place.get(); !answer) throw std::runtime_error("call: " + answer.error().message);
    }
    if (i < count) place = call();
  }
  return per_second(count, since);
}

}  // namespace processhub::hub_bench
