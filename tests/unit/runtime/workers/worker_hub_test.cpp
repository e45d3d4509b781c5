// What workers ask of their hub: the same as a program does, without blocking, from on_start on.
#include <doctest/doctest.h>

#include <map>
#include <optional>

#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::worker_hub_test {
namespace {

struct Try {
  std::string what{};
  PROCESSHUB_FIELDS(what)
};
struct Said {
  std::string text{};
  PROCESSHUB_FIELDS(text)
};

std::string joined(const std::vector<std::string>& parts) {
  std::string out;
  for (const auto& part : parts) out += (out.empty() ? "" : " ") + part;
  return out;
}

std::string ids_of(const std::vector<ChildInfo>& children) {
  std::vector<std::string> ids;
  for (const auto& child : children) ids.push_back(child.spec.id);
  return joined(ids);
}

template <class T>
std::string said(const T& result) {
  return result ? "ok" : result.error().message;
}

/// Runs three counters from its first moment on.
class Boss : public Worker {
 public:
  static void handlers(Handlers<Boss>& h) { h.on<&Boss::attempt>(); }
  void on_start(StartReason) override {
    ctx()
        .ensure_children(std::vector<ChildSpec>{counter("a"), counter("b"), counter("c")})
        .then([this](const StartResult& started) { first_ = joined(started.ids()); });
    ctx().monitor_children([this](const ChildNews& news) { seen_[news.id] = news.state; });
  }

 private:
  ChildSpec counter(const std::string& id) const {
    return {.id = id, .type = "counter", .args = CounterArgs{5}, .tag = "team", .parent = ctx().id()};
  }
  Task<Said> attempt(const Try& m) {
    const auto step = steps().find(m.what);
    if (step == steps().end()) co_return Said{"no such step"};
    const auto answer = co_await (this->*step->second)();
    co_return Said{answer};
  }

  using Step = Task<std::string> (Boss::*)();
  static const std::map<std::string, Step>& steps() {
    static const std::map<std::string, Step> all{
        {"first", &Boss::first},       {"look", &Boss::look},     {"twice", &Boss::twice},
        {"mistakes", &Boss::mistakes}, {"change", &Boss::change}, {"stop", &Boss::stop},
        {"seen", &Boss::seen},         {"lock", &Boss::lock},     {"many", &Boss::many}};
    return all;
  }

  Task<std::string> first() { co_return first_; }
  Task<std::string> look() {
    const auto one = ctx().lookup("a");
    co_return ids_of(ctx().children()) + ", " + ids_of(ctx().list()) + ", " + ids_of(ctx().by_tag("team")) +
        ", " + std::to_string(ctx().nodes().size()) + ", " + (one ? one->spec.parent : "nobody") + ", " +
        std::to_string(ctx().status().children_total);
  }
  /// One that lives is no mistake for ensure, and one for start.
  Task<std::string> twice() {
    const auto again = counter("a");
    const auto ensured = co_await ctx().ensure_child(again);
    const auto started = co_await ctx().start_child(again);
    co_return said(ensured) + ", " + said(started);
  }
  Task<std::string> mistakes() {
    const ChildSpec typo{.id = "x", .type = "conter"};
    const auto no_type = co_await ctx().ensure_child(typo);
    const ChildSpec orphan{.id = "x", .type = "counter", .parent = "nobody"};
    const auto no_parent = co_await ctx().ensure_child(orphan);
    const auto moved = co_await ctx().migrate("a", "nowhere");
    co_return said(no_type) + " | " + said(no_parent) + " | " + said(moved);
  }
  Task<std::string> change() {
    const Metadata blue{{"colour", "blue"}};
    const auto changed = co_await ctx().update_metadata("a", blue);
    const auto restarted = co_await ctx().restart_child("a");
    const auto total = co_await ctx().call<Total>("a", Get{});
    co_return said(changed) + ", " + said(restarted) + ", " +
        ctx().lookup("a").value().spec.metadata.at("colour") + ", " + std::to_string(total->total);
  }
  Task<std::string> stop() {
    const auto one = co_await ctx().stop_child("a");
    const auto nobody = co_await ctx().stop_child("nobody");
    const auto rest = co_await ctx().stop_children_of(ctx().id());
    co_return joined(one.ids()) + ", " + said(nobody) + ", " + joined(rest.ids());
  }
  Task<std::string> seen() {
    std::string out;
    for (const auto& [id, state] : seen_) out += id + " " + std::string(to_string(state)) + " ";
    co_return out;
  }
  Task<std::string> lock() {
    const auto token = co_await ctx().lock("a test");
    const bool locked = ctx().status().locked;
    const auto freed = co_await ctx().unlock(*token);
    co_return (locked ? "locked, " : "open, ") + said(freed);
  }
  /// Kept and awaited later, each answered once.
  Task<std::string> many() {
    std::vector<Asked<Total>> asked;
    for (int round = 0; round < 100; ++round)
      for (const auto* id : {"a", "b", "c"}) asked.push_back(ctx().call<Total>(id, Get{}));
    std::int64_t sum = 0;
    for (const auto& one : asked) {
      const auto total = co_await one;
      sum += total ? total->total : -1'000'000;
    }
    co_return std::to_string(sum);
  }

