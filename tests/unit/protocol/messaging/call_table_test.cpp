#include "core/protocol/messaging/call_table.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <random>
#include <thread>
#include <vector>

namespace processhub::protocol::call_table_test {

using Kind = CallToken::Kind;

TEST_CASE("call table: the token of a call that has ended does not name the next call in its slot") {
  CallTable table;
  const auto first = table.add(Kind::program).token;
  table.erase(first);
  const auto second = table.add(Kind::program);
  REQUIRE(second.token.index() == first.index());
  CHECK(table.find(first) == nullptr);
  CHECK(table.find(second.token) == &second.call);
}

TEST_CASE("call table: no other number from the wire names a call") {
  CallTable table;
  const auto own = table.add(Kind::program).token;
  const auto shared =
      table.add_shared(Kind::direct, 0, [](CallToken, OpenCall& call) { call.deadline = kNever; });
  std::vector<Token> forged{0, 1, ~Token{0}};
  for (unsigned bit = 0; bit < 64; ++bit)
    for (const auto real : {own, shared}) forged.push_back(real.value() ^ Token{1} << bit);
  for (const auto token : forged) {
    CHECK(table.find(CallToken(token)) == nullptr);
    CHECK(table.adopt(CallToken(token)) == nullptr);
  }
  CHECK(table.find(shared) == nullptr);
}

TEST_CASE("call table: it has at most three slots for each open call, however long some of them last") {
  constexpr std::size_t kLasting = 300;
  constexpr std::size_t kPassing = 700;
  CallTable table;
  for (std::size_t i = 0; i < kLasting; ++i) table.add(Kind::program);
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  std::vector<CallToken> open;
  for (int i = 0; i < 100'000; ++i) {
    if (open.size() == kPassing) {
      std::swap(open[random() % kPassing], open.back());
      REQUIRE(table.find(open.back()) != nullptr);
      table.erase(open.back());
      open.pop_back();
    }
    open.push_back(table.add(Kind::client).token);
  }
  CHECK(table.capacity() <= 3 * (kLasting + kPassing));
}

TEST_CASE("call table: the loop returns the memory of a burst") {
  CallTable table;
  for (int burst = 0; burst < 2; ++burst) {
    std::vector<CallToken> open;
    while (open.size() < 50'000) open.push_back(table.add(Kind::program).token);
    for (const auto token : open) table.erase(token);
    CHECK(table.capacity() == 16'384);
    CHECK(table.find(open.back()) == nullptr);
  }
}

TEST_CASE("call table: each shared call ends exactly once when answers and deadlines race") {
  constexpr int kEach = 5'000;
  CallTable table;
  std::atomic<int> ended{0};
  const auto expire = [&](Time now) {
    for (const auto token : table.take_shared_until(now)) {
      if (table.adopt(token) == nullptr) continue;
      ++ended;
      table.erase(token);
    }
  };
  const auto call = [&](std::uint32_t stripe) {
    for (int i = 1; i <= kEach; ++i) {
      const auto token = table.add_shared(Kind::direct, stripe,
                                          [&](CallToken, OpenCall& open) { open.deadline = Time(i % 50); });
      if (i % 3 != 0) table.erase_shared(token, [&](OpenCall&) { ++ended; });
    }
  };
  {
    const std::jthread loop([&](const std::stop_token& stop) {
      for (Time now{1}; !stop.stop_requested(); ++now) {
        expire(now);
        std::this_thread::yield();
      }
    });
    const std::jthread first(call, 0);
    const std::jthread second(call, 0);
    const std::jthread third(call, 1);
  }
  expire(kNever);
  CHECK(ended == 3 * kEach);
}

}  // namespace processhub::protocol::call_table_test
