// The record of a durable child: what each version wrote is read, and damage is not.
#include "core/worker/durable/record.hpp"

#include <doctest/doctest.h>

#include <string_view>

#include "core/base/hash.hpp"

namespace record_test {

using namespace processhub;
using namespace processhub::runtime;
using namespace std::string_view_literals;

/// State "five", no callers, nothing forgotten, the reminder "r" of "m" at 9, one life.
constexpr auto kFields = "\xa4\x66ive\x90\x00\x91\x94\xa1r\x09\xa1m\xa0\x91\x92\x07\x02"sv;
/// The same with the reminder's count of failures.
constexpr auto kFieldsNow = "\xa4\x66ive\x90\x00\x91\x95\xa1r\x09\xa1m\xa0\x00\x91\x92\x07\x02"sv;

TEST_CASE("record: one without a checksum is read whole, and so is one with later fields") {
  Bytes later = "\x97" + Bytes(kFields);
  protocol::Writer w(later);
  w.uint(hash64(later));
  w.text("of a later version");
  for (const auto& bytes : {"\x95" + Bytes(kFields), later}) {
    const auto record = decode_record(bytes);
    REQUIRE(record);
    CHECK(record->state == "five");
    CHECK(record->reminders.at(0).due == 9);
    CHECK(record->lives.at(0).handled == 2);
    CHECK(encode_record(*record).starts_with("\x96" + Bytes(kFieldsNow)));
  }
}

TEST_CASE("record: no bit can change, and no end be lost, unnoticed") {
  auto record = decode_record("\x95" + Bytes(kFields)).value();
  SUBCASE("without publishers") {}
  SUBCASE("with publishers") { record.publishers = {{3, 4}}; }
  SUBCASE("of a child that has ended") { record.ended = true; }
  const auto whole = encode_record(record);
  REQUIRE(encode_record(decode_record(whole).value()) == whole);
  CHECK(decode_record(whole).value().ended == record.ended);
  for (std::size_t at = 0; at < whole.size(); ++at) {
    CAPTURE(at);
    CHECK_FALSE(decode_record(whole.substr(0, at)));
    for (unsigned bit = 0; bit < 8; ++bit) {
      auto damaged = whole;
      damaged[at] = static_cast<char>(static_cast<unsigned char>(damaged[at]) ^ (1U << bit));
      CHECK_FALSE(decode_record(damaged));
    }
  }
}

}  // namespace record_test
