#include "core/protocol/links/link_session.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/session_pair.hpp"

namespace processhub::protocol::link_session_test {
namespace {

using std::chrono::milliseconds;

TEST_CASE("a session delivers parts in order and batches them into few frames") {
  SessionPair p;
  for (const auto& m : numbers(500)) CHECK(p.a.send_raw(Lane::data, 3, m, Sending::in_flow(0)));
  p.flush();
  CHECK(p.to_b.size() == 1);
  p.settle();
  CHECK(p.got == numbers(500));
  CHECK(p.a.idle());
}

TEST_CASE("what is in no flow shares small frames, which the receiver takes in a short turn each") {
  SessionPair p;
  for (const auto& m : numbers(500)) CHECK(p.a.send_raw(Lane::control, 3, m));
  p.flush();
  CHECK(p.to_b.size() == 2);
  for (const auto& frame : p.to_b) CHECK(frame.size() <= 8U << 10);
  p.settle();
  CHECK(p.got == numbers(500));
}

TEST_CASE("a paused session confirms no frame before all its parts are delivered, and delivers each once") {
  SessionPair p;
  const auto pause_after_each = [&](const Part& part) { p.got.emplace_back(part.body), p.b.pause(); };
  const auto all = numbers(6);
  p.b.pause();
  for (std::size_t n = 0; n < all.size(); ++n) {
    CHECK(p.a.send_raw(Lane::data, 3, all[n]));
    if (n % 3 == 2) p.flush();
  }
  for (std::size_t n = 0; n < all.size(); ++n) {
    p.settle();  // the sender repeats its frames meanwhile
    CHECK(p.got.size() == n);
    CHECK(p.b.received(Lane::data) == n / 3);
    CHECK_FALSE(p.b.has_gap());
    REQUIRE(p.b.resume(p.now, pause_after_each, {}));
  }
  p.settle();
  CHECK(p.got == all);
  CHECK(p.a.idle());
}

TEST_CASE("a mark is confirmed when all earlier messages of all flows have arrived, whatever follows them") {
  NarrowLine line(10'000);
  auto& p = line.ends;
  const Bytes body(30'000, 'x');
  for (int n = 0; n < 40; ++n) CHECK(p.a.send_raw(Lane::data, 3, body, Sending::in_flow(n < 30 ? 0 : n)));
  CHECK(p.a.send_raw(Lane::data, 3, Bytes(200'000, 'x'), Sending::in_flow(1)));
  p.a.mark();
  for (int step = 0; step < 5'000 && !p.a.poll_mark(p.now); ++step) {
    CHECK(p.a.send_raw(Lane::data, 3, Bytes(12'000, 'y'), Sending::in_flow(2)));
    line.step();
  }
  CHECK(p.a.poll_mark(p.now));
  CHECK(std::ranges::count_if(p.got, [](const std::string& one) { return one[0] == 'x'; }) == 41);
  CHECK_FALSE(p.a.idle());
}

TEST_CASE("a lost frame is sent again, and only that one") {
  SessionPair p;
  for (const auto& m : numbers(5)) {
    CHECK(p.a.send_raw(Lane::data, 3, m));
    p.flush();
  }
  REQUIRE(p.to_b.size() == 5);
  p.to_b.erase(p.to_b.begin() + 1);
  p.deliver();
  CHECK(p.got == std::vector<std::string>{"message 0"});
  p.settle();
  CHECK(p.got == numbers(5));
  CHECK(p.a.resends() == 1);
}

TEST_CASE("repeated and reordered frames are delivered once and in order") {
  SessionPair p;
  for (const auto& m : numbers(6)) {
    CHECK(p.a.send_raw(Lane::control, 3, m));
    p.flush();
  }
  REQUIRE(p.to_b.size() == 6);
  std::swap(p.to_b[1], p.to_b[4]);
  p.to_b.push_back(p.to_b[2]);
  p.to_b.push_front(p.to_b[5]);
  p.deliver();
  p.settle();
  CHECK(p.got == numbers(6));
}

TEST_CASE(
    "a frame that comes out of a frame of the same session, as relayed ones do, waits for the end of that "
    "one") {
  SessionPair p;
  for (const auto& m : numbers(4)) {
    CHECK(p.a.send_raw(Lane::data, 3, m));
    CHECK(p.a.send_raw(Lane::data, 3, m + ", second part"));
    p.flush();
  }
  REQUIRE(p.to_b.size() == 4);
  const auto frames = std::exchange(p.to_b, {});
  std::vector<std::string> got;
  const std::function<void(std::size_t)> take = [&](std::size_t at) {
    std::string_view in = frames[at];
    REQUIRE(take_preamble(in) == FrameType::session);
    const auto header = take_session_header(in);
    REQUIRE(header);
    CHECK(p.b.on_frame(p.now, *header, in, [&](const Part& part) {
      got.emplace_back(part.body);
      if (part.body == "message 1") take(2);
    }));
  };
  take(3);
  take(1);
  take(0);
  std::vector<std::string> all;
  for (const auto& m : numbers(4)) {
    all.push_back(m);
    all.push_back(m + ", second part");
  }
  CHECK(got == all);
}

TEST_CASE("a long part is cut into frames and put together again") {
  SessionPair p;
  std::string big(700'000, 'x');
  big += "end";
  CHECK(p.a.send_raw(Lane::data, 3, "before"));
  CHECK(p.a.send_raw(Lane::data, 3, big));
  CHECK(p.a.send_raw(Lane::data, 3, "after"));
  p.flush();
  for (const auto& f : p.to_b) CHECK(f.size() <= kFrameTarget + kSessionHeaderSize + kPartHeaderSize);
  p.settle();
  CHECK(p.got == std::vector<std::string>{"before", big, "after"});
}

TEST_CASE("a part a little longer than a frame's target travels in one, also between others") {
  SessionPair p;
  const std::string body(kFrameTarget + 100, 'x');
  for (const auto& m : {std::string("before"), body, body, std::string("after")})
    CHECK(p.a.send_raw(Lane::data, 3, m));
  p.flush();
  p.settle();
  CHECK(p.got == std::vector<std::string>{"before", body, body, "after"});
  CHECK(p.a.sent(Lane::data) == 4);
}

TEST_CASE("a full data lane refuses and leaves the control lane alone") {
  SessionLimits limits;
  limits.ring_bytes = 1000;
  SessionPair p(limits);
  CHECK(p.a.send_raw(Lane::data, 3, std::string(900, 'x')));
  CHECK_FALSE(p.a.send_raw(Lane::data, 3, std::string(200, 'x')));
  CHECK(p.a.send_raw(Lane::control, 3, "probe"));
  p.settle();
  CHECK(p.a.send_raw(Lane::data, 3, std::string(900, 'x')));
}

TEST_CASE("a lane that is empty takes one message of any permitted size, and a reason has room of its own") {
  SessionLimits limits;
  limits.ring_bytes = 1000;
  SessionPair p(limits);
  CHECK(p.a.send_raw(Lane::data, 3, std::string(200'000, 'x')));
  CHECK_FALSE(p.a.send_raw(Lane::data, 3, std::string(70'000, 'y')));
  CHECK(p.a.send_raw(Lane::data, 3, "small ones have room beside it"));
  SessionPair q(limits);
  CHECK(q.a.send_raw(Lane::data, 3, std::string(1000, 'x')));
  CHECK_FALSE(q.a.send_raw(Lane::data, 3, "why"));
  CHECK(q.a.send_raw(Lane::data, 3, "why", {LaneQueue::kLast, Sending::kSpare}));
  q.settle();
  CHECK(q.got.size() == 2);
}

/// The texts of the frame that goes next; "piece" for one of a long message.
std::vector<std::string> next_of(LaneQueue& queue) {
  const auto frame = queue.take();
  CHECK(frame.size() <= kSessionHeaderSize + kFrameTarget);
  if (LaneQueue::is_fragment(frame)) return {"piece"};
  std::vector<std::string> out;
  std::string_view rest = std::string_view(frame).substr(kSessionHeaderSize);
  while (!rest.empty()) {
    const auto part = take_part(rest);
    REQUIRE(part);
    out.emplace_back(part->body);
  }
  return out;
}
using Texts = std::vector<std::string>;

TEST_CASE(
    "what one lane lost comes again though the question was lost, too, and the other lane never pauses") {
  SessionPair p;
  CHECK(p.a.send_raw(Lane::control, 3, "first"));
  p.flush();
  p.to_b.clear();
  CHECK(p.a.send_raw(Lane::control, 3, "second"));
  for (int turn = 0; turn < 2; ++turn) {  // b misses the first, and says so
    p.flush();
    p.deliver();
  }
  CHECK(p.got.empty());
  p.flush();
  REQUIRE(p.to_b.size() == 1);
  p.to_b.clear();
  const auto came = [&] { return std::find(p.got.begin(), p.got.end(), "second") != p.got.end(); };
  for (int i = 0; i < 20 && !came(); ++i) {
    p.now += milliseconds(100);
    CHECK(p.a.send_raw(Lane::data, 3, "more"));
    p.flush();
    p.deliver();
    p.flush();  // the confirmation
    p.deliver();
  }
  CHECK(came());
}

TEST_CASE("flows of a lane take turns, in order each, and small messages of them travel together") {
  LaneQueue queue;
  const std::string half(40'000, 'f');
  for (int i = 0; i < 4; ++i) queue.push(1, 3, half + std::to_string(i));  // a flood: a frame each
  queue.push(2, 3, "a");
  queue.push(9, 3, std::string(30'000, 'b'));
  queue.push(2, 3, "c");
  CHECK(next_of(queue) == Texts{half + "0", "a", "c"});
  CHECK(next_of(queue) == Texts{std::string(30'000, 'b')});
  CHECK(next_of(queue) == Texts{half + "1"});
  queue.push(1, 3, "last");
  queue.push(60, 3, "d");
  CHECK(next_of(queue) == Texts{"d", half + "2"});
  CHECK(next_of(queue) == Texts{half + "3", "last"});
  CHECK(queue.empty());
}

TEST_CASE("what fits into one frame goes as it came, and nothing of a flow passes it") {
  LaneQueue queue;
  const std::string half(40'000, 'f');
  queue.push(LaneQueue::kLast, 3, "after all");
  queue.push(9, 3, "a");
  queue.push(2, 3, half + "0");
  queue.push(9, 3, "b");
  queue.push(2, 3, half + "1");
  queue.push(2, 3, "c");
  CHECK(next_of(queue) == Texts{"a", half + "0", "b"});
  queue.push(2, 3, "d");
  CHECK(next_of(queue) == Texts{half + "1", "c", "d"});
  CHECK(next_of(queue) == Texts{"after all"});
  CHECK(queue.empty());
}

TEST_CASE("between the pieces of a long message go the short ones of others, but no piece of another") {
  LaneQueue queue;
  queue.push(1, 3, std::string(150'000, 'x'));
  queue.push(1, 3, "behind it");
  queue.push(2, 3, "first");
  queue.push(2, 3, std::string(100'000, 'y'));
  queue.push(LaneQueue::kLast, 3, "goodbye");
  CHECK(next_of(queue) == Texts{"piece"});
  CHECK(next_of(queue) == Texts{"first"});
  queue.push(3, 3, "late");
  CHECK(next_of(queue) == Texts{"late"});
  CHECK(next_of(queue) == Texts{"piece"});
  CHECK(next_of(queue) == Texts{"piece"});  // the last of the first
  CHECK(next_of(queue) == Texts{"piece"});
  CHECK(next_of(queue) == Texts{"behind it"});
  CHECK(next_of(queue) == Texts{"piece"});
  CHECK(next_of(queue) == Texts{"goodbye"});
  CHECK(queue.empty());
}

TEST_CASE("a message of 64 MiB to one child holds up calls to another child of that node only briefly") {
  NarrowLine line(10'000);  // 80 Mbit/s: the long one takes 6.7 s
  auto& p = line.ends;
  REQUIRE(p.a.send_raw(Lane::data, 3, std::string(64U << 20, 'x'), Sending::in_flow(1)));
  std::size_t answered = 0;
  bool arrived = false;
  REQUIRE(p.a.send_raw(Lane::data, 3, "call", Sending::in_flow(2)));
  for (std::size_t seen = 0; !arrived;) {
    REQUIRE(p.now < milliseconds(9'000));
    line.step();
    for (; seen < p.got.size(); ++seen) {
      arrived = arrived || p.got[seen] != "call";
      if (p.got[seen] != "call") continue;
      ++answered;
      REQUIRE(p.a.send_raw(Lane::data, 3, "call", Sending::in_flow(2)));
    }
  }
  CHECK(answered > 20);
}

TEST_CASE("a message over the limit is refused by the sender and by the receiver") {
  SessionLimits small;
  small.max_message = 100'000;
  LinkSession sender(7, small);
  CHECK_FALSE(sender.send_raw(Lane::data, 3, std::string(100'001, 'x')));

  LinkSession generous(7, SessionLimits{});
  LinkSession strict(7, small);
  CHECK(generous.send_raw(Lane::data, 3, std::string(300'000, 'x')));
  std::vector<std::string> got;
  bool good = true;
  generous.flush(Time{0}, [&](Bytes f) { good = good && SessionPair::take(strict, Time{0}, f, got); });
  CHECK_FALSE(good);
  CHECK(got.empty());
}

TEST_CASE("after a reconnect everything unacknowledged goes out again at once") {
  SessionPair p;
  CHECK(p.a.send_raw(Lane::data, 3, "one"));
  p.flush();
  p.to_b.clear();
  p.a.reconnected();
  p.flush();
  CHECK(p.to_b.size() == 1);
  p.settle();
  CHECK(p.got == std::vector<std::string>{"one"});
}

TEST_CASE(
    "what a full link refuses goes out soon, then less and less often, and soon again once some is "
    "confirmed") {
  SessionPair p;
  CHECK(p.a.send_raw(Lane::data, 3, "one"));
  p.flush();
  std::vector<Duration> waits;
  for (int i = 0; i < 8; ++i) {
    p.to_b.clear();  // the link took none of it
    p.a.refused(p.now);
    p.a.refused(p.now);  // of a second frame of the same turn
    const auto due = p.a.next_deadline();
    waits.push_back(due - p.now);
    p.now = due;
    p.flush();
    CHECK(p.to_b.size() == 1);
  }
  CHECK(waits == std::vector<Duration>{milliseconds(5), milliseconds(10), milliseconds(20), milliseconds(40),
                                       milliseconds(80), milliseconds(160), milliseconds(320),
                                       milliseconds(320)});
  p.settle();
  CHECK(p.got == std::vector<std::string>{"one"});
  CHECK(p.a.send_raw(Lane::data, 3, "two"));
  p.flush();
  p.to_b.clear();
  p.a.refused(p.now);
  CHECK(p.a.next_deadline() == p.now + milliseconds(5));
}

TEST_CASE("the time that a frame waits behind a lost one does not delay the next repetition") {
  SessionPair p;
  for (const char* text : {"lost", "waits"}) {
    CHECK(p.a.send_raw(Lane::data, 3, text));
    p.flush();
  }
  p.to_b.pop_front();
  p.now += milliseconds(900);
  p.settle();
  REQUIRE(p.got == std::vector<std::string>{"lost", "waits"});
  REQUIRE(p.a.resends() == 1);
  CHECK(p.a.send_raw(Lane::data, 3, "next"));
  p.flush();
  CHECK(p.a.next_deadline() == p.now + SessionLimits{}.ask_after);
}

TEST_CASE("both ends compute the same session id and a fresh nonce changes it") {
  CHECK(session_id(1, 2, 30, 40) == session_id(2, 1, 40, 30));
  CHECK(session_id(1, 2, 30, 40) != session_id(1, 3, 30, 40));
  CHECK(session_id(1, 2, 30, 40) != session_id(2, 1, 30, 40));
}

}  // namespace
}  // namespace processhub::protocol::link_session_test
