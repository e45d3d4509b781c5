// The short way of decode(): it reads what msgpack's objects would give, or nothing.
#include <doctest/doctest.h>

#include <cstdint>
#include <limits>
#include <random>
#include <string>
#include <tuple>
#include <vector>

#include "processhub/message.hpp"

namespace flat_reader_test {

struct Mixed {
  std::int8_t tiny = 1;
  std::uint16_t small = 2;
  std::int64_t wide = 3;
  std::uint64_t count = 4;
  bool flag = false;
  double real = 0.5;
  std::string text = "preset";
  PROCESSHUB_FIELDS(tiny, small, wide, count, flag, real, text)
};

struct WithList {
  std::vector<int> numbers{};
  PROCESSHUB_FIELDS(numbers)
};

struct Doubled {
  int number = 0;
  PROCESSHUB_FIELDS(number)
};

}  // namespace flat_reader_test

template <>
struct msgpack::adaptor::convert<flat_reader_test::Doubled> {
  const msgpack::object& operator()(const msgpack::object& from, flat_reader_test::Doubled& value) const {
    value.number = 2 * from.as<std::vector<int>>().at(0);
    return from;
  }
};

namespace flat_reader_test {

namespace ph = processhub;

namespace {

static_assert(ph::detail::ReadFlat<Mixed> && !ph::detail::ReadFlat<WithList>);

/// Of every width, and often at the edge of one.
template <class T>
T any_number(std::mt19937_64& random) {
  const auto edge = std::uint64_t{1} << random() % 64;
  const auto bits = random() % 2 == 0 ? edge + random() % 3 - 1 : random() % edge;
  return static_cast<T>(random() % 2 == 0 ? bits : 0 - bits);
}

Mixed any_mixed(std::mt19937_64& random) {
  const auto whole = static_cast<double>(any_number<std::int32_t>(random));
  const std::size_t letters = random() % 100 == 0 ? 65'534 + random() % 4 : random() % 300;
  return {any_number<std::int8_t>(random),
          any_number<std::uint16_t>(random),
          any_number<std::int64_t>(random),
          any_number<std::uint64_t>(random),
          random() % 2 == 0,
          random() % 2 == 0 ? whole : whole / 7,
          std::string(letters, 'x')};
}

/// One of its first bytes is another, or it has another length.
ph::Bytes damaged(ph::Bytes bytes, std::mt19937_64& random) {
  const auto at = random() % std::min<std::size_t>(bytes.size(), 40);
  const auto how = random() % 8;
  if (how == 0) return bytes.substr(0, at);
  if (how == 1) return bytes + 'x';
  bytes[at] = static_cast<char>(how < 5 ? 0xc0 + random() % 0x20 : random());
  return bytes;
}

}  // namespace

TEST_CASE("flat reader: it reads what encode writes") {
  std::mt19937_64 random(1);
  for (int round = 0; round < 5'000; ++round) {
    const auto bytes = ph::encode(any_mixed(random));
    Mixed read;
    REQUIRE(ph::detail::FlatReader(bytes).read(read));
    REQUIRE(ph::encode(read) == bytes);
  }
}

TEST_CASE("flat reader: what it reads of damaged bytes, msgpack's objects give too") {
  std::mt19937_64 random(2);
  int taken = 0;
  constexpr int kRounds = 30'000;
  for (int round = 0; round < kRounds; ++round) {
    const auto bytes = damaged(ph::encode(any_mixed(random)), random);
    Mixed read;
    if (!ph::detail::FlatReader(bytes).read(read)) continue;
    ++taken;
    REQUIRE(ph::encode(read) == ph::encode(ph::detail::Unpacked(bytes).get().as<Mixed>()));
  }
  CHECK(taken > kRounds / 10);
  CHECK(taken < kRounds * 9 / 10);
}

TEST_CASE("flat reader: a number that its field cannot hold is refused with the name of the field") {
  const auto error_of = [](auto tiny, auto small, auto wide) {
    const auto read = ph::decode<Mixed>(ph::encode(std::tuple(tiny, small, wide, 0, true, 0.5, "text")));
    return read ? std::string() : read.error().message;
  };
  CHECK(error_of(-128, 65'535, std::numeric_limits<std::int64_t>::min()).empty());
  CHECK(error_of(128, 0, 0).find("tiny: ") != std::string::npos);
  CHECK(error_of(-129, 0, 0).find("tiny: ") != std::string::npos);
  CHECK(error_of(0, 65'536, 0).find("small: ") != std::string::npos);
  CHECK(error_of(0, -1, 0).find("small: ") != std::string::npos);
  CHECK(error_of(0, 0, std::uint64_t{1} << 63).find("wide: ") != std::string::npos);
}

TEST_CASE("flat reader: a user's own adaptor is not passed by") {
  CHECK(ph::decode<Doubled>(ph::encode(Doubled{21})).value().number == 42);
}

struct Bits {
  int few : 4 = 3;
  PROCESSHUB_FIELDS(few)
};

TEST_CASE("a message with a bit-field can be sent") { CHECK(processhub::encode(Bits{}) == "\x91\x03"); }

}  // namespace flat_reader_test
