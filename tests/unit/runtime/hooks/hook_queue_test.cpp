// The test's own thread is the hook thread, so nothing is handled until a test says so.
#include "core/runtime/hooks/hook_queue.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

namespace processhub::runtime::hook_queue_test {
namespace {

using Lines = std::vector<std::string>;
constexpr std::size_t kFull = HookQueue::kMostBytes / kMaxTopicBody;

std::shared_ptr<const TopicMessage> publication(std::string topic, std::size_t bytes = 0,
                                                std::uint64_t missed = 0) {
  return std::make_shared<TopicMessage>(TopicMessage{.topic = std::move(topic),
                                                     .body = Bytes(bytes, 'x'),
                                                     .publisher = NodeId::of("a", 1),
                                                     .missed = missed});
}

struct Queue : HookQueue {
  SubscriptionId add(bool is_gateway = false) {
    return subscribe({">", [](const TopicMessage&) {}, [](const Missed&) {}, is_gateway});
  }
  void fill(SubscriptionId id) {
    const auto large = publication("large", kMaxTopicBody);
    for (std::size_t i = 0; i < kFull; ++i) push_publication(id, large);
  }
  /// Handles everything. Returns a line for each report and small publication. `after(n)` follows item n.
  Lines run(const std::function<void(std::size_t)>& after = [](std::size_t) {}) {
    Lines lines;
    stop();
    work([&](const Item& item) {
      if (const auto* report = std::get_if<Report>(&item))
        lines.push_back("missed " + std::to_string(report->missed.count) + " " + report->missed.topic +
                        " after " + std::to_string(handled));
      const auto* one = std::get_if<Published>(&item);
      if (one != nullptr && one->message->body.empty())
        lines.push_back(one->message->topic + " +" + std::to_string(one->message->missed + one->repeats));
      after(++handled);
    });
    return lines;
  }
  std::size_t handled = 0;
};

TEST_CASE("hook queue: a full subscription costs hooks, events and other subscriptions nothing") {
  Queue queue;
  const auto slow = queue.add();
  const auto other = queue.add();
  const auto small = publication("small");
  for (std::size_t i = 0; i < HookQueue::kMostItems + 5; ++i) queue.push_publication(slow, small);
  CHECK(queue.push_hook(HookEvent(hook::ChildFailed{})));
  CHECK(queue.event_room() == HookQueue::kEventWindow);
  queue.push_publication(other, small);
  const auto dropped = queue.take_dropped();
  REQUIRE(dropped.size() == 1);
  CHECK((dropped[0].place == LossPlace::program && dropped[0].count == 5 && dropped[0].subscriber == ">"));
  CHECK(queue.take_dropped().empty());
  queue.unsubscribe(slow);
  CHECK(queue.run() == Lines{"small +0"});
  CHECK(queue.handled == 2);
}

TEST_CASE("hook queue: hub_shutdown is not dropped") {
  Queue queue;
  while (queue.push_hook(HookQueue::Typed{})) {
  }
  CHECK(queue.push_hook(HookEvent(hook::HubShutdown{})));
}

TEST_CASE("hook queue: a loss is reported behind the publications before it, without a later one") {
  Queue queue;
  const auto id = queue.add();
  queue.fill(id);
  for (const char* topic : {"a", "b", "a"}) queue.push_publication(id, publication(topic));
  queue.push_loss(id, {{}, {}, 0, true, false});
  auto lines = queue.run();
  std::erase_if(lines, [](const auto& line) { return line.starts_with("missed 0  after 6"); });
  REQUIRE(lines.size() == 2);
  CHECK(lines[0].starts_with("missed 2 a after 6"));
  CHECK(lines[1].starts_with("missed 1 b after 6"));
  CHECK(queue.handled == kFull + 3);
}

TEST_CASE("hook queue: the next publication on the topic follows the report, and repeats it") {
  Queue queue;
  const auto id = queue.add();
  queue.fill(id);
  // The loop reports a loss on a link, and puts it into the next publication, which is dropped here.
  queue.push_loss(id, {"a", NodeId::of("a", 1), 3, false, true});
  queue.push_publication(id, publication("a", 0, 3));
  const auto lines = queue.run([&](std::size_t handled) {
    if (handled != 1) return;
    for (const auto& next : {publication("b"), publication("a", 0, 10), publication("a")})
      queue.push_publication(id, next);
  });
  CHECK(lines == Lines{"missed 4 a after 64", "b +0", "a +14", "a +0"});
}

TEST_CASE("hook queue: a position of the gateway does not pass the report of any of its subscriptions") {
  Queue queue;
  const auto feed = queue.add(true);
  const auto positions = queue.add(true);
  queue.fill(feed);
  queue.push_publication(feed, publication("a"));
  queue.push_publication(positions, publication(""));
  const auto lines = queue.run([&](std::size_t handled) {
    if (handled == 1) queue.push_publication(positions, publication(""));
  });
  CHECK(lines == Lines{"missed 1 a after 64", " +0"});
  const auto dropped = queue.take_dropped();
  REQUIRE(dropped.size() == 1);
  CHECK((dropped[0].place == LossPlace::stream && dropped[0].count == 1));
}

TEST_CASE("hook queue: what a stop discards is counted and reported, and hooks stay") {
  Queue queue;
  const auto id = queue.add();
  queue.push_loss(id, {"a", NodeId::of("a", 1), 3, false, true});
  queue.fill(id);
  queue.push_event({"tick", {}, {}});
  REQUIRE(queue.push_hook(HookQueue::Typed{}));
  CHECK_FALSE(queue.await_handled(Time{}));
  const auto discarded = queue.discard();
  CHECK(discarded.events == Lines{"tick"});
  CHECK(discarded.publications == kFull);
  CHECK(queue.take_dropped().at(0).count == kFull);
  CHECK(queue.run() == Lines{"missed 3 a after 1", "missed 64 large after 2"});
  CHECK(queue.await_handled(Time{}));
}

}  // namespace
}  // namespace processhub::runtime::hook_queue_test
