// A test program may use the test kit and a real hub, and link the two libraries in either order. Both have a
// copy of the worker life cycle, and the program's calls reach only one of them.
#include <iostream>
#include <processhub/testing.hpp>

#include "tests/support/io_worker.hpp"

namespace {

using namespace io_worker;
using namespace std::chrono_literals;

/// The worker throws if it is resumed outside of a turn.
bool resumes_as_turn_in_the_kit() {
  Outside outside;
  ph::testing::Cluster cluster({.types = types_for(outside)});
  cluster.add_node("a");
  cluster.ensure("a", {{.id = "w", .type = "io"}}).value();
  const auto call = cluster.begin_call("a", "w", Fetch{Way::foreign});
  if (!cluster.run_until([&] { return outside.has_open(); }, 1s)) return false;
  outside.take()("text");
  return cluster.run_until([&] { return call.ready(); }, 1s) && call.result();
}

bool resumes_as_turn_in_a_hub() {
  Outside outside;
  auto hub = ph::Hub::start({}, types_for(outside));
  hub.value().ensure_child({.id = "w", .type = "io"}).get().value();
  const auto call = hub->call("w", Fetch{Way::foreign}, 20s);
  hub->call("w", Subscribe{}, 20s).get().value();  // behind the first call, which waits by then
  outside.take()("text");
  return call.get().ok();
}

}  // namespace

int main() {
  const bool kit = resumes_as_turn_in_the_kit();
  const bool hub = resumes_as_turn_in_a_hub();
  std::cout << "kit: " << kit << ", hub: " << hub << '\n';
  return kit && hub ? 0 : 1;
}
