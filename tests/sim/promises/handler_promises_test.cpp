// What handlers.md promises about the code that runs beside a transaction, and about its undo.
#include "tests/sim/promises/probe_cluster.hpp"

namespace handler_promises_test {

using namespace probe_cluster;

namespace {

struct DurableProbe : ProbeCluster {
  DurableProbe() : ProbeCluster({.nodes = {"a"}}) { start({.id = "x", .durable = true}); }
  std::size_t sleeper(std::chrono::milliseconds time, const std::string& text) {
    return script([=](Probe& probe) -> Script {
      co_await probe.ctx().sleep(time);
      probe.append({text});
      co_return Result<void>();
    });
  }
};

Result<void> declined() { return Error::of("declined", "asked to fail"); }
Task<> linger(Probe& probe) { co_await probe.ctx().sleep(1h); }

/// Its timer would postpone the recreation, if its state could be restored in place.
template <class Self>
struct Unrestorable : Worker {
  static void handlers(Handlers<Self>& h) {
    h.template on<&Self::append>(transactional).template on<&Self::read>();
  }
  void on_start(StartReason /*why*/) override {
    ctx().every(1h, [] {});
  }
  Result<void> append(const Append& m) {
    text = buffer = std::string(text) + m.text;
    is_tainted = m.text == "fail";
    return is_tainted ? declined() : Result<void>();
  }
  std::string read(Read /*m*/) const { return is_tainted ? "not recreated" : std::string(text); }

  std::string buffer{};
  std::string_view text{};
  bool is_tainted = false;
};

struct OwnEncoding : Unrestorable<OwnEncoding> {
  Bytes save_state() const { return Bytes(text); }
  void load_state(std::string_view state) { text = buffer = state; }
};

struct Borrower : Unrestorable<Borrower> {
  std::string_view& state() { return text; }
};

}  // namespace

TEST_CASE("promises: a suspended handler waits up to 5 s for the handler of a sent message") {
  DurableProbe lab;
  const auto& call = lab.call("a", "x", Run{lab.sleeper(1s, "call")}, 30s);
  lab.cluster.run_for(100ms);
  lab.send("a", "x", Run{lab.sleeper(20s, "sent")});
  const auto sent = lab.cluster.now();
  CHECK(lab.outcome(call) == "ok");
  CHECK((lab.events["x call"].at(0) - sent) / 100ms == 50);
  CHECK(lab.read("a", "x") == "callsent");
}

TEST_CASE("promises: a post from another thread runs during a transaction, and is undone with it") {
  for (const bool fails : {false, true}) {
    CAPTURE(fails);
    DurableProbe lab;
    std::function<bool()> post;
    lab.run_in("x", [&](Probe& probe) {
      post = [&probe, handle = probe.ctx().handle()] {
        return handle.post([&probe] { probe.append({"posted"}); });
      };
    });
    const auto body = lab.script([fails](Probe& probe) -> Script {
      co_await probe.ctx().sleep(2s);
      co_return fails ? declined() : Result<void>();
    });
    const auto& call = lab.call("a", "x", Transact{body});
    lab.cluster.run_for(500ms);
    REQUIRE(post());  // outside any turn, as on another thread
    lab.cluster.run_for(500ms);
    CHECK(lab.count("x posted") == 1);
    CHECK_FALSE(call.done());
    CHECK(lab.read("a", "x") == (fails ? "" : "posted"));
  }
}

TEST_CASE("promises: after a failed handler has spawned, the recreation waits only for suspended handlers") {
  for (const bool spawns : {false, true}) {
    CAPTURE(spawns);
    DurableProbe lab;
    lab.start({.id = "slow"});
    const Run endless{lab.sleeper(1h, "late")};
    lab.run_in("x", [endless](Probe& probe) {
      probe.ctx().every(1h, [] {});
      probe.ctx().monitor("slow", [](const ChildNews&) {});
      probe.ctx().call<void>("slow", endless, 1h, [](const Result<void>&) {});
    });
    const auto& suspended = lab.call("a", "x", Run{lab.sleeper(2s, "kept")});
    const auto body = lab.script([spawns](Probe& probe) -> Script {
      probe.append({"undone"});
      if (spawns) probe.spawn(linger(probe));
      co_return declined();
    });
    CHECK(lab.outcome(lab.call("a", "x", Transact{body})) != "ok");
    CHECK(lab.count("x destroyed") == 0);
    CHECK(lab.outcome(suspended) == "ok");
    lab.cluster.run_for(1s);
    CHECK(lab.read("a", "x") == "kept");
    CHECK(lab.count("x start") == (spawns ? 2 : 1));
  }
}

TEST_CASE("promises: an error recreates a worker whose state uses save_state() or a string_view") {
  ProbeCluster lab({.nodes = {"a"}, .types = WorkerTypes().add<OwnEncoding>("own").add<Borrower>("view")});
  for (const std::string id : {"own", "view"}) {
    CAPTURE(id);
    lab.start({.id = id, .type = id, .durable = true});
    CHECK(lab.outcome(lab.call("a", id, Append{"kept"})) == "ok");
    const auto& failed = lab.call("a", id, Append{"fail"});
    lab.outcome(failed);
    CHECK(failed.error.value().reason == "declined");
    CHECK(lab.read("a", id) == "kept");
  }
}

TEST_CASE("promises: send takes its options in every form, and the longest delay never ends") {
  static_assert(std::is_same_v<decltype(SendOptions::after), std::chrono::milliseconds>);
  ProbeCluster lab;
  lab.start({.id = "x", .durable = true});
  lab.run_in("x", [](Probe& probe) {
    const SendOptions never{.after = std::chrono::milliseconds::max()};
    probe.ctx().send("x", Append{"named"}, never);
    probe.ctx().send("x", Append{"copied"}, {never});
    probe.ctx().send("x", Append{"hours"}, {.after = std::chrono::hours::max()});
    probe.ctx().send("x", Append{"2"}, {1s});
    probe.ctx().send<Append>("x", {"1"}, {});
  });
  lab.cluster.run_for(10s);
  CHECK(lab.read("a", "x") == "12");
}

}  // namespace handler_promises_test
