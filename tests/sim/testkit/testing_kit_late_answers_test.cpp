// An answer to a worker object that has been passivated does not reach the next object.
#include <doctest/doctest.h>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace testing_kit_late_answers_test {

namespace ph = processhub;
using namespace std::chrono_literals;

// clang-format off
struct Echo { using ph_answer = int; int number = 0; PROCESSHUB_FIELDS(number) };
struct Ask  { using ph_answer = int; PROCESSHUB_FIELDS() };
// clang-format on

struct Member : ph::Worker {
  static void handlers(ph::Handlers<Member>& h) { h.on<&Member::echo>().on<&Member::ask>(); }
  void on_stop(ph::StopReason /*why*/) override { (void)ctx().call("service", Echo{1}); }
  ph::Task<int> echo(Echo m) {
    co_await ctx().sleep(1s);
    co_return m.number;
  }
  ph::Task<ph::Result<int>> ask(Ask /*m*/) { co_return co_await ctx().call("service", Echo{2}); }
  int& state() { return unused; }
  int unused = 0;
};

TEST_CASE("passivation: the answer to a call of on_stop does not end a call of the next activation") {
  for (const bool durable : {false, true}) {
    ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Member>("member")});
    cluster.add_node("a");
    REQUIRE(
        cluster.ensure("a", {{.id = "service", .type = "member"},
                             {.id = "m", .type = "member", .passivate_after = 300ms, .durable = durable}}));
    REQUIRE(cluster.run_until([&] { return cluster.worker<Member>("m") == nullptr; }, 5s));
    cluster.run_for(100ms);
    CHECK(cluster.call("a", "m", Ask{}).value() == 2);
  }
}

}  // namespace testing_kit_late_answers_test
