// One simulated node with entities, whose store can be made slow or reject values.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "core/api/sending.hpp"
#include "processhub/table.hpp"
#include "processhub/workflow.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace store_load_test {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;

struct Add {
  std::uint32_t bytes = 0;
  PROCESSHUB_FIELDS(bytes)
};
struct Get {
  PROCESSHUB_FIELDS()
};
struct Pay {
  PROCESSHUB_FIELDS()
};
struct Later {
  std::vector<std::uint32_t> sizes{};
  PROCESSHUB_FIELDS(sizes)
};
struct Wait {
  PROCESSHUB_FIELDS()
};
struct AddSlowly {
  std::uint32_t before = 0;  ///< bytes
  std::uint32_t after = 0;
  PROCESSHUB_FIELDS(before, after)
};
struct Forward {
  std::string to{};
  PROCESSHUB_FIELDS(to)
};

class Tally : public Worker {
 public:
  static void handlers(Handlers<Tally>& h) {
    h.on<&Tally::add>().on<&Tally::get>().on<&Tally::wait>().on<&Tally::later>().on<&Tally::pay>(
        transactional);
    h.on<&Tally::add_slowly>().on<&Tally::forward>();
  }
  struct State {
    int count = 0;
    processhub::Table<int, std::string> pages{};
    PROCESSHUB_FIELDS(count, pages)
  };
  State& state() { return state_; }

 private:
  void add(const Add& m) {
    ++state_.count;
    if (m.bytes != 0) state_.pages.put(0, std::string(m.bytes, static_cast<char>('a' + state_.count % 26)));
  }
  Result<void> pay(const Pay& /*unused*/) { return ++state_.count, Result<void>(); }
  void later(const Later& m) {
    for (int number = 0; const auto bytes : m.sizes) ctx().remind(std::to_string(++number), 1s, Add{bytes});
  }
  int get(const Get& /*unused*/) const { return state_.count; }
  processhub::Task<> wait(Wait /*unused*/) { co_await ctx().sleep(3s); }
  processhub::Task<> add_slowly(AddSlowly m) {
    add({m.before});
    co_await ctx().sleep(200ms);
    add({m.after});
  }
  void forward(const Forward& m) const { ctx().send(m.to, Add{}); }

  State state_{};
};

struct Errand {
  Flow<int> run(Steps& steps,
                Get /*unused*/) const {  // NOLINT(readability-convert-member-functions-to-static)
    static_cast<void>(co_await steps.sleep("nap", 1s));
    co_return 1;
  }
};

using Calls = std::vector<const Operation*>;
inline constexpr int kWrites = 400;  // a second, of the slow store

inline std::string tally(int number) { return "tally/" + std::to_string(number); }
inline int good(const Calls& calls) { return static_cast<int>(std::ranges::count_if(calls, &Operation::ok)); }
inline Duration latency(const Operation* call) { return call->completed - call->issued; }
inline int refused_at_once(const Calls& calls) {
  return static_cast<int>(std::ranges::count_if(calls, [](const Operation* call) {
    return call->error && call->error->code == ErrorCode::overloaded && latency(call) < 50ms;
  }));
}

inline ClusterOptions options_with(HubConfig config) {
  ClusterOptions options{
      .config = std::move(config), .classes = std::make_shared<UserClasses>(), .store = true};
  options.classes->types.workflow<Errand>("errand");
  options.classes->types.entity<Tally>("tally", {.durable = true, .idle = 10min})
      .entity<Tally>("scrap", {.durable = false});
  return options;
}

struct Site : ClusterObserver {
  explicit Site(HubConfig config = {}) : cluster(options_with(std::move(config))) {
    cluster.observe(*this);
    cluster.add_node("a", {});
    cluster.run_for(3s);
  }
  void on_effect(const SimNode& /*node*/, const protocol::Effect& effect) override {
    if (const auto* line = get_if<protocol::effect::Log>(&effect)) log += line->text + '\n';
  }
  void slow_down() { cluster.faults().store.write_cost = Duration(1s) / kWrites; }
  const Operation* add(int number, Duration timeout = 2s, std::uint32_t bytes = 0) {
    return &cluster.call("a", tally(number), "add", encode(Add{bytes}), timeout);
  }
  const Operation* add_with_key(int number, const std::string& key, Duration timeout) {
    return &cluster.call("a", tally(number), "add", encode(Add{}), timeout, false, {}, make_key(key));
  }
  const Operation* send(int number, std::uint32_t bytes = 0) {
    return &cluster.call("a", tally(number), std::string(kSendMessage),
                         encode(SendEnvelope{"add", encode(Add{bytes})}), 3s);
  }
  const Operation* pay(Duration timeout) {
    return &cluster.call("a", tally(0), "pay", encode(Pay{}), timeout);
  }
  /// As a constraint on large entries would.
  void reject_pages_above(std::size_t bytes) {
    cluster.store()->rejects = [bytes](const store::Request& request) {
      const auto* commit = std::get_if<store::Commit>(&request);
      return commit != nullptr && std::ranges::any_of(commit->changes->entries, [&](const auto& entry) {
               return entry.value && entry.value->size() > bytes;
             });
    };
  }
  const Operation* await(const Operation* call) {
    REQUIRE(cluster.run_until([&] { return call->done(); }, 2min));
    return call;
  }
  Calls add_to_each(int count, Duration timeout = 1min) {
    Calls calls;
    for (int number = 0; number < count; ++number) calls.push_back(add(number, timeout));
    for (const auto* call : calls) await(call);
    return calls;
  }
  int count_of(const std::string& id) {
    return decode<int>(await(&cluster.call("a", id, "get", encode(Get{}), 1min))->answer).value();
  }
  /// At a fixed rate, whether or not the calls are answered.
  Calls offer(int rate, int seconds, const std::function<const Operation*(int)>& call) {
    Calls calls;
    for (int tick = 1; tick <= seconds * 50; ++tick) {
      while (std::ssize(calls) < rate * tick / 50) calls.push_back(call(static_cast<int>(calls.size())));
      cluster.run_for(20ms);
    }
    return calls;
  }
  /// Asks the store, because a call would activate the entity.
  std::uint64_t saves_of(int number) {
    const auto& rows = cluster.store()->referee.all_entities();
    const auto row = rows.find(tally(number));
    return row == rows.end() ? 0 : row->second.revision;
  }
  /// How many of these entities have been saved so often.
  int saved_among(int first, int count, std::uint64_t saves = 1) {
    int found = 0;
    for (int number = first; number < first + count; ++number) found += saves_of(number) >= saves ? 1 : 0;
    return found;
  }
  bool is_active(int number) { return cluster.node("a").registry().contains(tally(number)); }
  bool has_logged(const char* text) const { return log.find(text) != std::string::npos; }

  std::string log{};
  SimCluster cluster;
};

}  // namespace store_load_test
