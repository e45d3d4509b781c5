#include "core/protocol/topics/worker_cursor.hpp"

#include <doctest/doctest.h>

#include "core/protocol/topics/inherited_patterns.hpp"
#include "processhub/message.hpp"
#include "tests/unit/protocol/topics/publications.hpp"

namespace processhub::protocol::worker_cursor_test {
namespace {

using test::publication;

constexpr WorkerCursor::Limits kRoomy{100, 1 << 20};

/// The returned messages, then the waiting publications.
std::string take_all(WorkerCursor& cursor) {
  std::string text;
  for (const auto& message : cursor.take_returned()) text += std::to_string(message.topic()->order);
  text += '|';
  for (const auto& item : cursor.take_waiting()) text += std::to_string(item->order);
  return text;
}

}  // namespace

TEST_CASE("worker cursor: the mailbox comes first, then what met no worker, then what came since") {
  WorkerCursor cursor(kRoomy);
  CHECK_FALSE(cursor.hold(publication("t", 4, true)));
  cursor.add_returned(cursor.message_of(publication("t", 3, true)));
  cursor.put_back(
      {cursor.message_of(publication("t", 1, true)), cursor.message_of(publication("t", 2, true))});
  CHECK(take_all(cursor) == "123|4");
}

TEST_CASE("worker cursor: it holds what a mailbox holds, and drops by the same policy") {
  const auto bytes = TopicLog::size_of(*publication("t", 1, true));
  for (const bool drops_oldest : {false, true}) {
    for (auto limits : {WorkerCursor::Limits{2, 1 << 20}, WorkerCursor::Limits{100, 2 * bytes}}) {
      limits.drops_oldest = drops_oldest;
      WorkerCursor cursor(limits);
      CHECK_FALSE(cursor.hold(publication("t", 1, true)));
      CHECK_FALSE(cursor.hold(publication("t", 2, true)));
      CHECK(cursor.hold(publication("t", 3, true))->order == (drops_oldest ? 1 : 3));
      CHECK(take_all(cursor) == (drops_oldest ? "|23" : "|12"));
      CHECK_FALSE(cursor.hold(publication("t", 4, true)));
    }
  }
}

TEST_CASE("worker cursor: workers share a publication, unless one of them has a loss to repeat") {
  WorkerCursor cursor(kRoomy);
  const auto item = publication("t", 2, true);
  CHECK(cursor.message_of(item).content().data() == item->body.data());
  cursor.losses().drop(*publication("t", 1, true));
  CHECK(cursor.message_of(item).topic()->missed == 1);
  CHECK(item->missed == 0);
}

TEST_CASE(
    "worker cursor: its place has its publications and its losses, also reports that were not handled") {
  WorkerCursor source(kRoomy);
  const Missed unhandled{"u", test::publisher(), 2, true, true};
  source.losses().add_report(unhandled);
  source.put_back({source.message_of(publication("t", 1, false)), source.take_reports().at(0)});
  source.hold(publication("t", 2, false));
  source.losses().drop(*publication("t", 3, false));
  source.had() = {{{test::publisher(), false}, 3}};

  WorkerCursor target(kRoomy);
  for (const std::uint64_t order : {3, 4}) target.hold(publication("t", order, false));
  target.adopt(source.place());
  CHECK(target.count_new_lossy(test::publisher()) == 1);
  CHECK(take_all(target) == "1|24");
  CHECK(target.losses().take_reports() ==
        std::vector<Missed>{{"t", test::publisher(), 1, false, true}, unhandled});
  CHECK(target.message_of(publication("t", 5, false)).topic()->missed == 1);
}

TEST_CASE("worker cursor: further reports wait until the worker has handled the last ones") {
  WorkerCursor cursor({4, 1 << 20});
  for (const char* topic : {"a", "b", "c"}) cursor.losses().drop(*publication(topic, 1, true));
  auto mailbox = cursor.take_reports();
  CHECK(mailbox.size() == 2);
  CHECK(cursor.take_reports().empty());
  mailbox.clear();
  CHECK(cursor.take_reports().size() == 1);
}

TEST_CASE("inherited patterns: a loss counts once the worker subscribes to its topic again") {
  InheritedPatterns inherited;
  inherited.inherit({"a.*", "b.*"});
  const auto loss = loss_of(*publication("a.x", 1, true));
  inherited.add_loss(loss);
  CHECK(inherited.renew("c").empty());
  SUBCASE("in time") { CHECK(inherited.renew("a.*") == std::vector{loss}); }
  SUBCASE("after their end") {
    CHECK(inherited.end(false).size() == 2);
    CHECK(inherited.renew("a.*") == std::vector{Missed{.reliable = true}});
  }
  CHECK(inherited.renew("b.*").empty());
}

}  // namespace processhub::protocol::worker_cursor_test
