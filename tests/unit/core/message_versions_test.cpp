// Messages between two versions of a program: what is new at the end, what is gone, and what is spelled
// otherwise.
#include <doctest/doctest.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "processhub/message.hpp"

namespace message_versions_test {
enum Colour { red, green };
}  // namespace message_versions_test
MSGPACK_ADD_ENUM(message_versions_test::Colour)

namespace message_versions_test {

using namespace processhub;
using namespace std::chrono_literals;

namespace {

Bytes from_hex(std::string_view text) {
  Bytes out;
  for (std::size_t i = 0; i < text.size(); i += 2)
    out.push_back(static_cast<char>(std::stoi(std::string(text.substr(i, 2)), nullptr, 16)));
  return out;
}

namespace v1 {
struct Add {
  std::int64_t by = 0;
  PROCESSHUB_FIELDS(by)
};
struct Money {
  std::int64_t cents = 0;
  PROCESSHUB_FIELDS(cents)
};
struct Deposit {
  Money sum{};
  std::string note = "none";
  PROCESSHUB_FIELDS(sum, note)
};
}  // namespace v1

namespace v2 {
struct Add {
  std::int64_t by = 0;
  std::string why = "no reason";
  PROCESSHUB_FIELDS(by, why)
};
enum class Kind { cash, card };
struct Money {
  std::int64_t cents = 0;
  std::string currency = "EUR";
  PROCESSHUB_FIELDS(cents, currency)
};
struct Deposit {
  Money amount{};
  Removed<std::string> note{};
  std::variant<Kind, std::string> from{};
  std::chrono::seconds hold = 24h;
  static constexpr Renamed ph_renamed[] = {{.was = "sum", .is = "amount"}};
  PROCESSHUB_FIELDS(amount, note, from, hold)
};
}  // namespace v2

struct Inner {
  std::string text{};
  std::vector<std::int64_t> numbers{};
  PROCESSHUB_FIELDS(text, numbers)
};
struct Point {
  int x = 0;
  int y = 0;
  MSGPACK_DEFINE(x, y)
};
struct All {
  bool yes = true;
  std::int64_t small = -7, large = 1LL << 40;
  std::uint8_t byte = 200;
  double half = 0.5, whole = 3.0;
  float quarter = 0.25F;
  std::string text = "text";
  std::vector<char> bytes{'a', 'b'};
  std::vector<Inner> list{{"x", {1, 300}}};
  std::map<std::string, Inner> map{{"k", {}}};
  std::set<int> set{3, 1};
  std::array<int, 2> array{4, 5};
  std::pair<int, std::string> pair{6, "p"};
  std::tuple<int, bool> tuple{7, true};
  std::optional<Inner> none{}, some{Inner{"o", {}}};
  Colour colour = green;
  Point point{8, 9};
  PROCESSHUB_FIELDS(yes, small, large, byte, half, whole, quarter, text, bytes, list, map, set, array, pair,
                    tuple, none, some, colour, point)
};

}  // namespace

TEST_CASE("what today's types become on the wire stays byte for byte") {
  const auto as_list = from_hex(
      "dc0013c3f9cf0000010000000000ccc8cb3fe000000000000003ca3e800000a474657874c40261629192a1789201cd01"
      "2c81a16b92a0909201039204059206a1709207c3c092a16f9001920809");
  const auto as_map = from_hex(
      "de0013a3796573c3a5736d616c6cf9a56c61726765cf0000010000000000a462797465ccc8a468616c66cb3fe0000000"
      "000000a577686f6c6503a771756172746572ca3e800000a474657874a474657874a56279746573c4026162a46c697374"
      "9182a474657874a178a76e756d626572739201cd012ca36d617081a16b82a474657874a0a76e756d6265727390a37365"
      "74920103a56172726179920405a4706169729206a170a57475706c659207c3a46e6f6e65c0a4736f6d6582a474657874"
      "a16fa76e756d6265727390a6636f6c6f757201a5706f696e74920809");
  // msgpack 4 writes a whole double as an integer, and msgpack 7 does not. Each reads both.
  const auto with_whole_after = [](Bytes bytes, const Bytes& before) {
    return bytes.replace(bytes.find(before) + before.size(), 1, encode(3.0));
  };
  CHECK(encode(All{}) == with_whole_after(as_list, encode(0.5)));
  CHECK(encode_named(All{}) == with_whole_after(as_map, "whole"));
  CHECK(encode(decode<All>(as_map).value()) == encode(All{}));
  CHECK(decode<double>(from_hex("cb4008000000000000")).value() == 3.0);
}

TEST_CASE(
    "fields at the end are skipped by who does not know them, and have their default for who misses them") {
  CHECK(decode<v1::Add>(encode(v2::Add{7, "rent"})).value().by == 7);
  const auto newer = decode<v2::Add>(encode(v1::Add{7})).value();
  CHECK(newer.by == 7);
  CHECK(newer.why == "no reason");
}

TEST_CASE("a struct inside, a removed field, alternatives and durations follow the same rule") {
  const v2::Deposit sent{.amount = {5, "USD"}, .from = "till", .hold = 3s};
  const auto older = decode<v1::Deposit>(encode(sent)).value();
  CHECK(older.sum.cents == 5);
  CHECK(older.note.empty());
  const auto back = decode<v2::Deposit>(encode(v1::Deposit{{6}, "thanks"})).value();
  CHECK(back.amount.cents == 6);
  CHECK(back.amount.currency == "EUR");
  CHECK(std::get<v2::Kind>(back.from) == v2::Kind::cash);
  CHECK(back.hold == 24h);
  const auto same = decode<v2::Deposit>(encode(sent)).value();
  CHECK(std::get<std::string>(same.from) == "till");
  CHECK(same.hold == 3s);
}

TEST_CASE(
    "by name: a renamed field is written under both names and read under either, a removed one is not") {
  const auto named = encode_named(v2::Deposit{.amount = {5, "USD"}});
  const auto as_map = decode<std::map<std::string, msgpack::object>>(named);
  REQUIRE(as_map);
  std::vector<std::string> names;
  for (const auto& [name, value] : *as_map) names.push_back(name);
  CHECK(names == std::vector<std::string>{"amount", "from", "hold", "sum"});
  CHECK(decode<v2::Deposit>(encode_named(v1::Deposit{{6}, "thanks"})).value().amount.cents == 6);
  // What a class does not know it writes behind all that it knows: the first one counts.
  using Two = std::pair<std::string, v1::Money>;
  const auto map = [](const Two& a, const Two& b) {
    return "\x82" + encode(a.first) + encode(a.second) + encode(b.first) + encode(b.second);
  };
  CHECK(decode<v2::Deposit>(map({"sum", {1}}, {"amount", {2}})).value().amount.cents == 1);
  CHECK(decode<v2::Deposit>(map({"amount", {2}}, {"sum", {1}})).value().amount.cents == 2);
}

TEST_CASE("an unknown name may be a slip in a message, and is a newer field in a state") {
  const auto named = encode_named(v2::Add{7, "rent"});
  const auto refused = decode<v1::Add>(named);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message == "payload does not fit Add: unknown field 'why'; there are: by");
  CHECK(decode_state<v1::Add>(named).value().by == 7);
  CHECK_FALSE(decode<v1::Add>(named));  // only while a state is read
}

