// Idempotency keys: the table of docs/guide/idempotency-keys.md, for entities and for children.
#include "core/api/idempotency.hpp"
#include "tests/sim/testkit/testing_kit_orders.hpp"

namespace testing_kit_keys_test {

using namespace order_test;

void with_each_receiver(const std::function<void(Market&, const std::string&)>& test) {
  for (const std::string id : {"order/1", "tab-1"}) {
    INFO(id);
    Market market;
    market.start_tab("tab-1");
    test(market, id);
    CHECK(market.cluster.check());
  }
}

TEST_CASE("keys: a repeat gets the first answer, through dormancy, a move and the death of all nodes") {
  with_each_receiver([](Market& market, const std::string& id) {
    for (const auto* from : {"client", "a", "b", "c"}) CHECK(market.call(id, Add{5}, "k", from).value() == 5);
    CHECK(market.call(id, Add{5}, "other").value() == 10);
    const auto first_node = market.cluster.runs_on(id).at(0);
    REQUIRE(market.cluster.leave(first_node));
    CHECK(market.call(id, Add{5}, "k").value() == 5);
    market.cluster.restart(first_node);
    market.cluster.run_for(10s);
    CHECK(market.call(id, Add{5}, "k").value() == 5);
    market.restart_all(market.types());
    CHECK(market.call(id, Add{5}, "k").value() == 5);
    CHECK(market.outside.runs == 2);
    CHECK(market.call("order/2", Add{7}, "k").value() == 7);
  });
}

TEST_CASE("keys: a handler's own error is the stored answer, also that of a transaction") {
  with_each_receiver([](Market& market, const std::string& id) {
    market.outside.declines = true;
    const auto whole = market.call(id, AddWhole{5}, "whole").error();
    const auto plain = market.call(id, Add{5}, "plain").error();
    CHECK(whole.reason == "declined");
    market.outside.declines = false;
    market.restart_all(market.types());
    CHECK(market.call(id, Add{5}, "plain").error() == plain);
    CHECK(market.call(id, AddWhole{5}, "whole").error() == whole);
    CHECK(market.outside.runs == 2);
  });
}

TEST_CASE("keys: an error that invites a retry is not kept if it is undone, and otherwise kept as final") {
  with_each_receiver([](Market& market, const std::string& id) {
    market.outside.is_provider_down = true;
    CHECK(market.call(id, AddWhole{5}, "whole").error().code == ph::ErrorCode::timeout);
    CHECK(market.call(id, Add{5}, "plain").error().code == ph::ErrorCode::timeout);
    // Another handler is suspended, so this one is undone in place.
    market.cluster.begin_call("a", id, AddSlow{1}, ph::CallOptions());
    CHECK(market.call(id, AddWhole{7}, "in place", "a").error().code == ph::ErrorCode::timeout);
    market.outside.is_provider_down = false;
    CHECK(market.call(id, AddWhole{7}, "in place", "a").value() == 7);
    CHECK(market.call(id, AddWhole{5}, "whole").value() == 12);
    const auto kept = market.call(id, Add{5}, "plain").error();
    CHECK((kept.code == ph::ErrorCode::invalid && kept.reason == "timeout"));
  });
}

TEST_CASE("keys: another message or body is refused") {
  with_each_receiver([](Market& market, const std::string& id) {
    REQUIRE(market.call(id, Add{5}, "k"));
    for (const auto& error :
         {market.call(id, Add{6}, "k").error(), market.call(id, AddSlow{5}, "k").error()}) {
      CHECK(error.code == ph::ErrorCode::invalid);
      CHECK(error.reason == "key_reused");
      CHECK(ph::delivered(error) == ph::Delivered::no);
    }
    CHECK(market.total(id) == 5);
  });
}

TEST_CASE("keys: a repeat waits for the open call, whose own caller has given up") {
  with_each_receiver([](Market& market, const std::string& id) {
    REQUIRE(market.total(id) == 0);
    CHECK(market.cluster.call("a", id, AddSlow{5}, {.timeout = 200ms, .idempotency_key = "k"}).error().code ==
          ph::ErrorCode::timeout);
    CHECK(market.call(id, AddSlow{6}, "k").error().reason == "key_reused");
    CHECK(market.call(id, AddSlow{5}, "k").value() == 5);
    CHECK(market.outside.runs == 1);
  });
}

struct BadAdd {
  static constexpr std::string_view ph_name = ph::message_name<Add>();
  std::string cents = "five";
  PROCESSHUB_FIELDS(cents)
};

TEST_CASE("keys: a key stays free after an exception, and if the message does not fit") {
  with_each_receiver([](Market& market, const std::string& id) {
    market.outside.throws = true;
    CHECK(market.call(id, Add{5}, "k").error().code == ph::ErrorCode::worker_crashed);
    CHECK(market.call(id, AddWhole{5}, "k").error().code == ph::ErrorCode::worker_crashed);
    market.outside.throws = false;
    CHECK(market.cluster.call<int>("a", id, BadAdd{}, {.idempotency_key = "k"}).error().code ==
          ph::ErrorCode::no_such_message);
    CHECK(market.call(id, Add{5}, "k").value() == 5);
  });
}

TEST_CASE("keys: a lost coroutine is unknown each time, and a lost transaction runs again") {
  with_each_receiver([](Market& market, const std::string& id) {
    REQUIRE(market.total(id) == 0);
    const auto retried = market.cluster.begin_call(
        "client", id, AddSlow{5}, {.timeout = 30s, .retry = true, .idempotency_key = "slow"});
    market.cluster.run_for(300ms);
    market.cluster.begin_call("a", id, AddWhole{100}, {.idempotency_key = "whole"});
    market.cluster.run_for(300ms);
    market.restart_all(market.types());
    for (int i = 0; i < 2; ++i)
      CHECK(market.call(id, AddSlow{5}, "slow").error().code == ph::ErrorCode::unknown);
    CHECK(market.call(id, AddWhole{100}, "whole").value() == 105);
    CHECK(retried.result().error().code == ph::ErrorCode::unknown);
  });
}

TEST_CASE("keys: they outlive an erase and an expiry, and a repeat begins no new entity") {
  Market market;
  for (const auto* id : {"order/1", "quote/1"}) REQUIRE(market.call(id, Add{5}, "k"));
  REQUIRE(market.cluster.erase("a", {"order/1"}));
  market.cluster.run_for(20s);
  for (const auto* id : {"order/1", "quote/1"}) CHECK(market.call(id, Add{5}, "k").value() == 5);
  CHECK(market.outside.starts == 2);
  CHECK(market.cluster.stored_entities().empty());
}

TEST_CASE("keys: a const handler ignores the key") {
  with_each_receiver([](Market& market, const std::string& id) {
    CHECK(market.call(id, Total{}, "k").value() == 0);
    REQUIRE(market.call(id, Add{5}, "k"));
    CHECK(market.call(id, Total{}, "k").value() == 5);
  });
}

TEST_CASE("keys: what cannot keep a key refuses it") {
  Market market;
  market.start_tab("plain", false);
  for (const auto* id : {"plain", "draft/1"})
    for (const auto* from : {"client", "a", "b", "c"}) {
      CHECK(ph::is_key_unsupported(market.call(id, Add{5}, "k", from).error()));
      CHECK(ph::is_key_unsupported(market.cluster.send(from, id, Add{5}, {.idempotency_key = "k"}).error()));
    }
  CHECK(market.call("order/1", Add{5}, std::string(256, 'k')).error().code == ph::ErrorCode::invalid);
  CHECK_FALSE(market.cluster.call("a", "order/1", Add{5}, {.to = ph::To::any, .idempotency_key = "k"}));
  CHECK_FALSE(market.cluster.call_raw("client", "order/1", "ph.keyed",
                                      ph::encode(std::vector<std::string>{"ph.stop", "", "k", ""})));
  CHECK(market.outside.runs == 0);
  CHECK(market.call("order/1", Add{5}, std::string(255, '\0')));
}

TEST_CASE("keys: a large answer is given once") {
  with_each_receiver([](Market& market, const std::string& id) {
    CHECK(market.call(id, Receipt{70'000}, "k").value().size() > 70'000);
    CHECK(market.call(id, Receipt{70'000}, "k").error().code == ph::ErrorCode::no_reply);
  });
}

TEST_CASE("keys: they are purged after key_retention, and call_id depends only on receiver and key") {
  Market market({.key_retention = 90s});
  const auto call_id = market.call("order/1", Receipt{}, "k").value();
  CHECK(market.call("order/2", Receipt{}, "k").value() != call_id);
  market.cluster.run_for(85s);
  CHECK(market.call("order/1", Receipt{1}, "k").error().reason == "key_reused");
  market.cluster.run_for(70s);
  CHECK(market.call("order/1", Receipt{1}, "k").value() == call_id + ' ');
}

TEST_CASE("keys: calls with and without a key keep their order") {
  with_each_receiver([](Market& market, const std::string& id) {
    std::vector<ph::testing::Pending<int>> answers;
    for (int i = 0; i < 1'200; ++i) {
      const auto key = i % 3 == 0 ? "" : std::to_string(i);
      answers.push_back(market.cluster.begin_call("a", id, Add{1}, {.idempotency_key = key}));
      if (!key.empty()) market.cluster.begin_call("a", id, Add{1}, {.idempotency_key = key});
    }
    market.cluster.run_for(3s);
    for (int expected = 0; const auto& answer : answers) REQUIRE(answer.result().value() == ++expected);
  });
}

TEST_CASE("keys: a send is stored once, and has other keys than a call") {
  with_each_receiver([](Market& market, const std::string& id) {
    REQUIRE(market.call(id, Add{1}, "k"));
    for (const auto* from : {"client", "a"})
      CHECK(market.cluster.send(from, id, Add{5}, {.idempotency_key = "k"}));
    market.restart_all(market.types());
    CHECK(market.cluster.send("b", id, Add{5}, {.after = 1s, .idempotency_key = "k"}));
    CHECK(market.cluster.send("client", id, Add{6}, {.idempotency_key = "k"}).error().reason == "key_reused");
    market.cluster.run_for(10s);
    CHECK(market.total(id) == 6);
  });
}

TEST_CASE("keys: workers call and send with a key") {
  with_each_receiver([](Market& market, const std::string& id) {
    for (const auto* from : {"order/2", "order/2", "order/3", "draft/1"}) {
      REQUIRE(market.call(from, Relay{id, 1, false}));
      REQUIRE(market.call(from, Relay{id, 10, true}));
    }
    REQUIRE(market.call("order/2", Relay{id, 100, true}));
    market.cluster.run_for(3s);
    CHECK(market.total(id) == 11);
    CHECK(market.cluster.dead_letters().at(0).error.starts_with("key_reused"));
  });
}

TEST_CASE("keys: the hash of a request ignores the order of maps, and nothing else") {
  const auto hash = [](std::string_view body) { return ph::request_hash("add", body); };
  CHECK(hash("\x82\xa1x\x01\xa1y\x02") == hash("\x82\xa1y\x02\xa1x\xcc\x01"));
  CHECK(hash("\x82\xa1x\x01\xa1y\x02") != hash("\x82\xa1x\x02\xa1y\x01"));
  CHECK(hash("\x92\x01\x02") != hash("\x92\x02\x01"));
  CHECK(hash("no msgpack") != hash("no msgpack either"));
  CHECK(hash("\x82\xa1x\x01\xa1y\x92\xc3\xff") == 8734824121840358083U);  // stored keys depend on it
}

}  // namespace testing_kit_keys_test
