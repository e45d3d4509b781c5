#include "core/base/containers.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <deque>
#include <map>
#include <random>
#include <set>
#include <string>

#include "core/base/indexes.hpp"

namespace processhub::protocol::containers_test {
namespace {

TEST_CASE("a fifo gives back in order what was put in, however the two alternate") {
  Fifo<std::string> queue;
  std::deque<std::string> expected;
  std::uint64_t draw = 1;
  for (int step = 0; step < 20000; ++step) {
    draw = draw * 6364136223846793005ULL + 1442695040888963407ULL;
    const bool grows = (step / 500) % 2 == 0;
    if (expected.empty() || (draw >> 60) < (grows ? 10U : 6U)) {
      queue.push_back(std::to_string(step));
      expected.push_back(std::to_string(step));
    } else {
      REQUIRE(queue.front() == expected.front());
      queue.pop_front();
      expected.pop_front();
    }
    REQUIRE(queue.size() == expected.size());
    REQUIRE(queue.empty() == expected.empty());
    if (!expected.empty()) REQUIRE(queue.back() == expected.back());
  }
  CHECK(std::equal(queue.begin(), queue.end(), expected.begin(), expected.end()));
  queue.clear();
  CHECK(queue.empty());
}

TEST_CASE("uneven parts: while keys double, tables grow one after the other and each of them once") {
  constexpr std::size_t kParts = 32;
  std::array<std::size_t, kParts> sizes{};
  std::uint64_t key = 0;
  const auto add = [&](std::size_t count) {
    std::size_t grown = 0;  // a table of 2^n places has room for 7/8 of them
    for (; count > 0; --count) {
      auto& size = sizes.at(UnevenParts<kParts>::of(++key * 0x9E3779B97F4A7C15ULL));
      if (size > 0 && size % 7 == 0 && std::has_single_bit(size / 7)) ++grown;
      ++size;
    }
    return grown;
  };
  add(100'000);
  std::size_t in_all = 0;
  std::size_t at_once = 0;
  for (int slice = 0; slice < 50; ++slice) {
    const auto grown = add(2'000);
    in_all += grown;
    at_once = std::max(at_once, grown);
  }
  CHECK(in_all == kParts);
  CHECK(at_once <= 4);
}

TEST_CASE("an index of uids finds what a map finds, as one table and in parts") {
  const std::array origins{NodeId(), NodeId::of("a", 1), NodeId::of("a", 2)};
  std::mt19937_64 draw(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same each time
  UidIndex index;
  std::map<Uid, std::uint32_t> expected;
  for (std::uint32_t step = 0; step < 60'000; ++step) {
    const Uid uid{origins.at(draw() % 3), draw() % (2 * step + 1)};
    REQUIRE(index.find(uid) == (expected.contains(uid) ? expected[uid] : kNoNumber));
    if (draw() % 3 == 0) {
      index.erase(uid);
      expected.erase(uid);
    } else {
      index.set(uid, expected[uid] = step);
    }
  }
  CHECK(index.size() == expected.size());
  for (const auto& [uid, number] : expected) {
    REQUIRE(index.find(uid) == number);
    index.erase(uid);
  }
  CHECK(index.size() == 0);
}

TEST_CASE("no insertion into an index of 100,000 moves more than a hundredth of them") {
  struct Hash {
    std::size_t* hashed;
    std::size_t operator()(std::uint64_t key) const { return ++*hashed, key * 0x9E3779B97F4A7C15ULL; }
  };
  using Table = HashSet<std::uint64_t, Hash>;
  std::size_t hashed = 0;
  std::size_t most = 0;
  const Hash hash{&hashed};
  PartedTable<Table> table(Table(0, hash));
  for (std::uint64_t n = 0; n < 100'000; ++n, hashed = 0) {
    table.edit(hash(n)).insert(n);
    if (n > 10'000) most = std::max(most, hashed);  // it is in parts by then
  }
  CHECK(most < 1'000);
  for (std::uint64_t n = 0; n < 100'000; n += 7) REQUIRE(table.part(hash(n)).contains(n));
}

TEST_CASE("an index of numbers grows without a look at their keys, and tells keys of one hash apart") {
  struct Of {
    std::size_t* looks;
    std::uint64_t key_at(std::uint32_t number) const { return ++*looks, number; }
    static std::size_t hash(std::uint64_t key) { return key / 2 * 0x9E3779B97F4A7C15ULL; }
    std::size_t hash_at(std::uint32_t number) const { return hash(key_at(number)); }
  };
  constexpr std::uint32_t kCount = 20'000;
  std::size_t looks = 0;
  NumberIndex<std::uint64_t, Of> index(Of{&looks});
  for (std::uint32_t n = 0; n < kCount; ++n) index.insert(n);
  CHECK(looks == kCount);
  for (std::uint32_t n = 0; n < kCount; n += 3) index.erase(n);
  for (std::uint32_t n = 0; n < kCount; ++n) REQUIRE(index.find(n) == (n % 3 == 0 ? kNoNumber : n));
}

TEST_CASE("an index of numbers finds what a set finds, also where many keys have one hash") {
  struct Of {
    static std::uint64_t key_at(std::uint32_t number) { return number; }
    static std::size_t hash(std::uint64_t key) { return key / 5; }
    static std::size_t hash_at(std::uint32_t number) { return hash(number); }
  };
  std::mt19937 random(1);
  for (const std::uint32_t keys : {10, 3'000, 20'000}) {
    NumberIndex<std::uint64_t, Of> index(Of{});
    std::set<std::uint32_t> model;
    for (std::uint32_t step = 0; step < 10 * keys; ++step) {
      const auto n = static_cast<std::uint32_t>(random() % keys);
      REQUIRE(index.find(n) == (model.contains(n) ? n : kNoNumber));
      if (random() % 2 == 0) {
        index.erase(n);  // also one that is not there
        model.erase(n);
      } else if (model.insert(n).second) {
        index.insert(n);
      }
    }
    CHECK(index.size() == model.size());
  }
}

}  // namespace
}  // namespace processhub::protocol::containers_test
