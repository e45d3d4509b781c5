// Handlers that never return, on a real node.
#include <doctest/doctest.h>

#include <string>

#include "core/worker/worker_thread.hpp"
#include "tests/live/crashes/crash_lab.hpp"
#include "tests/live/support/scrape.hpp"

namespace stuck_handlers_test {

using live::CrashLab;
using live::eventually;
using live::has;

namespace {

void hang(const CrashLab& lab, std::size_t count) {
  REQUIRE(lab.ask(CrashLab::starting("stuck", "hang", "handler", {"--count", std::to_string(count)})).exit ==
          live::done);
  for (std::size_t i = 0; i < count; ++i)
    REQUIRE(lab.ask({"cast", "stuck-" + std::to_string(i), "go"}).exit == live::done);
}

int liveness(const CrashLab& lab) {
  return http_client::status_of(http_client::get(live::metrics_port(lab.cluster, "a"), "/live"));
}

}  // namespace

TEST_CASE("stuck: more endless handlers than threads harm no other child, and doctor names just them") {
  CrashLab lab;
  lab.start({"--pool_threads", "2", "--metrics", "127.0.0.1:0"}, {}, {"a"});
  REQUIRE(lab.ask({"start", "healthy", "--type", "counter"}).exit == live::done);
  hang(lab, 3);
  CHECK(lab.answers("healthy"));
  std::string doctor;
  CHECK(eventually(
      [&] { return live::occurrences(doctor = lab.monitor({"doctor"}).out, "has been in") == 3; }));
  for (const char* id : {"'stuck-0'", "'stuck-1'", "'stuck-2'"}) CHECK_MESSAGE(has(doctor, id), doctor);
  CHECK_FALSE_MESSAGE(has(doctor, "healthy"), doctor);
  CHECK(lab.answers("healthy"));
  CHECK(liveness(lab) == 200);
}

TEST_CASE("stuck: an endless inline handler on the loop thread harms neither its node nor another child") {
  CrashLab lab;
  lab.start({"--metrics", "127.0.0.1:0", "--shutdown_timeout", "100ms"}, {}, {"a"});
  REQUIRE(lab.ask({"start", "healthy", "--type", "counter"}).exit == live::done);
  REQUIRE(lab.ask(CrashLab::starting("stuck", "hang", "inline")).exit == live::done);
  lab.send({"call", "stuck", "go_inline"});
  CHECK(
      eventually([&] { return has(lab.monitor({"doctor"}).out, "'stuck' has been in one inline handler"); }));
  CHECK(lab.answers("healthy"));
  CHECK(liveness(lab) == 200);
  REQUIRE(lab.ask({"restart", "stuck", "--yes"}).exit == live::done);
  CHECK(lab.answers("stuck"));
  CHECK(eventually([&] { return has(lab.monitor({"doctor"}).out, "leaked_threads"); }));
  CHECK(lab.cluster.terminate("a") == 0);
}

TEST_CASE("stuck: when no more threads are replaced, /live fails") {
  CrashLab lab;
  lab.start({"--pool_threads", "32", "--metrics", "127.0.0.1:0"}, {}, {"a"});
  hang(lab, processhub::runtime::kMostReplacedThreads);
  CHECK(eventually([&] { return liveness(lab) == 503; }));
  CHECK(has(lab.monitor({"doctor"}).out, "pool_exhausted"));
}

}  // namespace stuck_handlers_test
