#include "core/protocol/requests/request_waits.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace processhub::protocol::request_waits_test {
namespace {

using Ids = std::vector<RequestId>;

Ids woken(RequestWaits& waits) {
  Ids ids;
  for (RequestId id = 0; (id = waits.take_woken(id)) != 0;) ids.push_back(id);
  return ids;
}

TEST_CASE("request waits: an acknowledgement wakes only the requests that it concerns, in their order") {
  RequestWaits waits;
  for (RequestId id = 3; id > 0; --id) {
    Confirmation confirmation;
    confirmation.set_publication(id * 10ULL);
    waits.await_confirmation(id, confirmation, {10, 0});
  }
  waits.on_acknowledged({20, 0});
  CHECK(woken(waits) == Ids{2});
  waits.on_acknowledged({30, 10});
  CHECK(woken(waits) == Ids{1, 3});
  CHECK_FALSE(waits.awaits_confirmations());
}

TEST_CASE("request waits: a child, a deadline and a poll wake their requests once") {
  RequestWaits waits;
  const Uid child{NodeId::of("a", 1), 1};
  waits.await_child(1, child);
  waits.await_child(2, {child.origin, 2});
  waits.move_deadline(3, kNever, Time(5));
  waits.move_deadline(4, kNever, Time(5));
  waits.move_deadline(4, Time(5), Time(9));
  waits.await_poll(5, Time(1));
  waits.await_poll(6, Time(3));
  waits.on_child(child);
  waits.on_time(Time(5));
  CHECK(waits.check_polls([](Time since) { return since <= Time(2); }));
  CHECK(woken(waits) == Ids{1, 3, 5});
  CHECK_FALSE(waits.awaits_child(child));
  CHECK(waits.next_deadline() == Time(9));
}

TEST_CASE("request waits: a silent witness costs one question, however many requests wait for it") {
  RequestWaits waits;
  for (RequestId id = 1; id <= 1'000; ++id) waits.await_rows(id, NodeId::of("b", 1), id);
  int questions = 0;
  waits.check_rows([&](NodeId, std::uint64_t publication) { return ++questions, publication <= 2; });
  CHECK(woken(waits) == Ids{1, 2});
  CHECK(questions == 3);
}

}  // namespace
}  // namespace processhub::protocol::request_waits_test
