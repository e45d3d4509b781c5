#include "core/protocol/topics/news_encoder.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/protocol/wire/note_text.hpp"
#include "tests/support/session_pair.hpp"
#include "tests/unit/protocol/topics/publications.hpp"

namespace processhub::protocol::news_encoder_test {
namespace {

TopicLog::Item with_body(std::size_t size, std::uint64_t order) {
  Bytes body(size, '\0');
  for (std::size_t i = 0; i < size; ++i) body[i] = static_cast<char>(i % 251);
  return NumberedTopic::of({"t", "m", std::move(body), 1, order, true}, test::publisher(), Time());
}

Bytes expected(const TopicLog::Item& item, NodeId publisher, std::uint64_t missed) {
  auto news = item->news();
  news.publisher = publisher;
  news.missed = missed;
  return encode_body(news);
}

TEST_CASE("news encoder: a publication of any size arrives as TopicNews") {
  NewsEncoder encoder;
  std::uint64_t order = 0;
  for (const std::size_t frames : {0, 1, 2}) {
    for (std::size_t size = frames == 0 ? 0 : frames * kFrameTarget - 60; size < frames * kFrameTarget + 600;
         size += 7) {
      const auto item = with_body(size, ++order);
      SessionPair pair;
      const auto position = pair.a.feed(message_kind<TopicNews>(), encoder.news(item, item->publisher, 3));
      pair.settle();
      INFO(size);
      CHECK((pair.got == std::vector{expected(item, item->publisher, 3)}));
      CHECK(pair.a.feed_acknowledged() == position);
      CHECK(pair.a.queued_bytes(Lane::data) == 0);
    }
  }
}

TEST_CASE("news encoder: each receiver gets its own publisher and count of losses") {
  NewsEncoder encoder;
  const auto item = with_body(5, 1);
  for (const auto publisher : {NodeId(), item->publisher})
    for (const std::uint64_t missed : {0, 0, 300, 0})
      CHECK(encoder.news(item, publisher, missed).head == expected(item, publisher, missed));
  encoder.gap({});
  CHECK(encoder.news(item, item->publisher, 0).head == expected(item, item->publisher, 0));
}

TEST_CASE("news encoder: sessions share a long body, and release it once it is in frames") {
  NewsEncoder encoder;
  const auto item = with_body(1 << 20, 1);
  std::vector<SessionPair> pairs(3);
  for (auto& pair : pairs) pair.a.feed(message_kind<TopicNews>(), encoder.news(item, {}, 0));
  CHECK(item.use_count() == 4);
  for (auto& pair : pairs) pair.settle();
  CHECK(item.use_count() == 1);
}

}  // namespace
}  // namespace processhub::protocol::news_encoder_test
