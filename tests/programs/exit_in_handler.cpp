// exit_in_handler HANDLER: a program whose Hub and Client are global variables calls exit(0) in a handler. It
// must end with that code, although the destructors of both wait for their handlers.
#include <unistd.h>

#include <cstdlib>
#include <optional>
#include <processhub/processhub.hpp>
#include <string_view>
#include <utility>

namespace ph = processhub;

namespace {

std::optional<ph::Hub> hub;
std::optional<ph::Client> client;

struct Quit {
  PROCESSHUB_FIELDS()
};

bool cause_exit(std::string_view handler) {
  // The handlers wait until the main thread has stopped using the globals.
  const ph::Promise<void> ready;
  const auto quit = [ready, destroys = handler == "destroyed"](const auto&...) {
    if (!ready.future().get()) std::abort();
    if (destroys) hub.reset();
    std::exit(0);  // NOLINT(concurrency-mt-unsafe): the subject of this test
  };
  bool is_caused = false;
  if (handler == "callback") {
    const auto lock = hub->lock("until the callback is set").get();
    hub->stop_child("none").then(quit);
    is_caused = lock && hub->unlock(*lock).get();
  } else if (handler == "child_data") {
    is_caused = hub->register_hooks({{.id = "quit", .event = "child_data", .alter = quit}}).ok();
    static_cast<void>(hub->start_child({.id = "child", .type = "none"}));
  } else if (handler == "client") {
    client.emplace(std::move(ph::Client::connect({.nodes = {hub->endpoint()}}).value()));
    is_caused = client->subscribe("quit", quit) && hub->publish("quit", Quit{});
  } else {
    is_caused = hub->subscribe("quit", quit) && hub->publish("quit", Quit{});
  }
  ready.complete({});
  return is_caused;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  hub.emplace(std::move(ph::Hub::start({.listen = "tcp://127.0.0.1:0", .log_level = "warn"}, {}).value()));
  if (!cause_exit(argv[1])) ::_exit(2);
  for (;;) ::pause();
}
