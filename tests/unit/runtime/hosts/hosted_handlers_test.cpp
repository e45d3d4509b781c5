// The contract of durable handlers on real threads, and in hosts.
#include <doctest/doctest.h>

#include "tests/support/shop_worker.hpp"
#include "tests/unit/runtime/hosts/host_fixture.hpp"

namespace hosted_handlers_test {

using namespace shop_test;
using namespace std::chrono_literals;
using ph::hub_test::HostedHub;
using ph::hub_test::kPatience;

[[maybe_unused]] const auto& kWithShop = ph::test::hosted_types().add<Shop>("shop");

void on_thread_and_in_host(const std::function<void(HostedHub&)>& test, bool durable = true) {
  for (const bool hosted : {false, true}) {
    CAPTURE(hosted);
    HostedHub node;
    for (const auto* id : {"one", "two"})
      REQUIRE(node.hub->start_child({.id = id, .type = "shop", .durable = durable, .hosted = hosted})
                  .get()
                  .value());
    test(node);
  }
}

struct Reports {
  using ph_answer = std::vector<ph::Missed>;
  PROCESSHUB_FIELDS()
};

class Board : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Board>& h) {
    h.on<&Board::missed>();
    h.on<&Board::reports>();
  }

 private:
  void missed(const ph::Missed& loss) { reports_.push_back(loss); }
  std::vector<ph::Missed> reports(const Reports&) { return reports_; }
  std::vector<ph::Missed> reports_{};
};

[[maybe_unused]] const auto& kWithBoard = ph::test::hosted_types().add<Board>("board");

TEST_CASE("hosts: a worker gets a report of lost publications") {
  HostedHub node;
  node.start({.id = "b", .type = "board"});
  const ph::Missed loss{"prices", ph::NodeId::of("a", 7), 3, true, true};
  REQUIRE(node.hub->cast("b", loss));
  CHECK(node.ask("b", Reports{}) == std::vector{loss});
}

TEST_CASE("hosts: a failed transaction is undone, and a waiting handler neither sees it nor ends") {
  on_thread_and_in_host([](HostedHub& node) {
    CHECK(node.hub->call("one", Sell{1ms, true}, kPatience).get().error().reason == "declined");
    auto watch = node.hub->call("one", Watch{}, kPatience);
    for (int attempt = 0; attempt < 20; ++attempt)
      CHECK(node.hub->call("one", Sell{5ms, true}, kPatience).get().error().reason == "declined");
    CHECK(node.ask("one", Read{}) == Texts{"watching"});
    CHECK_FALSE(watch.ready());
    REQUIRE(node.hub->call("one", Sell{}, kPatience).get());
    CHECK(watch.get().value() == 11);
  });
}

TEST_CASE("hosts: a handler keeps its call_id and its transaction through every kind of wait") {
  on_thread_and_in_host([](HostedHub& node) {
    auto first = node.hub->call("one", Keys{}, kPatience);
    const auto second = node.ask("one", Keys{});
    CHECK(second == Texts(5, second.front()));
    CHECK(first.get().value() != second);
    CHECK(node.hub->call("one", Relay{"two"}, kPatience).get().ok());
    CHECK(node.hub->call("one", Relay{"two", "one"}, kPatience).get().error().code ==
          ph::ErrorCode::would_block);
  });
}

TEST_CASE("hosts: the error of a cast is counted, and is no dead letter") {
  for (const bool durable : {false, true})
    on_thread_and_in_host(
        [](HostedHub& node) {
          REQUIRE(node.hub->cast("one", Note{"fail"}));
          CHECK(node.ask("one", Read{}) == Texts{"fail"});
          double errors = 0;
          for (const auto& metric : node.hub->metrics().all)
            if (metric.name == "processhub_message_errors_total")
              for (const auto& series : metric.series) errors += series.value;
          CHECK(errors == 1);
          CHECK(node.hub->status().stats.dead_letters == 0);
        },
        durable);
}

}  // namespace hosted_handlers_test
