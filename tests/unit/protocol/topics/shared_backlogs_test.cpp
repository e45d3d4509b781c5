#include "core/protocol/topics/shared_backlogs.hpp"

#include <doctest/doctest.h>

#include <random>

#include "tests/unit/protocol/topics/publications.hpp"

namespace processhub::protocol::shared_backlogs_test {
namespace {

using Backlog = std::vector<TopicLog::Item>;

TopicPlace part_of(BacklogEncoder& encoder, const Backlog& backlog) {
  TopicPlace part;
  encoder.begin(part);
  for (const auto& item : backlog) encoder.add(*item, part);
  return part;
}

Backlog taken(BacklogDecoder& decoder, TopicPlace part) {
  Backlog backlog;
  decoder.take(std::move(part), {}, backlog);
  return backlog;
}

}  // namespace

TEST_CASE("shared backlogs: each publication is sent once, and is one object at the receiver") {
  constexpr std::uint64_t kCount = 50;
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): the test is seeded
  BacklogEncoder encoder;
  BacklogDecoder decoder;
  std::size_t sent = 0;
  std::map<std::pair<std::uint64_t, bool>, TopicLog::Item> objects;
  for (int worker = 0; worker < 100; ++worker) {
    Backlog backlog;
    for (std::uint64_t order = 1; order <= kCount; ++order)
      if (random() % 3 != 0) backlog.push_back(test::publication("t", order, random() % 2 == 0));
    auto part = part_of(encoder, backlog);
    sent += part.earlier.size();
    const auto arrived = taken(decoder, std::move(part));
    REQUIRE(arrived.size() == backlog.size());
    for (std::size_t at = 0; at < arrived.size(); ++at) {
      const std::pair key(backlog[at]->order, backlog[at]->reliable);
      CHECK(std::pair(arrived[at]->order, arrived[at]->reliable) == key);
      CHECK(objects.try_emplace(key, arrived[at]).first->second.get() == arrived[at].get());
    }
  }
  CHECK(sent == 2 * kCount);
}

TEST_CASE("shared backlogs: after a lost part nothing wrong arrives, and a new table begins afresh") {
  const Backlog first{test::publication("t", 1, true)};
  const Backlog second{test::publication("t", 2, true)};
  BacklogEncoder encoder;
  BacklogDecoder decoder;
  part_of(encoder, first);
  CHECK(taken(decoder, part_of(encoder, second)).empty());
  CHECK(taken(decoder, part_of(encoder, first)).empty());
  encoder.clear();
  CHECK(taken(decoder, part_of(encoder, second)).at(0)->order == 2);
  CHECK(taken(decoder, {.runs = {{0, 2}, {UINT64_MAX, 2}}, .table_size = 1}).empty());
}

TEST_CASE("shared backlogs: a part without runs has its publications itself") {
  BacklogDecoder decoder;
  CHECK(taken(decoder, {.earlier = {news_of_backlog(*test::publication("t", 7, true))}}).at(0)->order == 7);
}

}  // namespace processhub::protocol::shared_backlogs_test
