// The commands that put load on a hub and time it where it is felt: in the process of the caller.
#include <algorithm>
#include <atomic>
#include <cmath>
#include <ctime>
#include <functional>
#include <latch>
#include <random>
#include <stdexcept>
#include <thread>
#include <vector>

#include "tools/hub-bench/floors/plain_bank.hpp"
#include "tools/hub-bench/floors/plain_database.hpp"
#include "tools/hub-bench/measure/bench_entities.hpp"
#include "tools/hub-bench/measure/bench_worker.hpp"
#include "tools/hub-bench/measure/pipeline.hpp"
#include "tools/hub-bench/measure/report.hpp"
#include "tools/hub-bench/nodes/node_program.hpp"

namespace processhub::hub_bench {
namespace {

constexpr std::uint64_t kWindow = 50'000;  // half a mailbox: nothing is rejected

std::string text() { return std::string(kTextSize, 't'); }

/// One blocking caller: the time of every call in ns.
template <class Call>
Json time_calls(std::uint64_t count, Call call) {
  for (std::uint64_t i = 0; i < count / 10 + 1; ++i) call();  // routes, caches and pool threads get warm
  std::vector<double> times(count);
  for (auto& time : times) {
    const auto start = now_ns();
    call();
    time = static_cast<double>(now_ns() - start);
  }
  return {{"median", median(times)}, {"p99", percentile(times, 0.99)}};
}

void send_when_there_is_room(Hub& hub, const std::string& id, const Note& note) {
  const auto deadline = now_ns() + 60'000'000'000LL;
  for (auto sent = hub.cast(id, note); !sent; sent = hub.cast(id, note)) {
    if (sent.error().code != ErrorCode::overloaded || now_ns() > deadline)
      throw std::runtime_error("cast: " + sent.error().message);
    std::this_thread::yield();  // the command queue is full
  }
}

/// ns of one look-up, in an order of this thread's own; NaN if a child is missing.
double look_up(const Hub& hub, const std::vector<std::string>& ids, std::uint64_t rounds, std::uint32_t seed,
               std::latch& start) {
  auto order = ids;
  std::shuffle(order.begin(), order.end(), std::mt19937(seed));
  std::uint64_t found = 0;
  start.arrive_and_wait();
  const auto since = now_ns();
  for (std::uint64_t round = 0; round < rounds; ++round) {
    for (const auto& id : order) found += hub.active_of(id) ? 1U : 0U;
  }
  const auto took = static_cast<double>(now_ns() - since);
  return found == rounds * ids.size() ? took / static_cast<double>(found) : std::nan("");
}

}  // namespace

/// {count, rounds, threads}
Json NodeProgram::lookups(const Json& command) {
  const auto ids = child_ids(command.at("count"));
  const std::uint32_t threads = command.at("threads");
  std::latch start(threads);
  std::vector<double> times(threads);
  {
    std::vector<std::jthread> readers;
    for (std::uint32_t i = 0; i < threads; ++i) {
      readers.emplace_back([&, i] { times[i] = look_up(*hub_, ids, command.at("rounds"), i, start); });
    }
  }
  if (std::any_of(times.begin(), times.end(), [](double t) { return std::isnan(t); })) {
    throw std::runtime_error("a child was not found");
  }
  return {{"ns", median(times)}};
}

/// {id, handler: inline | pool, count, typed, size}
Json NodeProgram::blocking_calls(const Json& command) {
  const std::string id = command.at("id");
  const bool run_here = command.at("handler") == "inline";
  const std::string text(command.value("size", kTextSize), 't');
  const auto must = [](const auto& answer) {
    if (!answer) throw std::runtime_error("call: " + answer.error().message);
  };
  if (!command.at("typed")) {
    const auto body = encode(EchoInline{text});
    const auto name = run_here ? message_name<EchoInline>() : message_name<EchoPool>();
    return time_calls(command.at("count"),
                      [&] { must(hub_->call_raw(id, name, body, std::chrono::seconds(5), false).get()); });
  }
  if (run_here)
    return time_calls(command.at("count"), [&] { must(hub_->call<Echoed>(id, EchoInline{text}).get()); });
  return time_calls(command.at("count"), [&] { must(hub_->call<Echoed>(id, EchoPool{text}).get()); });
}

/// {id, handler, count, in_flight}
Json NodeProgram::pipelined_calls(const Json& command) {
  const std::string id = command.at("id");
  const std::uint64_t count = command.at("count");
  const std::uint64_t in_flight = command.at("in_flight");
  if (command.at("handler") == "inline") {
    return {{"rate", pipeline(count, in_flight, [&] { return hub_->call<Echoed>(id, EchoInline{text()}); })}};
  }
  return {{"rate", pipeline(count, in_flight, [&] { return hub_->call<Echoed>(id, EchoPool{text()}); })}};
}

/// {children, step, durable, reads, bytes, in_flight, count}: walks through the children.
Json NodeProgram::book_calls(const Json& command) {
  std::vector<std::string> ids(command.at("children").get<std::size_t>());
  for (std::size_t i = 0; i < ids.size(); ++i) ids[i] = book_id(command.at("durable"), i);
  Walk walk{ids.size(), command.at("step")};
  const auto id = [&]() -> const std::string& { return ids[walk.next()]; };
  const EchoPool write{std::string(command.at("bytes").get<std::size_t>(), 't')};
  const std::uint64_t count = command.at("count");
  const std::uint64_t in_flight = command.at("in_flight");
  if (command.at("reads"))
    return {{"rate", pipeline(count, in_flight, [&] { return hub_->call<Echoed>(id(), Look{}); })}};
  // The first calls wait behind the first saves of all children.
  const CallOptions patient{.timeout = std::chrono::minutes(1)};
  return {{"rate", pipeline(count, in_flight, [&] { return hub_->call<Echoed>(id(), write, patient); })}};
}

/// {type, keyed, count}: each call in flight has an entity of its own. Keys are random, as UUIDs are.
Json NodeProgram::refills(const Json& command) {
  const auto prefix = command.at("type").get<std::string>() + '/';
  const bool keyed = command.at("keyed");
  Walk walk{kEntityCalls};
  std::mt19937_64 random(std::random_device{}());
  const auto call = [&] {
    const auto key = keyed ? std::to_string(random()) + std::to_string(random()) : std::string();
    return hub_->call<Echoed>(prefix + std::to_string(walk.next()), Refill{},
                              {.timeout = std::chrono::minutes(1), .idempotency_key = key});
  };
  return {{"rate", pipeline(command.at("count"), kEntityCalls, call)}};
}

/// {accounts, count}: until each credit is handled.
Json NodeProgram::transfers(const Json& command) {
  const std::uint64_t count = command.at("count");
  Walk from{command.at("accounts")};
  Walk to{from.rows, kScatter};
  own_slot().handled = 0;
  const auto since = now_ns();
  pipeline(count, kEntityCalls, [&, publishes = command.value("published", false)] {
    const auto payer = purse_id(from.next());
    return publishes ? hub_->call<Echoed>(payer, PublishedTransfer{"credits." + std::to_string(to.next())})
                     : hub_->call<Echoed>(payer, Transfer{purse_id(to.next())});
  });
  wait_handled(own_slot(), count);
  return {{"rate", per_second(count, since)}};
}

/// {stored, from, count}: reads so many of the stored accounts, each another one.
Json NodeProgram::activations(const Json& command) {
  Walk walk{command.at("stored"), kScatter};
  walk.at = command.at("from").get<std::uint64_t>() * kScatter % walk.rows;
  const auto cpu_before = std::clock();
  const auto rate = pipeline(command.at("count"), kEntityCalls, [&] {
    return hub_->call<Echoed>(purse_id(walk.next()), Look{}, std::chrono::minutes(1));
  });
  return {{"rate", rate},
          {"answered", now_ns()},
          {"cpu_us", 1e6 * static_cast<double>(std::clock() - cpu_before) / CLOCKS_PER_SEC},
          {"active", hub_->status().children_local}};
}

/// {entries, count}: fills a table if `count` is 0, else changes one entry in each of so many calls.
Json NodeProgram::stock(const Json& command) {
  Walk keys{command.at("entries"), kScatter};
  const std::uint64_t count = command.at("count");
  const auto id = "shelf/" + std::to_string(keys.rows);
  return {{"rate", pipeline(std::max<std::uint64_t>(count, 1), 1, [&] {
             return hub_->call<Echoed>(id, count == 0 ? Stock{0, keys.rows} : Stock{keys.next(), 1},
                                       std::chrono::minutes(1));
           })}};
}

/// {count, entries}: calls so many shelves at once, and each writes so many entries.
Json NodeProgram::shelves(const Json& command) {
  const std::uint64_t count = command.at("count");
  std::uint64_t next = 0;
  const auto call = [&] {
    return hub_->call<Echoed>("shelf/" + std::to_string(next++), Stock{0, command.at("entries")},
                              std::chrono::minutes(1));
  };
  pipeline(1, 1, call);  // the first one waits for the node's lease
  return {{"ms", 1e3 * static_cast<double>(count) / pipeline(count, count, call)}};
}

/// {work, factor, seconds}: calls come at a fixed rate, whether or not they are answered, and only the
/// answers within that time count.
Json NodeProgram::overload(const Json& command) {
  constexpr std::uint64_t kActive = 5'000;
  const std::string work = command.at("work");
  std::uint64_t next = 0;
  const auto call = [&] {
    const auto number = next++;
    if (work == "new") return hub_->call<Echoed>(purse_id(number), Refill{});
    if (work == "workflows") return hub_->call<Echoed>("chore/" + std::to_string(number), Refill{});
    if (work != "keyed") return hub_->call<Echoed>(purse_id(work == "hot" ? 0 : number % kActive), Pay{});
    return hub_->call<Echoed>(purse_id(number % kActive), Refill{},
                              {.idempotency_key = std::to_string(number)});
  };
  const auto seconds_since = [](std::int64_t since) { return static_cast<double>(now_ns() - since) / 1e9; };
  pipeline(1, 1, call);
  if (work == "keyed" || work == "transactional") pipeline(kActive, kEntityCalls, call);
  const auto normal_latency = 1 / pipeline(100, 1, call);
  const std::uint64_t in_flight = work == "hot" || work == "workflows" ? 200 : kEntityCalls;
  const auto capacity = pipeline(5 * in_flight, in_flight, call);
  const double rate = capacity * command.at("factor").get<double>();
  const double seconds = command.at("seconds");
  const auto answered = std::make_shared<std::atomic<std::uint64_t>>(0);
  auto peak = anonymous_memory();
  const auto first = next;
  for (const auto since = now_ns(); seconds_since(since) < seconds;) {
    const auto due = first + static_cast<std::uint64_t>(rate * seconds_since(since));
    for (auto sent = next; sent < due; ++sent)
      call().then([answered](const Result<Echoed>& result) { *answered += result ? 1 : 0; });
    peak = std::max(peak, anonymous_memory());
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  const auto in_time = static_cast<double>(answered->load());
  const auto ended = now_ns();
  for (auto began = ended; !call().get() || seconds_since(began) > 2 * normal_latency; began = now_ns())
    if (seconds_since(ended) > 60) throw std::runtime_error("the latency is not normal after a minute");
  return {{"capacity", capacity},
          {"rate", in_time / seconds},
          {"recovery_ms", 1e3 * seconds_since(ended)},
          {"mib", static_cast<double>(peak) / (1U << 20)}};
}

void NodeProgram::wait_handled(const NodeSlot& slot, std::uint64_t goal) const {
  const auto deadline = now_ns() + 60'000'000'000LL;
  while (slot.handled.load(std::memory_order_relaxed) < goal) {
    if (now_ns() > deadline) {
      throw std::runtime_error("only " + std::to_string(slot.handled) + " of " + std::to_string(goal) +
                               " messages were handled within a minute");
    }
    std::this_thread::sleep_for(std::chrono::microseconds(50));
  }
}

/// {id, slot, count}: one thread casts to a child on the node of that slot, never more than a window ahead.
Json NodeProgram::casts(const Json& command) {
  const std::string id = command.at("id");
  const std::uint64_t count = command.at("count");
  auto& slot = board_->nodes.at(command.at("slot").get<std::size_t>());
  slot.handled = 0;
  const Note note{text()};
  const auto since = now_ns();
  for (std::uint64_t sent = 0; sent < count; ++sent) {
    if (sent % 1'000 == 0 && sent >= kWindow) wait_handled(slot, sent - kWindow + 1'000);
    send_when_there_is_room(*hub_, id, note);
  }
  wait_handled(slot, count);
  return {{"rate", per_second(count, since)}};
}

Json NodeProgram::count_marks(const Json& /*command*/) {
  hub_->subscribe("mark", [this](const TopicMessage&) { ++own_slot().handled; }).value();
  return Json::object();
}

/// {size, count, peers}: to nobody. A mark follows each burst, and at most two bursts are in flight.
Json NodeProgram::publications(const Json& command) {
  constexpr std::uint64_t kBurst = 1'000;
  const std::uint64_t bursts = command.at("count").get<std::uint64_t>() / kBurst;
  const std::uint32_t peers = command.at("peers");
  const Note note{std::string(command.at("size").get<std::size_t>(), 'x')};
  const auto await = [&](std::uint64_t marks) {
    for (std::uint32_t peer = 1; peer <= peers; ++peer) wait_handled(board_->nodes.at(peer), marks);
  };
  for (std::uint32_t peer = 1; peer <= peers; ++peer) board_->nodes.at(peer).handled = 0;
  const auto since = now_ns();
  for (std::uint64_t burst = 0; burst < bursts; ++burst) {
    for (std::uint64_t i = 0; i < kBurst; ++i)
      if (const auto sent = hub_->publish(i + 1 < kBurst ? "news" : "mark", note); !sent)
        throw std::runtime_error("publish: " + sent.error().message);
    await(burst);
  }
  await(bursts);
  return {{"rate", per_second(bursts * kBurst, since)}};
}

/// {count, slot, workers}: reliable publications at once, until the listeners on the node of that slot have
/// handled all.
Json NodeProgram::burst(const Json& command) {
  const std::uint64_t count = command.at("count");
  auto& slot = board_->nodes.at(command.at("slot").get<std::size_t>());
  slot.handled = 0;
  for (std::uint64_t i = 0; i < count; ++i)
    if (const auto sent = hub_->publish(kBurstTopic, Note{}, {.reliable = true}); !sent)
      throw std::runtime_error("publish: " + sent.error().message);
  wait_handled(slot, count * command.at("workers").get<std::uint64_t>());
  return Json::object();
}

/// {workers, ms}: keeps so many workers busy from now on, beginning with "w-1".
Json NodeProgram::toil(const Json& command) {
  for (std::size_t i = 0; i < command.at("workers").get<std::size_t>(); ++i)
    if (const auto sent = hub_->cast(busy_id(i + 1), Toil{command.at("ms")}); !sent)
      throw std::runtime_error("cast: " + sent.error().message);
  return Json::object();
}

/// {from, to, count}: one worker casts to another on this node.
Json NodeProgram::worker_casts(const Json& command) {
  const std::uint64_t count = command.at("count");
  own_slot().handled = 0;
  const auto since = now_ns();
  if (auto ok = hub_->cast(command.at("from").get<std::string>(), Flood{command.at("to"), count, kWindow, 0});
      !ok) {
    throw std::runtime_error("cast: " + ok.error().message);
  }
  wait_handled(own_slot(), count);
  return {{"rate", per_second(count, since)}};
}

/// {from, to, count}: one message between two workers of this node; ns per message.
Json NodeProgram::ping_pong(const Json& command) {
  const std::string from = command.at("from");
  const std::string to = command.at("to");
  const std::uint64_t count = command.at("count");
  for (const auto& [id, partner] : {std::pair(from, to), std::pair(to, from)}) {
    const auto met =
        hub_->call_raw(id, message_name<Meet>(), encode(Meet{partner}), std::chrono::seconds(5), false).get();
    if (!met) throw std::runtime_error("meet: " + met.error().message);
  }
  own_slot().handled = 0;
  const auto since = now_ns();
  if (auto ok = hub_->cast(from, Ball{count, text()}); !ok)
    throw std::runtime_error("cast: " + ok.error().message);
  wait_handled(own_slot(), 1);
  return {{"ns", static_cast<double>(now_ns() - since) / static_cast<double>(count)}};
}

Json NodeProgram::raw_server(const Json&) {
  raw_ = std::make_unique<RawServer>();
  return {{"endpoint", raw_->endpoint()}};
}

/// {endpoint, round_trips, calls, casts}
Json NodeProgram::raw_client(const Json& command) {
  RawClient client(command.at("endpoint").get<std::string>());
  client.round_trips(command.at("round_trips").get<std::uint64_t>() / 10);
  const auto times = client.round_trips(command.at("round_trips"));
  return {{"round_trip", median(times)},
          {"p99", percentile(times, 0.99)},
          {"single", client.pipelined(command.at("calls"), 1'000, 1)},
          {"batched", client.pipelined(command.at("calls"), 1'000, 100)},
          {"one_way", client.one_way(command.at("casts"))}};
}

}  // namespace processhub::hub_bench
