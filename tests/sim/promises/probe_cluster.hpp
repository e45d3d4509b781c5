// A simulated cluster with one scriptable worker class, for the promises of the manual that no rule of the
// auditor covers. tests/checks/promises.txt names the promise of each test. One thread.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "core/api/sending.hpp"
#include "processhub/worker.hpp"
#include "transport/sim/engine/sim_cluster.hpp"

namespace probe_cluster {

using namespace processhub;
using namespace processhub::sim;
using namespace std::chrono_literals;
using Names = std::vector<std::string>;

// clang-format off
struct Append   { std::string text{};     PROCESSHUB_FIELDS(text) };
struct Read     {                         PROCESSHUB_FIELDS() };
struct Run      { std::size_t script = 0; PROCESSHUB_FIELDS(script) };
struct Transact { std::size_t script = 0; PROCESSHUB_FIELDS(script) };
// clang-format on

struct Probe;
using Script = Task<Result<void>>;

/// What a test shares with its workers. No undo or crash changes it.
struct Journal {
  /// The times of "ID start", "ID stop", "ID destroyed", and "ID TEXT" for each run of Append.
  std::map<std::string, std::vector<Duration>> events{};
  std::deque<std::function<Script(Probe&)>> scripts{};
  std::function<void(Probe&)> on_stop{};
  std::function<Duration()> clock{};
};

/// Its state is the text that it has appended. It throws on the text "throw".
struct Probe : Worker {
  using Worker::ctx;
  using Worker::spawn;

  explicit Probe(Journal& shared) : journal(shared) {}
  ~Probe() override { record("destroyed"); }
  static void handlers(Handlers<Probe>& h) {
    h.on<&Probe::append>(run_inline).on<&Probe::read>();
    h.on<&Probe::run>().on<&Probe::transact>(transactional);
  }
  void on_start(StartReason /*why*/) override {
    id = ctx().id();
    ctx().subscribe("news");
    record("start");
  }
  void on_stop(StopReason /*why*/) override {
    record("stop");
    if (journal.on_stop) journal.on_stop(*this);
  }
  void append(const Append& m) {
    record(m.text);
    if (m.text == "throw") throw std::runtime_error("asked to throw");
    text += m.text;
  }
  std::string read(Read /*m*/) const { return text; }
  Script run(Run m) { co_return co_await journal.scripts.at(m.script)(*this); }
  Script transact(Transact m) { co_return co_await journal.scripts.at(m.script)(*this); }
  void record(const std::string& what) { journal.events[id + " " + what].push_back(journal.clock()); }
  std::string& state() { return text; }

  Journal& journal;
  std::string id{};
  std::string text{};
};

struct Setup {
  Names nodes{"a", "b", "c"};
  HubConfig config{};
  WorkerTypes types{};  ///< beside "probe" and the durable entity type "entity"
  std::uint32_t store_format = store::kLatestFormat;
};

inline HubConfig with_three_replicas() {
  return {.redundancy = {"replication", {{"factor", "3"}, {"model", "active_passive"}}}};
}

struct ProbeCluster : Journal {
  explicit ProbeCluster(const Setup& setup = {}) : nodes(setup.nodes), cluster(options_for(setup)) {
    clock = [this] { return cluster.now(); };
    cluster.store()->referee = store::Referee(setup.store_format);
    for (const auto& name : nodes) cluster.add_node(name, nodes);
    cluster.run_for(10s);
  }
  ~ProbeCluster() {
    clock = [] { return Duration(); };  // workers record their end while the cluster is destroyed
    for (const auto& violation : cluster.violations()) FAIL_CHECK(violation.what);
  }

  /// Waits for the operation. Returns "ok" or the error code.
  std::string outcome(const Operation& operation) {
    REQUIRE(cluster.run_until([&] { return operation.done(); }, 1min));
    return operation.ok() ? "ok" : std::string(to_string(operation.error->code));
  }
  void start(ChildSpec spec) {
    if (spec.type.empty()) spec.type = "probe";
    REQUIRE(outcome(cluster.start("a", {std::move(spec)})) == "ok");
    cluster.run_for(1s);
  }
  template <class M>
  const Operation& call(const std::string& node, const std::string& id, const M& message,
                        Duration timeout = 5s, To to = {}) {
    return cluster.call(node, id, std::string(message_name<M>()), encode(message), timeout, false, to);
  }
  void cast(const std::string& node, const std::string& id, const std::string& text, To to = {}) {
    REQUIRE_FALSE(cluster.cast(node, id, "append", encode(Append{text}), to).error);
  }
  template <class M>
  void send(const std::string& node, const std::string& id, const M& message) {
    const auto envelope = envelope_of(message_name<M>(), encode(message), {});
    REQUIRE(outcome(cluster.call(node, id, std::string(kSendMessage), encode(envelope), 10s)) == "ok");
  }
  /// Waits until the node has ended.
  void leave(const std::string& node) {
    cluster.leave(node);
    REQUIRE(cluster.run_until([&] { return !cluster.node(node).running(); }, 30s));
  }
  /// Returns the worker's text, or the error code.
  std::string read(const std::string& node, const std::string& id, To to = {}) {
    const auto& operation = call(node, id, Read{}, 5s, to);
    const auto code = outcome(operation);
    return operation.ok() ? decode<std::string>(operation.answer).value() : code;
  }
  std::size_t script(std::function<Script(Probe&)> body) {
    scripts.push_back(std::move(body));
    return scripts.size() - 1;
  }
  /// Runs `action` in a plain handler of the worker.
  void run_in(const std::string& id, const std::function<void(Probe&)>& action) {
    const auto body = script([action](Probe& probe) -> Script {
      action(probe);
      co_return Result<void>();
    });
    REQUIRE(outcome(call("a", id, Run{body})) == "ok");
  }

  std::size_t count(const std::string& event) { return events[event].size(); }
  Names runs_on(const std::string& id) const {
    Names out;
    for (const auto& one : cluster.workers().activations)
      if (one.id == id && one.live()) out.emplace_back(one.node.name());
    return out;
  }
  Names all_but(const std::string& node) const {
    auto others = nodes;
    std::erase(others, node);
    return others;
  }
  std::size_t stored(store::Box box) { return cluster.store()->referee.all_messages(box).size(); }

  Names nodes;
  SimCluster cluster;

 private:
  ClusterOptions options_for(const Setup& setup) {
    const auto make = [this] { return std::make_unique<Probe>(*this); };
    auto classes = std::make_shared<UserClasses>(UserClasses{setup.types});
    classes->types.add<Probe>("probe", make).entity<Probe>("entity", {.durable = true}, make);
    return {.config = setup.config, .classes = std::move(classes), .store = true};
  }
};

}  // namespace probe_cluster
