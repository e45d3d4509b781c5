// Each call once: what a durable child remembers of its callers.
#include <doctest/doctest.h>

#include <utility>

#include "core/worker/durable/call_memory.hpp"
#include "core/worker/durable/reminder_book.hpp"

namespace call_memory_test {

using namespace processhub;
using runtime::CallMemory;
using runtime::Record;
using Seen = CallMemory::Seen;
using protocol::CallNumber;

namespace {

/// As the next life reads it.
Record stored(const CallMemory& calls) {
  auto record = runtime::decode_record(runtime::encode_record("state", calls, {}, {}, {}, false));
  REQUIRE(record);
  return std::move(*record);
}

}  // namespace

TEST_CASE("call memory: a call that comes again is not handled again") {
  CallMemory calls;
  const CallNumber first{7, 100, 100};
  CHECK(calls.deduplicate(first) == Seen::never);
  CHECK(calls.deduplicate({7, 100, 100, true}) == Seen::open);
  calls.answer(first, Bytes("done"));
  CHECK(calls.deduplicate({7, 100, 100, true}) == Seen::answered);
  CHECK(*calls.answer_to(first) == "done");
  CHECK(calls.deduplicate({8, 100, 100}) == Seen::never);  // of another caller
}

TEST_CASE("call memory: the next life knows the answers, and which calls were begun") {
  CallMemory before;
  before.deduplicate({7, 1, 1});
  before.answer({7, 1, 1}, Error{ErrorCode::invalid, "no"});
  before.deduplicate({7, 2, 1});
  CallMemory after;
  after.load(stored(before));
  CHECK(after.deduplicate({7, 1, 1, true}) == Seen::answered);
  CHECK(after.answer_to({7, 1, 1}).error().message == "no");
  CHECK(after.deduplicate({7, 2, 1, true}) == Seen::lost);
  CHECK(after.deduplicate({7, 3, 1}) == Seen::never);
}

TEST_CASE("call memory: what a caller has settled is forgotten, and never handled if it comes late") {
  CallMemory calls;
  for (std::uint64_t n = 1; n <= 10; ++n) {
    calls.deduplicate({7, n, n});
    calls.answer({7, n, n}, Bytes("x"));
  }
  const auto record = stored(calls);
  REQUIRE(record.callers.size() == 1);
  CHECK(record.callers[0].calls.size() == 1);
  CHECK(calls.deduplicate({7, 3, 1, true}) == Seen::lost);
}

TEST_CASE("call memory: it stays small, and what it had to forget is not handled again") {
  CallMemory calls;
  for (std::uint64_t n = 1; n <= CallMemory::kMostCalls + 10; ++n) calls.deduplicate({7, n, 1});
  CHECK(calls.deduplicate({7, 5, 1, true}) == Seen::lost);
  CHECK(calls.deduplicate({7, CallMemory::kMostCalls, 1, true}) == Seen::open);
  for (std::uint64_t caller = 100; caller < 100 + 2 * CallMemory::kMostCallers; ++caller)
    CHECK(calls.deduplicate({caller, 10'000 + caller, 10'000 + caller}) == Seen::never);
  const auto record = stored(calls);
  CHECK(record.callers.size() <= CallMemory::kMostCallers);
}

TEST_CASE("call memory: a first attempt that arrives after its caller was forgotten is not handled") {
  CallMemory calls({.callers = 1});
  REQUIRE(calls.deduplicate({7, 100, 100, true}) == Seen::never);
  REQUIRE(calls.deduplicate({8, 200, 200}) == Seen::never);
  CHECK(calls.deduplicate({7, 100, 100}) == Seen::too_old);
  CHECK(calls.deduplicate({7, 300, 300}) == Seen::never);
}

TEST_CASE("call memory: a large answer goes when its caller has stopped waiting, and the call stays known") {
  using std::chrono::seconds;
  CallMemory calls;
  const CallNumber call{7, 100, 100};
  calls.deduplicate(call, seconds(5));
  calls.answer(call, Bytes(100'000, 'x'));
  calls.expire(seconds(5));
  CHECK(calls.deduplicate(call) == Seen::answered);
  calls.expire(seconds(10));
  CHECK(calls.deduplicate(call) == Seen::lost);
  CHECK(runtime::encode_record(stored(calls)).size() < 100);
}

TEST_CASE("a call whose answer was dropped does not begin again, unlike one that was lost half done") {
  using std::chrono::seconds;
  CallMemory calls;
  const CallNumber ended{7, 100, 100};
  const CallNumber half_done{7, 101, 100};
  calls.deduplicate(ended, seconds(5));
  calls.deduplicate(half_done, seconds(5));
  calls.answer(ended, Bytes(100'000, 'x'));
  calls.expire(seconds(10));
  CHECK_FALSE(calls.reopen(ended));
  CallMemory next;
  next.load(stored(calls));
  CHECK_FALSE(next.reopen(ended));
  CHECK(next.reopen(half_done));
}

TEST_CASE("call memory: calls that were forgotten before the clock was set back lock nobody out") {
  constexpr std::uint64_t kMinute = 60'000'000;
  constexpr std::uint64_t kNow = 10'000 * kMinute;
  CallMemory calls;
  calls.on_time(kNow);
  calls.load({.forgotten = kNow + 30 * kMinute});
  CHECK(calls.deduplicate({7, kNow, kNow}) == Seen::never);
  CHECK(calls.deduplicate({7, kNow, kNow, true}) == Seen::open);
  // Our own clock may be the wrong one, and have forgotten these.
  CHECK(calls.deduplicate({8, kNow, kNow, true}) == Seen::too_old);
  CHECK(calls.deduplicate({9, kNow + 29 * kMinute, 0}) == Seen::too_old);
  calls.load({.forgotten = kNow + 1'440 * kMinute});
  CHECK(calls.deduplicate({8, kNow, kNow, true}) == Seen::never);
  CHECK(calls.deduplicate({9, kNow - 61 * kMinute, 0, true}) == Seen::too_old);
}

}  // namespace call_memory_test
