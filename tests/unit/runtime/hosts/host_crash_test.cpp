// What a native crash, an endless loop or a leak in a host does, and to whom.
#include <doctest/doctest.h>

#include <malloc.h>

#include <set>

#include "core/runtime/hosts/host_blame.hpp"
#include "tests/support/emulated.hpp"
#include "tests/support/sanitized.hpp"
#include "tests/unit/runtime/hosts/host_fixture.hpp"

namespace processhub::hub_test::host_crash_test {
namespace {

void with_limits(HubConfig& c) {
  c.handler_deadline = kSanitized ? 3s : 1s;
  if (!kSanitized) c.host_memory = 256 << 20;
}

/// Each kind of fault, and what its caller is told.
std::map<std::string, std::string> faults() {
  std::map<std::string, std::string> all{
      {"segv", "SIGSEGV"}, {"abort", "SIGABRT"}, {"exit", "status 3"}, {"loop", "handler_deadline"}};
  if (!kSanitized) all.insert({{"overflow", "SIGSEGV"}, {"leak", "host_memory"}, {"blocking", "SIGSEGV"}});
  if (kEmulated) all.erase("leak");  // qemu-user ignores RLIMIT_DATA, so host_memory has no effect
  return all;
}

TEST_CASE(
    "host crash: the caller gets the cause, the child restarts in its own host, and its neighbours "
    "uncounted") {
  HostedHub node(with_limits);
  node.start({.id = "neighbour", .max_restarts = 0});
  node.start({.id = "durable", .max_restarts = 0, .durable = true});
  node.start({.id = "elsewhere", .type = "other"});
  std::int64_t rounds = 0;
  for (const auto& fault : faults()) {
    const auto& kind = fault.first;
    CAPTURE(kind);
    node.start({.id = kind, .max_restarts = 0});
    for (const auto* id : {"neighbour", "durable", "elsewhere"}) node.ask<Total>(id, Add{1});
    const auto shared = node.ask(kind, Pid{});
    REQUIRE(node.ask("neighbour", Pid{}) == shared);

    const auto error = node.crash(kind, kind);
    CHECK(node.metric("host_restarts_total") == 2 * rounds + 1);  // counted before the caller is told
    CHECK(error.code == ErrorCode::worker_crashed);
    CHECK_MESSAGE(error.message.find(fault.second) != std::string::npos, error.message);
    CHECK_FALSE(test::has_process(shared));
    CHECK(node.total("neighbour") == 0);
    CHECK(node.total("durable") == ++rounds);
    CHECK(node.total("elsewhere") == rounds);
    const auto next = node.ask("neighbour", Pid{});
    CHECK(node.ask(kind, Pid{}) != next);

    CHECK(node.crash(kind, "abort").code == ErrorCode::worker_crashed);
    CHECK(eventually([&] { return !node.hub->lookup(kind).value().failure.empty(); }));
    CHECK(node.ask("neighbour", Pid{}) == next);
  }
  CHECK(node.metric("host_restarts_total") == 2 * rounds);
  CHECK(node.hub->status().stats.worker_crashes == 2 * rounds);
}

TEST_CASE("host crash: an exception is no matter for the host") {
  HostedHub node;
  for (const auto* id : {"a", "b"}) node.start({.id = id});
  node.ask<Total>("b", Add{1});
  CHECK(node.crash("a", "throw").message.find("asked to throw") != std::string::npos);
  CHECK(node.ask("a", Pid{}) == node.ask("b", Pid{}));
  CHECK(node.total("b") == 1);
}

TEST_CASE("host crash: messages around the one that crashes are answered, in order and once") {
  HostedHub node;
  node.start({.id = "a"});
  std::vector<Future<Total>> adds;
  for (int i = 0; i < 200; ++i) {
    if (i == 100) REQUIRE(node.hub->cast("a", Fault{"segv"}));
    adds.push_back(node.hub->call<Total>("a", Add{1}, kPatience));
  }
  for (std::size_t i = 0; i < adds.size(); ++i) CHECK(adds[i].get().value().total == i % 100 + 1);
}

TEST_CASE(
    "host crash: a crash in the constructor fails the start, and a durable child's call is not repeated") {
  HostedHub node;
  node.start({.id = "durable", .durable = true});
  const auto started = node.try_start({.id = "bad", .args = Fault{"segv"}});
  REQUIRE_FALSE(started);
  CHECK(started.error().message.find("SIGSEGV") != std::string::npos);
  node.ask<Total>("durable", Add{5});
  CHECK(node.crash("durable", "abort").code == ErrorCode::worker_crashed);
  CHECK(node.total("durable") == 5);
  CHECK(node.metric("host_restarts_total") == 2);
}

TEST_CASE("host crash: kill -9 fails no call to a durable child") {
  HostedHub node;
  for (const auto* id : {"a", "b"}) node.start({.id = id, .max_restarts = 0, .durable = true});
  const auto host = node.ask("a", Pid{});
  std::vector<Future<Total>> adds;
  adds.reserve(1'000);
  for (int i = 0; i < 1'000; ++i)
    adds.push_back(node.hub->call<Total>(i % 2 == 0 ? "a" : "b", Add{1}, kPatience));
  REQUIRE(::kill(host, SIGKILL) == 0);
  for (std::size_t i = 0; i < adds.size(); ++i) CHECK(adds[i].get().value().total == i / 2 + 1);
  CHECK(node.ask("a", Pid{}) != host);
}

TEST_CASE("host crash: a message that gets its host killed is not repeated for ever, also without room") {
  for (const auto* kind : {"kill", "kill_aside"}) {
    for (const std::uint32_t max_hosts : {1, 2}) {
      CAPTURE(std::string(kind));
      CAPTURE(max_hosts);
      HostedHub node([&](HubConfig& c) { c.max_hosts = max_hosts; });
      for (const auto* id : {"greedy", "neighbour"}) node.start({.id = id, .durable = true});
      CHECK(node.crash("greedy", kind).code == ErrorCode::worker_crashed);
      CHECK(node.total("greedy") == 0);
      CHECK(node.total("neighbour") == 0);
      CHECK(node.metric("host_restarts_total") <= 3);
    }
  }
}

TEST_CASE("hosts: their number is bounded, and a crash counts when there is no room for another") {
  HostedHub node([](HubConfig& c) { c.max_hosts = 1; });
  for (const auto* id : {"a", "b"}) node.start({.id = id, .max_restarts = 0});
  const auto refused = node.try_start({.id = "c", .type = "other"});
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.find("max_hosts") != std::string::npos);
  node.crash("a", "abort");
  CHECK(eventually([&] { return !node.hub->lookup("a").value().failure.empty(); }));
  CHECK(node.total("b") == 0);
  CHECK(node.metric("hosts") == 1);
}

TEST_CASE("hosts: none outlives its hub or stays as a zombie, also if it loops or SIGCHLD is ignored") {
  for (const auto action : {SIG_IGN, SIG_DFL}) {
    std::signal(SIGCHLD, action);
    HostedHub node([](HubConfig& c) { c.shutdown_timeout = 400ms; });
    node.start({.id = "a"});
    node.start({.id = "b", .type = "other"});
    CHECK(node.crash("a", "segv").code == ErrorCode::worker_crashed);
    const auto hosts = {node.ask("a", Pid{}), node.ask("b", Pid{})};
    REQUIRE(node.hub->cast("b", Fault{"loop"}));
    node.hub.reset();
    for (const int host : hosts) CHECK(eventually([&] { return !test::has_process(host); }));
    CHECK_FALSE(test::has_child_process());
  }
}

TEST_CASE("host crash: a crash handler that outlasts handler_deadline is no stall") {
  HostedHub node([](HubConfig& c) { c.handler_deadline = 700ms; });  // the handler gives up after a second
  node.start({.id = "a"});
  REQUIRE(node.hub->call<void>("a", Fault{"block_crash_handler"}, kPatience).get());
  const auto why = node.crash("a", "segv").message;
  CHECK_MESSAGE(why.find("handler_deadline") == std::string::npos, why);
  // ThreadSanitizer holds back the handler's alarm, so the node kills the host.
  if (!kThreadSanitized) CHECK_MESSAGE(why.find("SIGSEGV") != std::string::npos, why);
}

TEST_CASE("hosts: who is blamed") {
  using runtime::blame_for;
  constexpr auto kNobody = runtime::host::Progress::kNobody;
  CHECK(blame_for({.progress = {7}, .step = 7, .object = 2, .is_shared = true}).is_proven);
  CHECK_FALSE(blame_for({.progress = {7}, .step = 7, .object = 2, .is_shared = true}).is_certain);
  CHECK(blame_for({.progress = {6}, .step = 7, .object = 2, .is_shared = true}).object == 0);
  CHECK(blame_for({.progress = {7, kNobody}, .step = 7, .object = 2, .is_shared = true}).object == 0);
  CHECK(blame_for({.progress = {7, 3}, .step = 7, .object = 2, .is_shared = true}).object == 3);
  CHECK(blame_for({.only_object = 2, .is_shared = true}).is_certain);
  const auto killed =
      blame_for({.progress = {7}, .step = 7, .object = 2, .is_shared = true, .from_outside = true});
  CHECK((killed.object == 2 && !killed.is_proven));
  CHECK(
      blame_for({.progress = {7}, .step = 7, .object = 2, .only_object = 2, .from_outside = true}).is_proven);
  CHECK(blame_for({.only_object = 2, .from_outside = true}).object == 0);
}

TEST_CASE("hosts: who is blamed by a Python stack, and by repeated deaths") {
  using runtime::blamed_in_stack;
  constexpr auto kNobody = runtime::host::Progress::kNobody;
  const std::string start = "Fatal Python error: Segmentation fault\n\n  File \"a.py\", line 1 in bug\n";
  const std::string thread = "  File \"threading.py\", line 995 in _bootstrap\n";
  CHECK(blamed_in_stack(start) == 0);
  CHECK(blamed_in_stack(start + "  File \"blocking.py\", line 9 in <object 17>\n" + thread) == 17);
  CHECK(blamed_in_stack(start + thread) == kNobody);
  CHECK(blamed_in_stack(start + "  ...\n") == kNobody);
  CHECK(blamed_in_stack("out of memory\n" + thread) == 0);
  CHECK(blamed_in_stack(" in <object ") == 0);

  const std::vector<runtime::BusyObject> busy{{5, 1}, {6, 2}, {7, 2}};
  CHECK(runtime::likeliest_cause(busy).object == 6);
  CHECK(runtime::likeliest_cause({}).object == 0);
}

/// Calls durable children without a pause, and counts what they answer.
class Load {
 public:
  explicit Load(Hub& hub) : thread_([this, &hub](const std::stop_token& stop) { run(hub, stop); }) {}
  void stop() { thread_ = {}; }

  static constexpr int kChildren = 8;
  std::atomic<std::int64_t> rounds{0};
  std::atomic<int> wrong{0};

 private:
  void run(Hub& hub, const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      std::vector<Future<Total>> adds;
      adds.reserve(kChildren);
      for (int i = 0; i < kChildren; ++i)
        adds.push_back(hub.call<Total>("d" + std::to_string(i), Add{1}, kPatience));
      ++rounds;
      for (const auto& add : adds)
        if (const auto answer = add.get(); !answer || answer->total != rounds) ++wrong;
    }
  }
  std::jthread thread_;
};

std::ptrdiff_t open_descriptors() {
  return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
}

TEST_CASE("host crash: many in a row under load lose no change, memory or descriptor") {
  const char* wanted = std::getenv("PH_HOST_CRASHES");
  const int count = wanted != nullptr ? std::stoi(wanted) : kSanitized ? 2 : 4;
  HostedHub node([](HubConfig& c) {
    with_limits(c);
    c.max_hosts = 4;
  });
  for (int i = 0; i < Load::kChildren; ++i)
    node.start({.id = "d" + std::to_string(i), .max_restarts = 0, .durable = true});
  Load load(*node.hub);
  auto kinds = faults();
  kinds["kill"] = "SIGKILL";
  if (const char* only = std::getenv("PH_HOST_FAULT")) kinds = {{only, kinds.at(only)}};
  std::ptrdiff_t descriptors = 0;
  std::size_t heap = 0;
  for (int round = 0; round < count; ++round) {
    for (const auto& fault : kinds) {
      const auto id = fault.first + std::to_string(round);
      node.start({.id = id});
      const auto error = node.crash(id, fault.first);
      REQUIRE_MESSAGE(error.message.find(fault.second) != std::string::npos, error.message);
      REQUIRE(node.hub->stop_child(id).get().value());
    }
    if (round != count / 4) continue;
    descriptors = open_descriptors();
    heap = ::mallinfo2().uordblks;
  }
  load.stop();
  CHECK(load.wrong == 0);
  for (int i = 0; i < Load::kChildren; ++i) CHECK(node.total("d" + std::to_string(i)) == load.rounds);
  constexpr int kOfAllHosts = 4 * 4;  // the number of processes differs from moment to moment
  CHECK(open_descriptors() <= descriptors + kOfAllHosts);
  CHECK(::mallinfo2().uordblks <= heap + (8U << 20));
  if (wanted != nullptr)
    MESSAGE((load.rounds * Load::kChildren)
            << " calls; descriptors " << descriptors << " -> " << open_descriptors() << "; heap " << heap
            << " -> " << ::mallinfo2().uordblks);
}

}  // namespace
}  // namespace processhub::hub_test::host_crash_test
