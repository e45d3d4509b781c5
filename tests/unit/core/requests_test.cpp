#include "core/api/requests.hpp"

#include <doctest/doctest.h>

#include "core/protocol/wire/request_codec.hpp"
#include "core/runtime/admin/admin_messages.hpp"

namespace requests_test {

using namespace processhub;
using namespace std::chrono_literals;

namespace {

ChildSpec spec_with_every_field() {
  return {"c",
          "counter",
          Payload(5),
          Restart::transient,
          Executor::dedicated,
          {{"k", "v"}},
          "red",
          3,
          4s,
          5s,
          "gpu",
          {"a"},
          6s,
          "p",
          true,
          true,
          true};
}

std::vector<request::Any> samples() {
  auto raw = spec_with_every_field();
  raw.args = Payload::raw("\xc1 no msgpack");
  return {request::Start{{raw}, {1s, false, OnFailure::rollback, {{"a", "b"}}, "tag", true, true}},
          request::Stop{StopBy::prefix, {"shop-"}, {2s}},
          request::UpdateMetadata{"c", {{"k", "v"}}},
          request::Restart{"c"},
          request::Migrate{"c", "b", 3s},
          request::Join{"tcp://127.0.0.1:7001", 4s},
          request::ResetClusterSize{},
          request::Forget{"b"},
          request::Operate{request::OperatorAction::drain},
          request::Lock{"backup", 7, true},
          request::Unlock{1ULL << 40},
          request::Dispatch{"event", Bytes("\0\xff", 2), Scope::global, -1},
          request::Leave{},
          request::Unisolate{"decoder"}};
}

}  // namespace

TEST_CASE("requests: each one survives its encoding, and no prefix of the encoding is accepted") {
  for (const auto& sample : samples()) {
    CAPTURE(sample.index());
    const auto bytes = protocol::encode_request(sample);
    const auto decoded = protocol::decode_request(bytes);
    REQUIRE(decoded.has_value());
    CHECK(decoded->index() == sample.index());
    CHECK(protocol::encode_request(*decoded) == bytes);
    for (std::size_t size = 0; size < bytes.size(); ++size)
      CHECK_FALSE(protocol::decode_request(bytes.substr(0, size)).has_value());
  }
  auto start = *protocol::decode_request(protocol::encode_request(samples().front()));
  CHECK(get<request::Start>(start).specs.at(0).args.bytes() == "\xc1 no msgpack");
  CHECK(get<request::Start>(start).options.tag == "tag");
}

TEST_CASE("requests: fields of a later version are skipped, and a request of a later version is refused") {
  auto bytes = protocol::encode_request(request::Forget{"b"});
  ++bytes.front();
  auto later = protocol::decode_request(bytes + "\x07");
  REQUIRE(later.has_value());
  CHECK(get<request::Forget>(*later).node == "b");
  CHECK_FALSE(protocol::decode_request("\x91\x7f").has_value());
}

TEST_CASE("requests: validate refuses what no cluster would accept") {
  const auto error_of = [](request::Any request) {
    const auto valid = request::validate(request, 1U << 20);
    return valid ? std::string() : valid.error().message;
  };
  const ChildSpec spec{.id = "c", .type = "counter"};
  CHECK(error_of(request::Start{{spec}}).empty());
  CHECK(error_of(request::Start{{spec, spec}}) == "child 'c' is named twice in one call");
  CHECK(error_of(request::Lock{std::string(2'000, 'x')}) == "lock: the reason is longer than 1 KiB");
  CHECK(error_of(request::Dispatch{"event", {}, Scope::local, -1}).starts_with("dispatch: a priority"));
}

TEST_CASE("admin messages: a spec with more than 15 fields is read as it was written") {
  const auto spec = spec_with_every_field();
  const auto json = json_of(runtime::packed(spec));
  CHECK(json.size() == 17);
  CHECK(json_of(runtime::packed(runtime::unpacked<ChildSpec>({"spec", json}))) == json);
}

TEST_CASE("admin messages: unknown keys and names are refused in a request, and ignored in an answer") {
  const Json later{{"id", "c"}, {"type", "counter"}, {"executor", "gpu"}, {"colour", "red"}};
  CHECK_THROWS_WITH(runtime::unpacked<ChildSpec>({"spec", later}),
                    "spec: 'executor' is 'gpu'; it may be pooled, dedicated, process");
  CHECK(runtime::unpacked<ChildSpec>({"spec", later, runtime::AdminArgs::Unknown::ignored}).type ==
        "counter");
}

}  // namespace requests_test
