#include "core/node/command_queue.hpp"

#include <doctest/doctest.h>

#include <condition_variable>
#include <memory>
#include <string>
#include <thread>

#include "core/node/batch_writers.hpp"

namespace processhub::runtime::command_queue_test {
namespace {

struct StoppedClock final : NodeClock {
  Time now() const override { return {}; }
};
const StoppedClock kClock{};

using Queue = CommandQueue<std::unique_ptr<int>>;
using Batch = CommandBatch<std::unique_ptr<int>>;

TEST_CASE("command queue: what is pushed is taken in order, all at once") {
  Queue queue(kClock, 10);
  CHECK(queue.push(std::make_unique<int>(1)) == Pushed::ok);
  CHECK(queue.push(std::make_unique<int>(2)) == Pushed::ok);
  Batch batch;
  Batch express;
  REQUIRE(queue.take(batch, express));
  REQUIRE(batch.size() == 2);
  CHECK(*batch[0] == 1);
  CHECK(*batch[1] == 2);
  batch.clear();
  CHECK_FALSE(queue.take(batch, express));
}

TEST_CASE("command batch: it grows without moving what it has, and lets go of all of it at once") {
  CommandBatch<std::shared_ptr<int>> batch;
  const auto item = std::make_shared<int>(0);
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 1'000; ++i)
      batch.push_back(i % 2 == 0 ? std::make_shared<int>(i) : std::shared_ptr(item));
    const auto* first = &batch[0];
    for (int i = 0; i < 1'000; ++i) batch.push_back(std::shared_ptr(item));
    CHECK(&batch[0] == first);
    CHECK(batch.size() == 2'000);
    CHECK(*batch[998] == 998);
    CHECK(batch[1'999] == item);
    CHECK(item.use_count() == 1'501);
    batch.clear();
    CHECK(batch.empty());
    CHECK(item.use_count() == 1);
    batch.keep(100);
  }
}

TEST_CASE("command queue: only the first push after the reader went to sleep wakes it") {
  Queue queue(kClock, 10);
  REQUIRE(queue.prepare_to_sleep() == Sleep::until_woken);
  CHECK(queue.push(std::make_unique<int>(1)) == Pushed::wake);
  CHECK(queue.push(std::make_unique<int>(2)) == Pushed::ok);
  CHECK(queue.prepare_to_sleep() == Sleep::no);
  Batch batch;
  Batch express;
  REQUIRE(queue.take(batch, express));
  CHECK(queue.push(std::make_unique<int>(3)) == Pushed::ok);
}

TEST_CASE(
    "command queue: over its limit it refuses and leaves the item to the caller, but what must come is "
    "taken") {
  Queue queue(kClock, 1);
  CHECK(queue.push(std::make_unique<int>(1)) == Pushed::ok);
  auto second = std::make_unique<int>(2);
  CHECK(queue.push(std::move(second)) == Pushed::full);
  REQUIRE(second != nullptr);
  CHECK(queue.push(std::move(second), Place::line, kUnlimited) == Pushed::ok);
}

TEST_CASE("command queue: bytes are bounded too, and an empty queue takes any") {
  Queue queue(kClock, 10, 100);
  CHECK(queue.push(std::make_unique<int>(1), Place::line, {500}) == Pushed::ok);
  CHECK(queue.push(std::make_unique<int>(2), Place::line, {1}) == Pushed::full);
  CHECK(queue.push(std::make_unique<int>(3), Place::line, kUnlimited) == Pushed::ok);
  Batch batch;
  Batch express;
  REQUIRE(queue.take(batch, express));
  CHECK(queue.push(std::make_unique<int>(4), Place::line, {60}) == Pushed::ok);
  CHECK(queue.push(std::make_unique<int>(5), Place::line, {40}) == Pushed::ok);
  CHECK(queue.push(std::make_unique<int>(6), Place::line, {1}) == Pushed::full);
}

TEST_CASE("command queue: what has to do with nothing that waits passes it, but no fence") {
  Queue queue(kClock, 10);
  queue.push(std::make_unique<int>(1));
  queue.push(std::make_unique<int>(2), Place::alone);
  queue.push(std::make_unique<int>(3), Place::fence);
  queue.push(std::make_unique<int>(4), Place::alone);
  queue.push(std::make_unique<int>(5), Place::express);
  const auto values = [](Batch& batch) {
    std::vector<int> out;
    for (std::size_t i = 0; i < batch.size(); ++i) out.push_back(*batch[i]);
    return out;
  };
  Batch line;
  Batch express;
  REQUIRE(queue.take(line, express));
  CHECK(values(line) == std::vector<int>{1, 3, 4});
  CHECK(values(express) == std::vector<int>{2, 5});

  express.clear();  // the fence is taken, and not yet dealt with
  queue.push(std::make_unique<int>(6), Place::alone);
  queue.push(std::make_unique<int>(7), Place::express);
  queue.take_express(express);
  CHECK(values(express) == std::vector<int>{7});
  queue.passed_fence();
  express.clear();
  queue.push(std::make_unique<int>(8), Place::alone);
  queue.take_express(express);
  CHECK(values(express) == std::vector<int>{8});
  line.clear();
  express.clear();
  REQUIRE(queue.take(line, express));
  CHECK(values(line) == std::vector<int>{6});
  CHECK(express.empty());
  CHECK(queue.prepare_to_sleep() == Sleep::until_woken);
}

TEST_CASE("command queue: after close it refuses everything and still gives what it has") {
  Queue queue(kClock, 10);
  CHECK(queue.push(std::make_unique<int>(1)) == Pushed::ok);
  queue.close();
  auto late = std::make_unique<int>(2);
  CHECK(queue.push(std::move(late)) == Pushed::closed);
  CHECK(queue.push(std::move(late), Place::line, kUnlimited) == Pushed::closed);
  CHECK(late != nullptr);
  Batch batch;
  Batch express;
  CHECK(queue.take(batch, express));
}

TEST_CASE("command queue: a push without the lock obeys the order, the fences, the limits and the end") {
  Queue queue(kClock, 3, 100);
  auto refused = std::make_unique<int>(0);
  const auto offer = [&](std::size_t bytes) {
    return queue.push_unlocked(std::move(refused), Place::line, {bytes});
  };
  CHECK(queue.push_unlocked(std::make_unique<int>(1), Place::fence, {60}) == Pushed::wake);
  CHECK(offer(60) == Pushed::full);
  CHECK(queue.push(std::make_unique<int>(2), Place::alone) == Pushed::ok);
  CHECK(queue.push_unlocked(std::make_unique<int>(3), Place::alone, {}) == Pushed::wake);
  CHECK(queue.size() == 3);
  CHECK(offer(0) == Pushed::full);
  queue.close();
  Batch line;
  Batch express;
  REQUIRE(queue.take(line, express));
  REQUIRE(line.size() == 3);
  for (int i = 0; i < 3; ++i) CHECK(*line[i] == i + 1);
  CHECK(offer(0) == Pushed::closed);
  CHECK(refused != nullptr);
  CHECK(queue.size() == 0);
}

TEST_CASE("command queue: expected answers wake the reader together, and delay nothing else") {
  Commands queue(kClock, 10);
  const auto answer = [&] {
    AnswerWriter writer{{NodeId::of("a", 1), 7}, "42"};
    return queue.write(writer, kUnlimited);
  };
  queue.expect(3);
  CHECK(answer() == Pushed::ok);
  REQUIRE(queue.prepare_to_sleep(true) == Sleep::while_gathering);
  CHECK(answer() == Pushed::ok);
  SUBCASE("the last one wakes it") { CHECK(answer() == Pushed::wake); }
  SUBCASE("so does a command") { CHECK(queue.push({}, Place::express) == Pushed::wake); }
  SUBCASE("after the timeout, it takes what has gathered") {
    CHECK(queue.prepare_to_sleep(false) == Sleep::no);
  }
  CHECK(queue.prepare_to_sleep(true) == Sleep::no);
}

/// A reader that sleeps as the loop does: on something that only `wake` answers ring.
struct Sleeper {
  std::mutex mutex{};
  std::condition_variable rung{};
  bool bell = false;

  void ring() {
    std::lock_guard lock(mutex);
    bell = true;
    rung.notify_one();
  }
  void wait() {
    std::unique_lock lock(mutex);
    rung.wait(lock, [&] { return std::exchange(bell, false); });
  }
};

TEST_CASE("command queue: no wake-up is lost and each writer's commands keep their order") {
  constexpr std::uint64_t kEach = 20'000;
  CommandQueue<std::uint64_t> queue(kClock, 1U << 20);
  Sleeper sleeper;
  auto write = [&](std::uint64_t writer) {
    for (std::uint64_t i = 0; i < kEach; ++i) {
      const auto pushed =
          i % 5 < 2 ? queue.push_unlocked(writer << 32 | i, Place::line, {}) : queue.push(writer << 32 | i);
      if (pushed == Pushed::wake) sleeper.ring();
    }
  };
  std::thread first(write, 0);
  std::thread second(write, 1);
  CommandBatch<std::uint64_t> batch;
  CommandBatch<std::uint64_t> express;
  std::uint64_t next[2] = {0, 0};
  int out_of_order = 0;
  while (next[0] + next[1] < 2 * kEach) {
    if (queue.prepare_to_sleep() == Sleep::until_woken) sleeper.wait();
    queue.take(batch, express);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const auto item = batch[i];
      out_of_order += (item & 0xFFFFFFFF) == next[item >> 32]++ ? 0 : 1;
    }
    batch.clear();
  }
  first.join();
  second.join();
  CHECK(out_of_order == 0);
}

TEST_CASE("loop traffic: a bucket is quiet again when all that entered has left") {
  LoopTraffic traffic;
  const auto bucket = LoopTraffic::bucket_of(0x123456789abcdef0);
  CHECK(traffic.quiet(bucket));
  CHECK(traffic.enter(bucket));
  CHECK_FALSE(traffic.enter(bucket));
  traffic.leave(bucket);
  CHECK_FALSE(traffic.quiet(bucket));
  traffic.leave(bucket);
  CHECK(traffic.quiet(bucket));
  CHECK_FALSE(traffic.enter(LoopTraffic::kNone));
  CHECK(traffic.quiet(bucket));
}

TEST_CASE("loop traffic: while a broadcast is under way no bucket is quiet") {
  LoopTraffic traffic;
  const auto bucket = LoopTraffic::bucket_of(7);
  traffic.enter(LoopTraffic::kEveryBucket);
  CHECK_FALSE(traffic.quiet(bucket));
  traffic.leave(LoopTraffic::kEveryBucket);
  CHECK(traffic.quiet(bucket));
}

}  // namespace
}  // namespace processhub::runtime::command_queue_test
