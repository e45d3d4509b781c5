// A worker class for the tests of entities, sent messages and tables.
#pragma once

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace entity_test {

namespace ph = processhub;
using namespace std::chrono_literals;
using Texts = std::vector<std::string>;
using Entries = std::map<std::string, std::string>;

// clang-format off
struct Note    { using ph_answer = void;    std::string text{}; PROCESSHUB_FIELDS(text) };
struct Read    { using ph_answer = Texts;   PROCESSHUB_FIELDS() };
struct Forward { using ph_answer = void;    std::string to{}; std::string text{}; bool throws = false; PROCESSHUB_FIELDS(to, text, throws) };
struct Copy    { using ph_answer = void;    std::string from{}; PROCESSHUB_FIELDS(from) };
struct Remind  { using ph_answer = void;    std::int64_t ms = 0; PROCESSHUB_FIELDS(ms) };
struct Put     { using ph_answer = void;    Entries entries{}; bool throws = false; PROCESSHUB_FIELDS(entries, throws) };
struct Clear   { using ph_answer = void;    PROCESSHUB_FIELDS() };
struct List    { using ph_answer = Entries; PROCESSHUB_FIELDS() };
struct Unknown {                            PROCESSHUB_FIELDS() };
// clang-format on

/// What happens outside of the workers' state.
struct World {
  bool is_broken = true;  ///< the notes "throw" and "fail" do so
  Texts call_ids{};
  int constructed = 0;
};

class Pad : public ph::Worker {
 public:
  struct State {
    Texts notes{};
    ph::Table<std::string, std::string> table{};
    PROCESSHUB_FIELDS(notes, table)
  };

  explicit Pad(World& world) : world_(world) { ++world.constructed; }
  static void handlers(ph::Handlers<Pad>& h) {
    h.on<&Pad::note>().on<&Pad::read>().on<&Pad::forward>().on<&Pad::copy>().on<&Pad::remind>();
    h.on<&Pad::put>().on<&Pad::clear>().on<&Pad::list>();
  }
  State& state() { return state_; }

 private:
  ph::Result<void> note(const Note& m) {
    state_.notes.push_back(m.text);
    world_.call_ids.push_back(ctx().call_id());
    if (world_.is_broken && m.text == "throw") throw std::runtime_error("the pad is broken");
    if (world_.is_broken && m.text == "fail") return ph::Error::of("broken", "the pad is broken");
    return {};
  }
  Texts read(const Read& /*unused*/) const { return state_.notes; }
  void forward(const Forward& m) {
    ctx().send(m.to, Note{m.text});
    if (m.throws) throw std::runtime_error("after the send");
  }
  ph::Task<ph::Result<void>> copy(Copy m) {
    state_.notes.emplace_back("begin");
    const auto notes = co_await ctx().call(m.from, Read{}, 5s);
    if (!notes) co_return notes.error();
    co_await ctx().sleep(100ms);
    state_.notes.insert(state_.notes.end(), notes->begin(), notes->end());
    co_return ph::Result<void>();
  }
  void remind(const Remind& m) {
    ctx().remind("soon", ctx().now() + std::chrono::milliseconds(m.ms), Note{"reminded"});
  }
  /// An empty value erases.
  void put(const Put& m) {
    for (const auto& [key, value] : m.entries) {
      state_.table.put(key, value);
      if (value.empty()) state_.table.erase(key);
    }
    if (m.throws) throw std::runtime_error("after the change");
  }
  void clear(const Clear& /*unused*/) { state_.table.clear(); }
  Entries list(const List& /*unused*/) const { return {state_.table.begin(), state_.table.end()}; }

  World& world_;
  State state_{};
};

/// Three nodes and a client. "pad/KEY" is a durable entity, "scrap/KEY" one that is not durable, and children
/// have the type "book".
struct Desk {
  explicit Desk(const ph::HubConfig& config = {}, std::uint64_t seed = 1)
      : cluster({.seed = seed, .types = types(), .config = config}) {
    cluster.add_nodes({"a", "b", "c"});
    REQUIRE(cluster.settle());
    cluster.add_client("client");
  }

  ph::WorkerTypes types() {
    const auto make = [this] { return std::make_unique<Pad>(world); };
    ph::WorkerTypes all;
    all.entity<Pad>("pad", {.durable = true, .idle = 10s}, make)
        .entity<Pad>("scrap", {.durable = false, .idle = 10s}, make);
    return all.add<Pad>("book", make);
  }
  template <class M>
  auto call(const std::string& id, const M& message) {
    return cluster.call("client", id, message, 30s);
  }
  Texts notes(const std::string& id) { return call(id, Read{}).value(); }
  void start_book(const std::string& id, bool durable = true) {
    REQUIRE(cluster.ensure("a", {{.id = id, .type = "book", .durable = durable}}));
  }
  void await_inboxes() {
    REQUIRE(cluster.run_until([this] { return cluster.waiting_messages().empty(); }, 10min));
  }
  void await_dormant(const std::string& id) {
    REQUIRE(cluster.run_until([&] { return cluster.runs_on(id).empty(); }, 1min));
    REQUIRE(cluster.settle());
  }
  void restart_all() {
    for (const auto* node : {"a", "b", "c"}) cluster.crash(node);
    for (const auto* node : {"a", "b", "c"}) cluster.restart(node);
    REQUIRE(cluster.settle());
  }

  World world;
  ph::testing::Cluster cluster;
};

inline constexpr std::uint64_t kSeeds = 12;

}  // namespace entity_test
