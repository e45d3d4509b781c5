// The flat form of calls and replies on the wire.
#include <doctest/doctest.h>

#include <string>
#include <tuple>

#include "core/protocol/wire/messages.hpp"
#include "core/protocol/wire/note_text.hpp"

namespace processhub::protocol::call_views_test {
namespace {

template <class M>
auto fields(const M& message) {
  return message.ph_fields()([](const auto&... f) { return std::tuple(f...); });
}

CallRequest full_request() {
  return {{"add", std::string(300, '\x01'), true},
          NodeId::of("node-a", 12'345),
          77,
          "child",
          Duration(5'000'000),
          3};
}

TEST_CASE("flat calls: a key travels in the envelope of release 0.3") {
  const auto released = encode_body(CallRequest{{"ph.keyed", "\x94\xa3put\xa2\x91\x05\xa1k\xa7key:ops"}});
  CHECK(encode_body(CallRequest{{.message = "put", .body = "\x91\x05", .key = make_key("k", "key:ops")}}) ==
        released);
  const auto read = decode_body<CallRequest>(released).value();
  REQUIRE(read.key);
  CHECK(read.message + read.body + read.key->key + read.key->caller == "put\x91\x05kkey:ops");
}

TEST_CASE("flat calls: every field survives, with and without an origin") {
  for (const auto origin : {NodeId{}, NodeId::of("node-a", 12'345)}) {
    auto request = full_request();
    request.origin = origin;
    const auto back = decode_body<CallRequest>(encode_body(request));
    REQUIRE(back);
    CHECK(fields(*back) == fields(request));
  }
  const CallReply reply{9, ErrorCode::moved, "gone", {}};
  const auto back = decode_body<CallReply>(encode_body(reply));
  REQUIRE(back);
  CHECK(fields(*back) == fields(reply));
}

TEST_CASE("flat calls: a call of this node's own names no node") {
  auto request = full_request();
  request.origin = {};
  CHECK(encode_body(request).find("node-a") == std::string::npos);
  CHECK(encode_body(request).size() == 28 + 5 + 3 + 300);
}

TEST_CASE("flat calls: a trace travels in the header, and a reader that does not know it skips it") {
  for (const auto origin : {NodeId{}, NodeId::of("node-a", 12'345)}) {
    auto request = full_request();
    request.origin = origin;
    request.trace = std::make_shared<const Trace>(Trace{{1, 2, 3}, {4}, 1});
    auto bytes = encode_body(request);
    const auto back = decode_body<CallRequest>(bytes);
    REQUIRE(back);
    CHECK(fields(*back) == fields(request));
    REQUIRE(back->trace);
    CHECK(*back->trace == *request.trace);
    bytes[1] = static_cast<char>(bytes[1] & ~4);  // as if the flag meant nothing
    const auto skipped = decode_body<CallRequest>(bytes);
    REQUIRE(skipped);
    CHECK(fields(*skipped) == fields(request));
    CHECK_FALSE(skipped->trace);
    bytes[1] = static_cast<char>(bytes[1] | 4);
    bytes[0] = 28;  // it says so, and has none
    CHECK_FALSE(decode_body<CallRequest>(bytes));
  }
}

TEST_CASE("flat calls: a longer header of a later version is skipped") {
  auto bytes = encode_body(full_request());
  bytes.insert(28, "later");
  bytes[0] = 33;
  const auto back = decode_body<CallRequest>(bytes);
  REQUIRE(back);
  CHECK(fields(*back) == fields(full_request()));
}

TEST_CASE("flat calls: what is cut short or claims too much is refused") {
  auto request = full_request();
  request.body.clear();
  const auto bytes = encode_body(request);
  for (std::size_t n = 0; n < bytes.size(); ++n)
    CHECK_FALSE(decode_body<CallRequest>(std::string_view(bytes).substr(0, n)));
  for (const std::size_t at : {4U, 8U}) {  // the sizes of id and message
    auto claims = bytes;
    claims[at + 3] = '\x7f';
    CHECK_FALSE(decode_body<CallRequest>(claims));
  }
  auto endless = bytes;
  endless[27] = '\xff';
  CHECK_FALSE(decode_body<CallRequest>(endless));
  CHECK_FALSE(decode_body<CallReply>(std::string_view("\x0a\0\0", 3)));
  CHECK_FALSE(decode_body<CallReply>(std::string_view("\x02\0", 2)));
}

}  // namespace
}  // namespace processhub::protocol::call_views_test
