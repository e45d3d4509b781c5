// A store that is slow, has locked rows or loses commits, and a node that is full of entities.
#include "tests/sim/crowded_node.hpp"
#include "tests/sim/store_load_site.hpp"

namespace store_load_test {

TEST_CASE(
    "overload: new entities get the store's capacity, active ones go first, and the excess is refused") {
  constexpr int kCapacity = kWrites / 2;
  for (const int factor : {1, 2, 10}) {
    CAPTURE(factor);
    Site site;
    site.add_to_each(1);
    site.slow_down();
    Calls to_active;
    const auto calls = site.offer(factor * kCapacity, 10, [&](int number) {
      if (number % (factor * 50) == 0) to_active.push_back(site.add(0));
      return site.add(1 + number, 3s);
    });
    CHECK(good(calls) >= 8 * kCapacity);
    CHECK(refused_at_once(calls) >= (factor - 1) * kCapacity * 7);
    site.cluster.run_for(2s);
    CHECK(latency(site.await(site.add(1'000'000))) < 50ms);
    CHECK(good(to_active) == std::ssize(to_active));
    const auto& rows = site.cluster.store()->referee.all_entities();
    CHECK(std::ssize(rows) < good(calls) * 11 / 10);
    CHECK(std::ranges::none_of(calls, [&](const Operation* call) {
      return call->error && call->error->code == ErrorCode::overloaded && rows.contains(call->ids.front());
    }));
  }
}

TEST_CASE(
    "overload: calls to many active entities get the store's capacity, and a refused one changes nothing") {
  constexpr int kActive = 3'000;
  Site site;
  site.add_to_each(kActive);
  site.slow_down();
  const auto calls = site.offer(4 * kWrites, 10, [&](int number) { return site.add(number % kActive, 3s); });
  CHECK(good(calls) >= 7 * kWrites);
  site.cluster.run_for(2s);
  CHECK(latency(site.await(site.add(1))) < 50ms);
  for (int number = 0; number < kActive; number += 100) {
    Calls own;
    for (auto at = static_cast<std::size_t>(number); at < calls.size(); at += kActive)
      own.push_back(calls[at]);
    CHECK(site.count_of(tally(number)) == 1 + std::ssize(own) - refused_at_once(own));
  }
}

TEST_CASE("overload: calls with keys get the store's capacity too") {
  constexpr int kActive = 3'000;
  Site site;
  site.add_to_each(kActive);
  site.slow_down();
  const auto calls = site.offer(4 * kWrites, 10, [&](int number) {
    return site.add_with_key(number % kActive, std::to_string(number), 1'500ms);
  });
  CHECK(good(calls) >= 7 * kWrites);
  site.cluster.run_for(2s);
  CHECK(latency(site.await(site.add(1))) < 50ms);
}

TEST_CASE(
    "overload: one entity with a save for each call keeps answering, and a refused call changes nothing") {
  for (const int factor : {2, 10})
    for (const Duration timeout : {300ms, 5'000ms}) {
      Site site;
      site.slow_down();
      const auto began = site.cluster.now();
      for (int i = 0; i < 100; ++i) site.await(site.pay(1s));
      const auto capacity = static_cast<int>(100s / (site.cluster.now() - began));
      const auto calls = site.offer(factor * capacity, 15, [&](int) { return site.pay(timeout); });
      CHECK(good(calls) >= 12 * capacity);
      site.cluster.run_for(1s);
      CHECK(latency(site.await(site.pay(1s))) < 50ms);
      const auto refused = std::ranges::count_if(calls, [](const Operation* call) {
        return call->error && call->error->code == ErrorCode::overloaded;
      });
      CHECK(site.count_of(tally(0)) >= 101 + good(calls));
      CHECK(site.count_of(tally(0)) <= 101 + std::ssize(calls) - refused);
    }
}

TEST_CASE("overload: after an outage, the calls in a mailbox that still have time are served") {
  Site site;
  site.await(site.pay(1s));
  site.cluster.store()->away = true;
  site.offer(10, 1, [&](int) { return site.pay(2s); });
  const auto later = site.offer(10, 1, [&](int) { return site.pay(2'400ms); });
  site.cluster.run_for(500ms);
  site.cluster.store()->away = false;
  site.cluster.run_for(2s);
  CHECK(good(later) == 10);
}

TEST_CASE("keys: an activation reads twice, and then only for a key that it may have seen") {
  Site site;
  const auto batches_for = [&](int from, int to) {
    const auto before = site.cluster.store()->batches;
    for (int key = from; key < to; ++key)
      CHECK(site.await(site.add_with_key(0, std::to_string(key), 1s))->ok());
    return site.cluster.store()->batches - before;
  };
  batches_for(0, 40);
  site.await(&site.cluster.restart_child("a", tally(0)));
  batches_for(40, 42);
  CHECK(batches_for(42, 142) < 120);
  batches_for(0, 142);
  CHECK(site.count_of(tally(0)) == 142);
}

TEST_CASE("overload: sends get the store's capacity, and exactly the confirmed ones arrive") {
  Site site;
  site.slow_down();
  const auto envelope = encode(SendEnvelope{"add", encode(Add{})});
  const auto sends = site.offer(4 * kWrites, 10, [&](int) {
    return &site.cluster.call("a", tally(0), std::string(kSendMessage), envelope, 3s);
  });
  CHECK(good(sends) >= 8 * kWrites);
  site.cluster.run_for(10s);
  CHECK(site.count_of(tally(0)) == good(sends));
}

TEST_CASE("a node that leaves gracefully does not log that its lease has ended") {
  for (auto delay = 0ms; delay < 1s; delay += 100ms) {
    CAPTURE(delay.count());
    Site site;
    site.cluster.add_node("b", {"a"});
    site.cluster.add_node("c", {"a"});
    site.cluster.run_for(5s + delay);
    REQUIRE(good(site.add_to_each(10)) == 10);
    site.cluster.pause("c");  // the leaver waits a second for it to confirm the last words
    site.await(&site.cluster.leave("b"));
    CHECK_FALSE(site.has_logged("lease in the store has ended"));
  }
}

TEST_CASE("overload: a burst that fits within its timeouts is served, and costs no lease") {
  for (const bool lease_connection : {false, true}) {
    Site site({.store_wait = 4s});
    site.cluster.faults().store.lease_connection = lease_connection;
    site.cluster.add_node("b", {"a"}, {}, [](HubConfig& config) { config.weight = 0; });
    site.cluster.run_for(10s);
    site.slow_down();
    constexpr int kCalls = 8 * kWrites;
    const auto gradual = site.offer(kCalls / 2, 2, [&](int number) { return site.add(number, 18s); });
    for (const auto* call : gradual) site.await(call);
    CHECK(good(gradual) == kCalls);
    CHECK(good(site.add_to_each(kCalls, 10s)) == kCalls);
    CHECK_FALSE(site.has_logged("lease in the store has ended"));
    CHECK_FALSE(site.has_logged("has not answered"));
  }
}

TEST_CASE("overload: the saves that follow a large first batch do not make a burst look like overload") {
  Site site;
  site.slow_down();
  Calls calls;
  for (int number = 0; number < kWrites; ++number) calls.push_back(site.add(number, 8s));
  for (const auto* call : site.offer(kWrites, 4, [&](int number) { return site.add(kWrites + number, 8s); }))
    calls.push_back(call);
  site.cluster.run_for(8s);
  CHECK(good(calls) == std::ssize(calls));
}

TEST_CASE(
    "overload: stored messages reach their dormant receivers although patient callers keep the queue long") {
  constexpr int kReceivers = 600;
  Site site;
  const auto envelope = encode(SendEnvelope{"add", encode(Add{}), 8'000'000});
  for (int number = 0; number < kReceivers; ++number)
    site.cluster.call("a", tally(number), std::string(kSendMessage), envelope, 3s);
  site.cluster.run_for(1s);
  site.slow_down();
  site.offer(kWrites, 35, [&](int number) { return site.add(kReceivers + number, 10min); });
  const auto& rows = site.cluster.store()->referee.all_entities();
  int reached = 0;
  for (int number = 0; number < kReceivers; ++number) reached += rows.contains(tally(number)) ? 1 : 0;
  CHECK(reached == kReceivers);
}

TEST_CASE("overload: neither bulk work nor many releases shut out other calls and sends") {
  constexpr int kMany = 3'000;
  for (const bool are_releases : {false, true}) {
    CAPTURE(are_releases);
    Site site({.entities = {{.type = "tally", .idle = 5s}}});
    for (int number = 0; number < kMany; ++number) site.add(number, 2min);
    if (are_releases) site.cluster.run_for(4s);
    site.slow_down();
    site.cluster.run_for(4s);
    const auto envelope = encode(SendEnvelope{"add", encode(Add{})});
    const auto calls = site.offer(10, 2, [&](int number) {
      if (number % 2 == 0) return site.add(are_releases ? kMany - number : kMany + number);
      return &site.cluster.call("a", tally(0), std::string(kSendMessage), envelope, 2s);
    });
    site.cluster.run_for(2s);
    CHECK(good(calls) == 20);
  }
}

TEST_CASE("overload: a cast waits for its entity's activation, however long that takes") {
  Site site;
  site.slow_down();
  for (int number = 1; number <= 5 * kWrites; ++number) site.add(number, 2min);
  site.cluster.cast("a", tally(0), "add", encode(Add{}));
  site.cluster.run_for(15s);
  CHECK(site.count_of(tally(0)) == 1);
}

TEST_CASE("overload: a node stores the sends that it has taken before it leaves") {
  Site site;
  site.slow_down();
  const auto envelope = encode(SendEnvelope{"add", encode(Add{})});
  const auto sends = site.offer(6 * kWrites, 1, [&](int) {
    return &site.cluster.call("a", "absent", std::string(kSendMessage), envelope, 1h);
  });
  CHECK(site.await(&site.cluster.leave("a"))->ok());
  CHECK(good(sends) == std::ssize(sends));
}

TEST_CASE("overload: a leave fails if drain_timeout passes before its sends are stored") {
  Site site({.drain_timeout = 1s});
  site.slow_down();
  const auto envelope = encode(SendEnvelope{"add", encode(Add{})});
  const auto sends = site.offer(6 * kWrites, 1, [&](int) {
    return &site.cluster.call("a", "absent", std::string(kSendMessage), envelope, 1h);
  });
  const auto* left = site.await(&site.cluster.leave("a"));
  REQUIRE(good(sends) < std::ssize(sends));
  CHECK_FALSE(left->ok());
}

TEST_CASE("locked rows delay only their own entities, and are retried together") {
  Site site;
  site.add_to_each(101);
  auto& store = *site.cluster.store();
  Calls locked;
  for (int number = 0; number < 100; ++number) {
    store.locked_until[tally(number)] = site.cluster.now() + 5s;
    locked.push_back(site.add(number, 10s));
  }
  const auto before = store.batches;
  for (const auto* call : site.offer(2, 4, [&](int) { return site.await(site.add(100)); }))
    CHECK(latency(call) < 50ms);
  CHECK(good(locked) == 0);
  site.cluster.run_for(3s);
  CHECK(good(locked) == 100);
  CHECK(store.batches - before < 70);
}

TEST_CASE("a failover in a quiet moment is reported if it has lost commits, also of dormant entities") {
  for (const bool loses : {false, true})
    for (const std::chrono::milliseconds idle : {100ms, 60'000ms}) {
      Site site({.entities = {{.type = "tally", .idle = idle}}});
      auto& store = *site.cluster.store();
      site.add_to_each(3);
      const auto standby = store.referee;
      site.add_to_each(3);
      site.cluster.run_for(2s);
      if (loses) store.referee = standby;
      ++store.server;
      site.cluster.run_for(10s);
      CHECK(site.has_logged("has lost its last save") == loses);
    }
}

TEST_CASE("at max_active_entities, the entity that has been idle longest becomes dormant") {
  Site site({.max_active_entities = 4});
  REQUIRE(site.await(&site.cluster.call("a", "scrap/1", "add", encode(Add{}), 1s))->ok());
  for (const int number : {1, 2, 3, 1, 4}) {
    CHECK(site.await(site.add(number, 100ms))->ok());
    site.cluster.run_for(10ms);
  }
  CHECK_FALSE(site.is_active(2));
  CHECK((site.is_active(1) && site.is_active(3)));
  CHECK(good(site.add_to_each(200)) == 200);
  CHECK(site.count_of(tally(2)) == 2);
  CHECK(site.count_of("scrap/1") == 1);
}

TEST_CASE("at max_active_entities, a new entity is refused only while all are busy") {
  Site site({.max_active_entities = 2});
  for (const int number : {1, 2}) site.cluster.call("a", tally(number), "wait", encode(Wait{}), 5s);
  site.cluster.run_for(200ms);
  CHECK(site.await(site.add(3))->error.value_or(Error{}).message.ends_with("(max_active_entities is 2)"));
  CHECK(refused_at_once({site.await(site.add(4))}) == 1);
  site.cluster.run_for(3s);
  CHECK(site.await(site.add(3))->ok());
}

TEST_CASE("casts wait for room at max_active_entities and at activation_rate") {
  for (const auto& config : {HubConfig{.max_active_entities = 10}, HubConfig{.activation_rate = 40}}) {
    Site site(config);
    site.cluster.store()->away = true;
    for (int number = 0; number < 100; ++number) site.cluster.cast("a", tally(number), "add", encode(Add{}));
    site.cluster.run_for(1'500ms);
    site.cluster.store()->away = false;
    site.cluster.run_for(4s);
    const auto& rows = site.cluster.store()->referee.all_entities();
    CHECK(std::ranges::count_if(rows, [](const auto& row) { return row.second.revision == 1; }) == 100);
  }
}

TEST_CASE("at max_active_entities, a sent message gets the room that is freed for it") {
  Site site({.max_active_entities = 1});
  site.await(site.add(0));
  site.await(site.send(1));
  site.cluster.run_for(100ms);
  CHECK(site.saves_of(1) == 1);
}

TEST_CASE("at each limit of activations, sent messages and reminders get their turn beside calls") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    CHECK(play_crowded_node(seed) == "");
  }
}

TEST_CASE("sent messages get half of activation_rate, also if calls could use all of it at once") {
  for (const int rate : {1, 3, 20}) {
    CAPTURE(rate);
    Site site({.activation_rate = static_cast<std::uint32_t>(rate)});
    const int backlog = 10 * rate;
    for (int number = 0; number < backlog; ++number) site.send(number);
    site.cluster.run_for(500ms);
    const int before = site.saved_among(0, backlog);
    Calls calls;
    for (int number = 0; number < 4'000; ++number) {
      calls.push_back(site.add(backlog + number));
      site.cluster.run_for(1ms);
    }
    CHECK(site.saved_among(0, backlog) - before >= std::max(4 * (rate / 2), 2));
    CHECK(good(calls) >= rate);
  }
}

TEST_CASE("at each limit of activations, calls and casts get their turn beside a backlog of sent messages") {
  constexpr int kBacklog = 1'000;
  for (const auto& config : {HubConfig{.max_active_entities = 4}, HubConfig{.activation_rate = 40}}) {
    Site site(config);
    for (int number = 0; number < kBacklog; ++number) site.send(number);
    site.cluster.run_for(1s);
    const auto calls = site.offer(5, 4, [&](int number) {
      site.cluster.cast("a", tally(2 * kBacklog + number), "add", encode(Add{}));
      return site.add(kBacklog + number);
    });
    site.cluster.run_for(2s);
    CHECK(good(calls) == 20);
    CHECK(site.saved_among(2 * kBacklog, 20) == 20);
    CHECK(site.saved_among(0, kBacklog) < kBacklog);
    site.cluster.run_for(40s);
    CHECK(site.saved_among(0, kBacklog) == kBacklog);
  }
}

TEST_CASE("at max_active_entities, an idle entity is found behind many that must stay") {
  Site site({.max_active_entities = 41});
  for (int number = 1; number <= 40; ++number)
    site.cluster.call("a", tally(number), "wait", encode(Wait{}), 5s);
  site.cluster.run_for(200ms);
  for (const int number : {41, 42}) CHECK(site.await(site.add(number))->ok());
}

TEST_CASE("max_active_bytes counts each table entry once, whether it is written or loaded") {
  Site site({.max_active_bytes = 35'000});
  const auto active = [&] {
    site.cluster.run_for(1s);
    return site.cluster.node("a").registry().size();
  };
  for (int round = 0; round < 30; ++round) CHECK(site.await(site.add(round % 3, 2s, 10'000))->ok());
  CHECK(active() == 3);
  for (int number = 3; number < 10; ++number) CHECK(site.await(site.add(number, 2s, 10'000))->ok());
  CHECK(active() <= 3);
  for (int number = 0; number < 10; ++number) CHECK(site.count_of(tally(number)) == (number < 3 ? 10 : 1));
  CHECK(active() <= 3);
}

}  // namespace store_load_test
