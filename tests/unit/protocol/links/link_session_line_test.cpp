// How much is under way on a line, and how what it loses comes again.
#include "core/protocol/links/link_session.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/session_pair.hpp"

namespace processhub::protocol::link_session_line_test {
namespace {

using std::chrono::milliseconds;

TEST_CASE("on a narrow line a large message holds up the other lane only briefly, and still fills the line") {
  for (const std::size_t rate : {250U, 1'000U, 10'000U}) {  // 2, 8 and 80 Mbit/s
    CAPTURE(rate);
    SessionLimits limits;
    limits.ring_bytes = limits.max_message = 1U << 30;
    NarrowLine line(rate, limits);
    REQUIRE(line.ends.a.send_raw(Lane::data, 3, std::string(rate * 8'000, 'x')));  // eight seconds of it
    std::size_t seen = 0;
    std::size_t probes = 0;
    Time said = kNever;
    Duration longest{};
    for (bool arrived = false; !arrived;) {
      REQUIRE(line.ends.now < milliseconds(20'000));
      if (said == kNever && line.ends.now.count() % 200'000 == 0) {
        REQUIRE(line.ends.a.send_raw(Lane::control, 3, "probe"));
        said = line.ends.now;
      }
      line.step();
      for (; seen < line.ends.got.size(); ++seen) {
        if (line.ends.got[seen] == "probe") {
          ++probes;
          longest = std::max(longest, line.ends.now - std::exchange(said, kNever));
        } else {
          arrived = true;
        }
      }
    }
    CHECK(probes >= 8);
    CHECK(longest < milliseconds(800));
    CHECK(line.ends.now < milliseconds(9'500));
    CHECK(line.ends.a.resends() == 0);
  }
}

TEST_CASE("a long answer to a tool is not copied, and travels as one that is") {
  for (const std::size_t size : {std::size_t{10}, kFrameTarget - 1, kFrameTarget, 5 * kFrameTarget + 1}) {
    CAPTURE(size);
    AdminReply reply{300, 2, Bytes(size, 'x')};
    const bool is_long = LaneQueue::is_long(reply.body);
    SessionPair ends;
    REQUIRE(ends.a.send(Lane::control, reply));
    REQUIRE(ends.a.give(Lane::control, reply));
    CHECK(reply.body.empty() == is_long);
    ends.settle();
    REQUIRE(ends.got.size() == 2);
    const auto given = decode_body<AdminReply>(ends.got[1]).value();
    CHECK((given.request == 300 && given.code == 2 && given.body == Bytes(size, 'x')));
  }
}

TEST_CASE("however wide the window is, a flush copies about a megabyte, and asks for the next one at once") {
  constexpr std::size_t kMegabyte = 1U << 20;
  SessionPair ends;
  REQUIRE(ends.a.send_raw(Lane::data, 3, std::string(40 * kMegabyte, 'x')));  // widens it
  ends.settle();
  REQUIRE(ends.a.send_raw(Lane::data, 3, std::string(8 * kMegabyte, 'x')));
  std::size_t bytes = 0;
  ends.a.flush(ends.now, [&](const Bytes& frame) { bytes += frame.size(); });
  CHECK(bytes >= kMegabyte);
  CHECK(bytes < kMegabyte + 2 * kFrameTarget);
  CHECK(ends.a.next_deadline() == Time::zero());
}

TEST_CASE("a long body that is given away travels as one that is copied, and a refused one stays") {
  for (const std::size_t size : {kFrameTarget - 20, kFrameTarget, kFrameTarget + 500, 5 * kFrameTarget + 1}) {
    CAPTURE(size);
    CallRequest call{{"message", Bytes(size, 'x')}, {}, 7, "child"};
    call.body.front() = 'a', call.body.back() = 'z';
    const auto body = call.body;
    SessionLimits tight;
    tight.max_message = size;
    CHECK_FALSE(LinkSession(7, tight).give(Lane::data, call, {}));
    SessionPair ends;
    REQUIRE(ends.a.send(Lane::data, call));
    REQUIRE(ends.a.give(Lane::data, call, {}));
    CHECK(call.body.empty() == LaneQueue::is_long(body));
    ends.settle();
    REQUIRE(ends.got.size() == 2);
    CHECK((ends.got[0] == ends.got[1]));
    const void* memory = ends.got[1].data();
    const auto read = decode_body<CallRequest>(ends.got[1], &ends.got[1]);
    REQUIRE(read);
    CHECK(read->message == "message");
    CHECK((read->body == body));
    CHECK(static_cast<const void*>(read->body.data()) == memory);
  }
}

TEST_CASE("a quick line gets a window as large as it may be") {
  NarrowLine line(200'000);
  REQUIRE(line.ends.a.send_raw(Lane::data, 3, std::string(64U << 20, 'x')));
  while (line.ends.got.empty()) line.step();
  CHECK(line.ends.now < milliseconds(700));
  CHECK(line.most_on_the_line <= SessionLimits{}.window_bytes);
}

TEST_CASE("a long line is filled as a short one is: what takes long by itself waits for nothing") {
  NarrowLine line(20'000);
  line.way_back = milliseconds(300);
  REQUIRE(line.ends.a.send_raw(Lane::data, 3, std::string(60U << 20, 'x')));  // 3.1 s of it
  while (line.ends.got.empty()) line.step();
  CHECK(line.ends.now < milliseconds(7'000));
  CHECK(line.ends.a.resends() == 0);
}

TEST_CASE("what waits for its turn on a narrow line is not repeated, whatever was lost before it") {
  for (const std::size_t size : {100U, 5'000U}) {
    CAPTURE(size);
    NarrowLine line(50);  // 400 kbit/s
    std::vector<std::string> said;
    for (std::size_t i = 0; line.ends.now < milliseconds(2'000); ++i) {
      said.push_back(std::to_string(i) + std::string(size, 'x'));
      REQUIRE(line.ends.a.send_raw(Lane::data, 3, said.back()));
      line.step();
      if (i != 5 && i != 50) continue;
      REQUIRE(line.ends.to_b.size() > 1);
      line.on_the_line -= line.ends.to_b.back().size();
      line.ends.to_b.pop_back();
    }
    while (line.ends.got.size() < said.size() && line.ends.now < std::chrono::hours(1)) line.step();
    CHECK(line.ends.got == said);
    CHECK(line.ends.a.resends() == 2);
  }
}

TEST_CASE("a peer that reads nothing gets no more than a window, however long and much is sent") {
  SessionPair p;
  std::size_t sent = 0;
  std::size_t refused = 0;
  for (int ms = 0; ms < 10'000; ms += 5) {
    for (int i = 0; i < 20; ++i) refused += p.a.send_raw(Lane::data, 3, std::string(10'000, 'x')) ? 0 : 1;
    p.a.flush(p.now, [&](Bytes f) {
      sent += f.size();
      p.to_b.push_back(std::move(f));
    });
    p.now += milliseconds(5);
  }
  CHECK(refused > 30'000);
  CHECK(p.a.queued_bytes(Lane::data) <= SessionLimits{}.ring_bytes);
  CHECK(sent < 1'500'000);
  CHECK(sent >= p.a.under_way(Lane::data));
  const auto before = p.got.size();
  p.settle();  // it goes on
  CHECK(p.got.size() == before + 40'000 - refused);
}

TEST_CASE("when all that was under way is lost on a connection that lives, it comes after one question") {
  SessionPair p;
  for (const auto& m : numbers(30)) {
    CHECK(p.a.send_raw(Lane::data, 3, m));
    p.flush();
  }
  REQUIRE(p.to_b.size() == 30);
  p.to_b.clear();
  p.now = p.a.next_deadline();
  CHECK(p.now == milliseconds(200));
  p.flush();
  REQUIRE(p.to_b.size() == 1);
  CHECK(p.to_b.front().size() < 50);
  p.deliver();
  p.flush();
  p.deliver();
  CHECK(p.got.empty());
  p.flush();
  CHECK(p.to_b.size() == 30);
  p.deliver();
  CHECK(p.got == numbers(30));
  CHECK(p.a.resends() == 30);
}

TEST_CASE("the last frame of one lane is lost: it comes again soon, however busy the other lane is") {
  SessionPair p;
  CHECK(p.a.send_raw(Lane::data, 3, "answer"));
  p.flush();
  REQUIRE(p.to_b.size() == 1);
  p.to_b.clear();
  const auto came = [&] { return std::find(p.got.begin(), p.got.end(), "answer") != p.got.end(); };
  while (!came() && p.now < milliseconds(10'000)) {
    p.now += milliseconds(10);
    CHECK(p.a.send_raw(Lane::control, 3, "probe"));
    p.flush();
    p.deliver();
  }
  CHECK(p.now < milliseconds(1'000));
  CHECK(p.a.resends() == 1);
}

TEST_CASE("a question that is lost is put again, and a late answer to an earlier one proves nothing") {
  SessionPair p;
  CHECK(p.a.send_raw(Lane::data, 3, "one"));
  p.flush();
  p.deliver();
  p.settle();
  CHECK(p.a.send_raw(Lane::data, 3, "two"));
  p.flush();
  p.to_b.clear();
  for (int i = 0; i < 2; ++i) {  // the second one arrives
    p.now = p.a.next_deadline();
    p.flush();
    REQUIRE(p.to_b.size() == 1);
    if (i == 0) p.to_b.clear();
  }
  std::vector<std::string> ignored;
  REQUIRE(SessionPair::take(p.b, p.now, p.to_b.front(), ignored));
  p.to_b.clear();
  p.flush();
  REQUIRE(p.to_a.size() == 1);
  const auto answer = p.to_a.front();
  p.settle();
  CHECK(p.got == std::vector<std::string>{"one", "two"});
  CHECK(p.a.send_raw(Lane::data, 3, "three"));
  p.flush();
  REQUIRE(SessionPair::take(p.a, p.now, answer, ignored));
  const auto before = p.to_b.size();
  p.flush();
  CHECK(p.to_b.size() == before);
  p.settle();
  CHECK(p.a.resends() == 1);
}

}  // namespace
}  // namespace processhub::protocol::link_session_line_test
