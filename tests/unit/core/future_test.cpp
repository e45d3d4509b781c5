#include "processhub/future.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <functional>
#include <thread>
#include <vector>

namespace processhub::future_test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("future: the first answer wins, and a wait without one times out") {
  const Promise<int> promise;
  CHECK_FALSE(promise.future().wait_for(1ms));
  CHECK_FALSE(promise.future().wait_for(std::chrono::seconds::min()));
  promise.complete(1);
  Result<int> second = 2;
  CHECK(promise.complete_quietly(second));
  promise.complete(3);
  CHECK(promise.future().wait_for(std::chrono::hours::max()).value().value() == 1);
}

TEST_CASE("future: a quiet completion runs no callback") {
  const Promise<int> promise;
  int seen = 0;
  promise.future().then([&](const Result<int>& answer) { seen += *answer; });
  Result<int> answer = 5;
  CHECK_FALSE(promise.complete_quietly(answer));
  CHECK_FALSE(promise.future().ready());
  promise.complete(answer);
  CHECK(seen == 5);
}

TEST_CASE("future: an answer whose move throws ends as an error") {
  struct Fragile {
    explicit Fragile(const bool& flag) : throws(&flag) {}
    Fragile(const Fragile& other) : throws(other.throws) {
      if (*throws) throw std::bad_alloc();
    }
    const bool* throws;
  };
  bool throws = false;
  Result<Fragile> answer = Fragile(throws);
  throws = true;
  const Promise<Fragile> promise;
  CHECK(promise.complete_quietly(answer));
  CHECK(promise.future().get().error().code == ErrorCode::unknown);
}

TEST_CASE("future: racing writers, callbacks and readers all see one answer") {
  const std::vector<Promise<int>> promises(5'000);
  std::atomic<std::size_t> turn{0};
  std::atomic<int> called{0};
  const auto in_step = [&](const std::function<void(const Promise<int>&)>& act) {
    for (std::size_t at = 0; at < promises.size(); ++at) {
      for (auto seen = turn.load(); seen < at; seen = turn.load()) turn.wait(seen);
      act(promises[at]);
    }
  };
  int read = 0;
  {
    const std::jthread quiet(in_step, [](const Promise<int>& promise) {
      if (Result<int> answer = 1; !promise.complete_quietly(answer)) promise.complete(answer);
    });
    const std::jthread other(in_step, [&](const Promise<int>& promise) {
      promise.future().then([&](const Result<int>& answer) { called += *answer; });
      promise.complete(2);
    });
    for (const auto& promise : promises) {
      read += promise.future().get().value();
      ++turn;
      turn.notify_all();
    }
  }
  CHECK(called == read);
}

}  // namespace
}  // namespace processhub::future_test
