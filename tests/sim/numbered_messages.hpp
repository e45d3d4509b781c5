// Workers that send numbered messages, and that note the numbers which they receive.
#pragma once

#include <doctest/doctest.h>

#include <numeric>
#include <string>
#include <vector>

#include "processhub/testing.hpp"

namespace numbered_messages {

using namespace processhub;
using namespace std::chrono_literals;

struct Numbered {
  int n = 0;
  Bytes padding{};
  PROCESSHUB_FIELDS(n, padding)
};
struct Stall {
  int ms = 0;
  PROCESSHUB_FIELDS(ms)
};
struct Tally {
  std::vector<int> numbers{};
  std::vector<Missed> losses{};
  PROCESSHUB_FIELDS(numbers, losses)
};

inline std::vector<int> up_to(int last) {
  std::vector<int> numbers(static_cast<std::size_t>(last));
  std::ranges::iota(numbers, 1);
  return numbers;
}

inline std::uint64_t exact_sum(const std::vector<Missed>& losses) {
  std::uint64_t sum = 0;
  for (const auto& loss : losses) sum += loss.exact ? loss.count : 0;
  return sum;
}

class Reader : public Worker {
 public:
  static void handlers(Handlers<Reader>& h) {
    h.on<&Reader::take>().on<&Reader::missed>().on<&Reader::stall>(exclusive);
  }
  Tally& state() { return tally; }
  void on_start(StartReason /*reason*/) override { ctx().subscribe("numbers"); }

  Tally tally{};
  const TopicMessage* last_publication = nullptr;  ///< only its address counts

 private:
  int take(const Numbered& m) {
    tally.numbers.push_back(m.n);
    last_publication = ctx().topic();
    return m.n;
  }
  void missed(const Missed& loss) { tally.losses.push_back(loss); }
  Task<> stall(Stall m) { co_await ctx().sleep(std::chrono::milliseconds(m.ms)); }
};

/// Its children are `r0`, `r1` and so on, with the tag `readers`.
inline std::vector<ChildSpec> readers(int count) {
  std::vector<ChildSpec> specs;
  specs.reserve(static_cast<std::size_t>(count));
  for (int n = 0; n < count; ++n)
    specs.push_back({.id = "r" + std::to_string(n), .type = "reader", .tag = "readers"});
  return specs;
}

}  // namespace numbered_messages
