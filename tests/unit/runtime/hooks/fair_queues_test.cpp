#include "core/runtime/hooks/fair_queues.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>

namespace processhub::runtime::fair_queues_test {
namespace {

using namespace std::chrono_literals;

/// Each letter is an item, and names its queue.
struct Letters {
  void push(std::string_view letters) {
    for (const char letter : letters) queues.push(static_cast<QueueKey>(letter), letter, 10);
  }
  std::string run(std::size_t most = SIZE_MAX) {
    std::string order;
    while (!queues.empty() && order.size() < most) {
      const auto entry = queues.pop();
      order += entry.item;
      queues.charge(entry.queue, takes[entry.item]);
    }
    return order;
  }
  std::map<char, Duration> takes{};
  FairQueues<char> queues{};
};

TEST_CASE("fair queues: quick items keep the order of their arrival") {
  Letters letters{{{'a', 1ms}, {'b', 10ms}}};
  letters.push("abbacab");
  CHECK(letters.queues.load('b').bytes == 30);
  CHECK(letters.run() == "abbacab");
  CHECK(letters.queues.load('b').bytes == 0);
}

TEST_CASE("fair queues: a queue that has had its turn lets the others pass, however many they hold") {
  Letters letters{{{'s', 60ms}, {'q', 1ms}}};
  letters.push("sssssqqqqqq");
  CHECK(letters.run() == "ssqqqqqqsss");
}

TEST_CASE("fair queues: queues with a backlog get equal time, not equal numbers of items") {
  Letters letters{{{'s', 300ms}, {'q', 10ms}}};
  letters.push(std::string(100, 's') + std::string(3'000, 'q'));
  const auto order = letters.run(310);
  CHECK(std::ranges::count(order, 's') == 10);
}

TEST_CASE("fair queues: time that a queue has used while nothing waited does not count against it") {
  Letters letters{{{'s', 5s}}};
  letters.push("s");
  letters.run();
  letters.push("sq");
  CHECK(letters.run() == "sq");
}

TEST_CASE("fair queues: a queue may be erased while it rests, or while its item runs") {
  Letters letters{{{'s', 1s}}};
  letters.push("sssq");
  CHECK(letters.run(1) == "s");
  CHECK(letters.queues.holds_up_to(2));
  CHECK(letters.queues.erase('s').size() == 2);
  CHECK_FALSE(letters.queues.holds_up_to(3));
  const auto last = letters.queues.pop();
  letters.queues.erase(last.queue);
  letters.queues.charge(last.queue, 1s);
  CHECK(letters.queues.keys().empty());
}

}  // namespace
}  // namespace processhub::runtime::fair_queues_test