TEST_CASE("an alternative that only a newer program knows is refused with its number") {
  using Older = std::variant<v2::Kind>;
  const auto refused = decode<Older>(encode(std::variant<v2::Kind, std::string>("till")));
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.find("alternative 1 is not one of the 1 that this program knows") !=
        std::string::npos);
  const auto bare = decode<Older>(encode(std::string("till")));
  REQUIRE_FALSE(bare);
  CHECK(bare.error().message.find("expected [number of the alternative, its value]") != std::string::npos);
}

TEST_CASE("enums are their numbers, durations and moments numbers of their unit") {
  CHECK(encode(v2::Kind::card) == encode(1));
  CHECK(encode(90s) == encode(90));
  CHECK(encode(std::chrono::duration<double>(0.5)) == encode(0.5));
  CHECK(encode(std::chrono::sys_seconds(90s)) == encode(90));
  CHECK(decode<std::chrono::milliseconds>(encode(-5)).value() == -5ms);
  CHECK(decode<v2::Kind>(encode(7)).value() == static_cast<v2::Kind>(7));  // of a newer program
  struct Wait {
    std::chrono::seconds time{};
    v2::Kind kind{};
    std::vector<v2::Kind> kinds{};
    PROCESSHUB_FIELDS(time, kind, kinds)
  };
  CHECK(encode_named(Wait{2s, v2::Kind::card, {v2::Kind::card}}) ==
        "\x83\xa4time\x02\xa4kind\x01\xa5kinds\x91\x01");
  const auto with_kind = [](std::string name) {
    return encode(std::map<std::string, std::string>{{"kind", std::move(name)}});
  };
  CHECK(decode<Wait>(with_kind("card")).value().kind == v2::Kind::card);
  const auto text = decode<Wait>(with_kind("cheque"));
  REQUIRE_FALSE(text);
  CHECK(text.error().message ==
        "payload does not fit Wait: kind: expected a number or one of cash, card, not 'cheque'");
}

TEST_CASE("a number may be written in any form that its value fits into") {
  const auto whole = [](std::string_view hex) { return decode<std::int64_t>(from_hex(hex)); };
  CHECK(whole("d30000000000000005").value() == 5);  // as signed
  CHECK(whole("cb4014000000000000").value() == 5);  // 5.0
  CHECK(whole("ca40a00000").value() == 5);          // 5.0 in four bytes
  CHECK(whole("cbc014000000000000").value() == -5);
  CHECK_FALSE(whole("cb4016000000000000"));  // 5.5
  CHECK_FALSE(whole("cb7ff0000000000000"));  // infinite
  CHECK_FALSE(whole("cb7ff8000000000000"));  // no number
  CHECK(decode<std::vector<std::uint16_t>>(from_hex("91cb4014000000000000")).value() ==
        std::vector<std::uint16_t>{5});
  CHECK_FALSE(decode<std::uint8_t>(from_hex("cbc014000000000000")));
  CHECK(decode<double>(from_hex("05")).value() == 5.0);
  CHECK(decode<double>(from_hex("ca3f000000")).value() == 0.5);
}

namespace shop {
PROCESSHUB_NAMESPACE(shop)
struct PayNow {
  struct Part {};
  PROCESSHUB_FIELDS()
};
struct Old {
  static constexpr std::string_view ph_name = "as_ever";
};
namespace inner {
struct PayNow {};
}  // namespace inner
}  // namespace shop
namespace shop {
PROCESSHUB_NAMESPACE(shop)  // another header of the namespace
struct Refund {};
}  // namespace shop
static_assert(message_name<shop::PayNow>() == "shop.pay_now");
static_assert(message_name<shop::PayNow::Part>() == "shop.part");
static_assert(message_name<shop::Refund>() == "shop.refund");
static_assert(message_name<shop::Old>() == "as_ever");
static_assert(message_name<shop::inner::PayNow>() == "pay_now");

}  // namespace message_versions_test
