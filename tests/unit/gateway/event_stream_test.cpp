// Event ids, and streams that resume at one node. tests/sim/topic_readers_test.cpp has several nodes.
#include <random>

#include "core/api/topic_position.hpp"
#include "tests/unit/gateway/gateway_fixture.hpp"

namespace processhub::hub_test::event_stream_test {

using namespace gateway_fixture;

std::int64_t total_in(const std::optional<std::string>& event) {
  return Json::parse(event.value()).at("body").at(0).get<std::int64_t>();
}

TEST_CASE("event streams: a reader gets the reliable publications after its id, and a count of the others") {
  Port port;
  const auto publish = [&](std::int64_t total, bool reliable) {
    REQUIRE(port.hub->publish_raw("news", "numbers", encode(std::vector{total}), {.reliable = reliable}));
  };
  Exchange first(port.number, "GET /v1/topics/news");
  REQUIRE(port.reaches("processhub_gateway_streams", 1));
  for (int total = 1; total <= 4; ++total) publish(total, total != 3);
  REQUIRE(total_in(first.next("")) == 1);
  const auto id = first.last_event_id();
  for (int total = 2; total <= 4; ++total) REQUIRE(total_in(first.next("")) == total);

  Exchange by_header(port.number, "GET /v1/topics/news?last_event_id=old", {"Last-Event-ID: " + id});
  Exchange by_parameter(port.number, "GET /v1/topics/news?last_event_id=" + id);
  for (auto* stream : {&by_header, &by_parameter}) {
    CHECK(stream->next("missed") == "1");
    CHECK(total_in(stream->next("")) == 2);
    CHECK(total_in(stream->next("")) == 4);
  }
  publish(5, true);
  CHECK(total_in(by_header.next("")) == 5);
  CHECK(Exchange(port.number, "GET /v1/topics/news", {"Last-Event-ID: 17"}).next("missed") == "1");
}

TEST_CASE("event streams: a loss on the hook thread is reported once, and without a later publication") {
  const Promise<void> reached;
  const Promise<void> opened;
  Port port;
  port.hub->on_event("hold", [&](NodeId, const Bytes&) {
    reached.complete({});
    REQUIRE(opened.future().get());
  });
  Exchange stream(port.number, "GET /v1/topics/news");
  REQUIRE(stream.next("position"));
  REQUIRE(port.hub->dispatch("hold", {}));
  REQUIRE(reached.future().get());
  // The gateway's subscriptions share one queue, so those of another stream fill it.
  const Exchange stalled(port.number, "GET /v1/topics/bulk");
  REQUIRE(port.reaches("processhub_gateway_streams", 2));
  for (int i = 0; i < 64; ++i) REQUIRE(port.hub->publish_raw("bulk", "text", Bytes(kMaxTopicBody, 'x')));
  for (int i = 0; i < 3; ++i) REQUIRE(port.hub->publish_raw("news", "numbers", encode(std::vector{1})));
  const auto lost = [&] {
    return port.hub->metrics().value("processhub_topic_missed_total", {{"where", "stream"}});
  };
  REQUIRE(eventually([&] { return lost() == 3; }));
  opened.complete({});
  // The report follows the conversion of 64 MiB to JSON, which takes half a minute under TSan.
  CHECK(stream.next("missed", std::chrono::minutes(2)) == "3");
  CHECK(eventually([&] { return lost() > 3; }));  // of the stalled reader
  REQUIRE(port.hub->publish_raw("news", "numbers", encode(std::vector{2})));
  CHECK(total_in(stream.next("")) == 2);  // a second report would come first
}

TEST_CASE("event ids: each reads back as it was, and a damaged one is refused or is another id") {
  for (std::uint64_t seed = 1; seed <= 2'000; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random(seed);
    const auto number = [&] { return random() >> (1 + random() % 63); };
    EventId id{number()};
    for (auto count = 1 + random() % 4; count > 0; --count)
      id.position.nodes[number()] = {number(), number()};
    auto text = id.str();
    const auto read = EventId::parse(text);
    REQUIRE(read);
    REQUIRE((read->issued == id.issued && read->position == id.position));
    text.replace(random() % text.size(), random() % 3, random() % 3, "._0z-\n"[random() % 6]);
    if (const auto other = EventId::parse(text))
      REQUIRE(EventId::parse(other->str())->position == other->position);
  }
  EventId large;
  for (std::uint64_t node = 0; node <= EventId::kMostNodes; ++node) large.position.nodes[node];
  CHECK_FALSE(EventId::parse(large.str()));
}

TEST_CASE("event streams: a quiet one gets its position as an event, and a polyfill resumes from it") {
  Port port([](HubConfig& c) { c.gateway_stream_age = std::chrono::seconds(1); });
  Exchange quiet(port.number, "GET /v1/topics/news");
  REQUIRE(quiet.next("position") == "{}");
  CHECK(port.reaches("processhub_gateway_streams", 0));  // at its age
  REQUIRE(port.hub->publish_raw("news", "numbers", encode(std::vector{7}), {.reliable = true}));
  Exchange again(port.number, "GET /v1/topics/news?last_event_id=old&lastEventId=" + quiet.last_event_id());
  CHECK(total_in(again.next("")) == 7);
}

}  // namespace processhub::hub_test::event_stream_test
