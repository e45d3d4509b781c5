#include "core/protocol/topics/outbox.hpp"

#include <doctest/doctest.h>

#include <string>

#include "core/protocol/topics/news_encoder.hpp"
#include "core/protocol/wire/note_text.hpp"
#include "tests/unit/protocol/topics/publications.hpp"

namespace processhub::protocol::outbox_test {
namespace {

using test::publication;

constexpr std::uint64_t kAnySize = UINT64_MAX;

/// A publication is its topic and order, and a gap its range and counts. Positions count from 1.
std::string send_all(Outbox& outbox) {
  std::string text;
  for (std::uint64_t position = 1; outbox.has_unsent(); outbox.mark_sent(position++)) {
    const auto& entry = outbox.next();
    if (entry.item) text += entry.item->topic + std::to_string(entry.item->order);
    if (entry.gap) {
      text += "(" + std::to_string(entry.gap->after) + "," + std::to_string(entry.gap->upto) + "]";
      for (const auto& [topic, count] : entry.gap->counts)
        text += std::to_string(count) + (topic.empty() ? "?" : topic);
    }
    text += ' ';
  }
  return text;
}

int make_room(Outbox& outbox, std::uint64_t limit) {
  int dropped = 0;
  outbox.make_room(limit, [&](const TopicMessage&) { ++dropped; });
  return dropped;
}

}  // namespace

TEST_CASE("outbox: it sends in the order of publication, and keeps all until it is acknowledged") {
  Outbox outbox(kAnySize);
  for (const auto& item : {publication("r", 1, true), publication("l", 1, false), publication("r", 2, true)})
    outbox.push(item);
  CHECK(send_all(outbox) == "r1 l1 r2 ");
  CHECK(outbox.acknowledge(1));
  CHECK(outbox.first_order(true, 9) == 2);
  outbox.rewind();
  CHECK_FALSE(outbox.acknowledge(3));  // of the session that has ended
  CHECK(send_all(outbox) == "l1 r2 ");
  CHECK(outbox.acknowledge(2));
  CHECK(outbox.empty());
  CHECK(outbox.bytes() == 0);
  CHECK(outbox.first_order(true, 9) == 9);
}

TEST_CASE("outbox: it drops the oldest, lossy ones first, and sends their counts in their place") {
  Outbox outbox(kAnySize);
  outbox.push(publication("a", 1, true));
  const auto each = outbox.bytes();
  for (const auto& item : {publication("b", 2, true), publication("l", 1, false), publication("a", 3, true),
                           publication("a", 4, true)})
    outbox.push(item);
  CHECK(make_room(outbox, 5 * each) == 1);
  CHECK(make_room(outbox, 2 * each) == 3);
  CHECK(outbox.first_order(true, 9) == 1);
  CHECK(send_all(outbox) == "(0,1]1l (0,3]2a1b a4 ");
}

TEST_CASE("outbox: what was sent is never dropped, because the receiver may have it") {
  Outbox outbox(kAnySize);
  outbox.push(publication("a", 1, true));
  CHECK(send_all(outbox) == "a1 ");
  outbox.push(publication("a", 2, true));
  outbox.rewind();
  CHECK(make_room(outbox, 1) == 1);
  CHECK(send_all(outbox) == "a1 (1,2]1a ");
}

TEST_CASE("outbox: a gap from upstream keeps its place, and joins the drops around it") {
  Outbox outbox(kAnySize);
  outbox.push(publication("a", 1, true));
  outbox.push(TopicGap{test::publisher(), true, 1, 5, {{"a", 2}}});
  outbox.push(publication("a", 6, true));
  SUBCASE("kept") { CHECK(send_all(outbox) == "a1 (1,5]2a a6 "); }
  SUBCASE("dropped") {
    CHECK(make_room(outbox, 1) == 2);
    CHECK(send_all(outbox) == "(0,6]4a ");
  }
}

TEST_CASE("outbox: a gap fits into a message, however many topics it has") {
  constexpr std::uint64_t kLongest = 64 << 10;
  Outbox outbox(kLongest);
  for (std::uint64_t order = 1; order <= 5'000; ++order)
    outbox.push(publication(std::string(200, 't') + std::to_string(order), order, true));
  CHECK(make_room(outbox, 1) == 5'000);
  NewsEncoder encoder;
  const auto wire = encoder.gap(*outbox.next().gap).head;
  CHECK(wire.size() < kLongest);
  const auto replay = decode_body<TopicReplay>(wire).value();
  CHECK(replay.first == 5'001);
  std::uint64_t sum = 0;
  for (const auto& loss : replay.lost.at(0).losses_after(0)) sum += loss.count;
  CHECK(sum == 5'000);
}

TEST_CASE("outbox: old lossy publications expire, and one that is too long becomes a gap") {
  Outbox outbox(kAnySize);
  for (std::uint64_t order = 1; order <= 3; ++order) outbox.push(publication("l", order, false));
  outbox.push(publication("r", 1, true));
  outbox.expire_lossy(Time(3), [](const TopicMessage&) {});
  outbox.next();
  outbox.mark_sent(1);
  outbox.next();
  outbox.drop_next();
  outbox.rewind();
  CHECK(send_all(outbox) == "(0,2]2l (2,3]1l r1 ");
}

}  // namespace processhub::protocol::outbox_test