  std::string first_{};
  std::map<std::string, ChildState> seen_{};
};

/// A hub whose boss is there from its configuration: no program has had its Hub when it begins.
Hub start_with_boss() {
  auto c = config();
  c.static_children = {{.id = "boss", .type = "boss"}};
  auto hub = Hub::start(std::move(c), WorkerTypes{}.add<Counter>("counter").add<Boss>("boss"));
  if (!hub) FAIL(hub.error().message);
  REQUIRE(eventually([&] { return hub->children_of("boss").size() == 3 && hub->active_of("c"); }));
  return std::move(*hub);
}

std::string attempt(Hub& hub, const std::string& what) {
  const auto said = hub.call<Said>("boss", Try{what}, 10s).get();
  return said ? said->text : "error: " + said.error().message;
}

TEST_CASE("worker hub: a static child starts others from on_start on, and sees what a program sees") {
  auto hub = start_with_boss();
  CHECK(eventually([&] { return attempt(hub, "first") == "a b c"; }));
  CHECK(attempt(hub, "look") == "a b c, a b boss c, a b c, 1, boss, 4");
  CHECK(eventually([&] { return attempt(hub, "seen") == "a running b running c running "; }));
  CHECK(attempt(hub, "many") == "1500");
  CHECK(attempt(hub, "lock") == "locked, ok");
}

TEST_CASE("worker hub: what cannot be is an answer that names the child") {
  auto hub = start_with_boss();
  CHECK(attempt(hub, "twice") == "ok, child 'a' already exists");
  CHECK(attempt(hub, "mistakes") ==
        "child 'x': no node has the worker type 'conter' | child 'x': its parent 'nobody' does not exist; "
        "within one call, list a parent before its children | no node 'nowhere' may own children; there are: "
        "alone");
}

TEST_CASE("worker hub: children are changed, restarted and stopped, one or all that belong to it") {
  auto hub = start_with_boss();
  REQUIRE(eventually([&] { return attempt(hub, "first") == "a b c"; }));
  CHECK(attempt(hub, "change") == "ok, ok, blue, 5");
  CHECK(attempt(hub, "stop") == "a, no child 'nobody', b c");
  CHECK(ids_of(hub.list()) == "boss");
}

TEST_CASE("worker hub: a child that is stopped takes those along that belong to it, the deepest first") {
  auto hub = start_with_boss();
  REQUIRE(*hub.ensure_child({.id = "deep", .type = "counter", .parent = "b"}).get());
  const auto stopped = hub.stop_child("boss").get();
  REQUIRE(stopped);
  CHECK(*stopped);
  CHECK(stopped->ids().size() == 5);
  CHECK(hub.list().empty());
}

TEST_CASE("results: a start tells its first child, its nodes, and an error that names who failed") {
  auto hub = start();
  const auto good = hub.start_child({.id = "c1", .type = "counter"}).get();
  REQUIRE(good);
  CHECK(good->first()->id == "c1");
  CHECK(good->nodes() == std::vector<std::string>{"alone"});
  const auto bad =
      hub.start_children({{.id = "c2", .type = "counter"}, {.id = "c3", .type = "unknown"}}).get();
  REQUIRE(bad.has_report());
  CHECK_FALSE(*bad);
  CHECK(bad->error().message.find("c3") != std::string::npos);
  const auto ensured = hub.ensure_child({.id = "c3", .type = "unknown"}).get();
  REQUIRE_FALSE(ensured);
  CHECK(ensured.error().message.find("c3") != std::string::npos);
}

}  // namespace
}  // namespace processhub::hub_test::worker_hub_test
