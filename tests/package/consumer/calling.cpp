// The rest of the program of only_calls.cpp.
#include <processhub/processhub.hpp>

#include <cstdio>

#include "messages.hpp"

PROCESSHUB_ENCODING(Add)
PROCESSHUB_ENCODING(Total)

namespace ph = processhub;

namespace {

struct Wait {
  PROCESSHUB_FIELDS()
};

ph::Hub* the_hub = nullptr;

struct Counter : ph::Worker {
  static void handlers(ph::Handlers<Counter>& h) { h.on<&Counter::add>().on<&Counter::wait>(); }
  Total add(const Add& m) { return {total += m.by}; }
  ph::Result<Total> wait(const Wait& /*now*/) { return add_six(*the_hub, "c"); }
  std::int64_t total = 0;
};

}  // namespace

int main() {
  auto hub = ph::Hub::start({.listen = "tcp://127.0.0.1:0"}, ph::WorkerTypes{}.add<Counter>("counter"));
  the_hub = &hub.value();
  auto client = ph::Client::connect({.nodes = {hub->endpoint()}});
  if (!hub->ensure_child({.id = "c", .type = "counter"}).get()) return 1;
  if (ph::Caller(*hub).call<Total>("c", Wait{}, {.retry = true}).error().code != ph::ErrorCode::would_block)
    return 2;
  if (add_six(*hub, "c")->total != 6 || add_six(*client, "c")->total != 12) return 3;
  if (add_six(*client, "nobody").error().code != ph::ErrorCode::no_such_child) return 4;
  std::puts("a light file calls through a hub and a client");
}
