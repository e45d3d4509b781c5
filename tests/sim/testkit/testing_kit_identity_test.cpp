// Wherever a handler's code continues, it has its own caller and call id, and never those of another handler.
#include <doctest/doctest.h>

#include <coroutine>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace testing_kit_identity_test {

namespace ph = processhub;
using namespace std::chrono_literals;

// clang-format off
struct Wait     { using ph_answer = std::string; std::string at{}; PROCESSHUB_FIELDS(at) };
struct Open     { using ph_answer = std::string; PROCESSHUB_FIELDS() };
struct Transact { using ph_answer = std::string; PROCESSHUB_FIELDS() };
struct Nap      { using ph_answer = void;        PROCESSHUB_FIELDS() };
// clang-format on

struct Gate {
  std::vector<std::coroutine_handle<>>* waiting;
  static bool await_ready() { return false; }
  void await_suspend(std::coroutine_handle<> handle) const { waiting->push_back(handle); }
  void await_resume() const {}
};
struct MarkedGate : Gate {
  using ph_resumes_in_turn = void;
};
struct TypedGate : MarkedGate {
  void await_suspend(std::coroutine_handle<ph::Task<std::string>::promise_type> handle) const {
    waiting->emplace_back(handle);
  }
};

struct Sale : ph::Worker {
  static void handlers(ph::Handlers<Sale>& h) {
    h.on<&Sale::wait>().on<&Sale::open>().on<&Sale::nap>().on<&Sale::transact>(ph::transactional);
  }
  std::string identity(const std::string& call_id) const {
    return ctx().caller().user + (ctx().call_id() == call_id ? "" : " with another call id");
  }
  ph::Task<std::string> wait(Wait m) {
    const auto call_id = ctx().call_id();
    if (!shared) shared = ctx().call("other", Nap{});
    std::string in_callback;
    shared->then([&](const auto&) { in_callback = identity(call_id); });
    const MarkedGate marked{{&waiting}};
    const Gate plain{&waiting};
    if (m.at == "marked") co_await marked;
    const TypedGate typed{marked};
    if (m.at == "typed") co_await typed;
    if (m.at == "plain") co_await plain;
    if (m.at == "all") co_await ph::when_all(marked, plain);
    const auto behind_gate = identity(call_id);
    (void)co_await *shared;
    co_return behind_gate + ' ' + in_callback + ' ' + identity(call_id);
  }
  std::string open(Open /*m*/) {
    const auto call_id = ctx().call_id();
    for (const auto handle : std::exchange(waiting, {})) handle.resume();
    return identity(call_id);
  }
  ph::Task<> nap(Nap /*m*/) { co_await ctx().sleep(2s); }
  ph::Task<std::string> transact(Transact /*m*/) {
    std::string seen;
    std::ignore = ctx().handle().post([&] {
      seen = "posted:" + identity("");
      ctx().after(1ms, [&] { seen += " timer:" + identity(""); });
    });
    co_await ctx().sleep(1s);
    co_return seen;
  }
  int& state() { return unused; }
  int unused = 0;
  std::vector<std::coroutine_handle<>> waiting;
  std::optional<ph::Asked<void>> shared;
};

void play(bool durable, bool hosted, const std::string& gate) {
  INFO("durable ", durable, ", hosted ", hosted, ", gate ", gate);
  ph::testing::Cluster cluster({.types = ph::WorkerTypes{}.add<Sale>("sale"), .faults = "hosts=true"});
  cluster.add_node("a");
  REQUIRE(cluster.ensure("a", {{.id = "sale", .type = "sale", .durable = durable, .hosted = hosted},
                               {.id = "other", .type = "sale"}}));
  const auto ask_as = [&](const char* user, const auto& message) {
    cluster.set_caller({ph::CallerInfo::Kind::token, "web", user});
    auto answer = cluster.begin_call("a", "sale", message);
    cluster.run_for(100ms);
    return answer;
  };
  const auto ada = ask_as("ada", Wait{gate});
  const auto bob = ask_as("bob", Wait{gate});
  CHECK(ask_as("admin", Open{}).result().value() == "admin");
  cluster.run_for(3s);
  CHECK(ada.result().value() == "ada ada ada");
  CHECK(bob.result().value() == "bob bob bob");
  if (durable) CHECK(cluster.call("a", "sale", Transact{}).value() == "posted: timer:");
}

TEST_CASE("identity: a gate, a shared answer or a posted function gives no handler another's caller") {
  for (const bool durable : {false, true})
    for (const bool hosted : {false, true})
      for (const auto* gate : {"marked", "typed", "plain", "all"}) play(durable, hosted, gate);
}

}  // namespace testing_kit_identity_test
