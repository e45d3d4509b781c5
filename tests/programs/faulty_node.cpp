// A program for tests that links the library. It takes the flags of hubd, ignores plugins, runs the worker
// type "faulty", and has a handler of its own for SIGSEGV.
#include <csignal>
#include <iostream>
#include <string_view>

#include "tests/support/faulty_worker.hpp"

namespace {

void on_segv(int /*signal*/) {
  constexpr std::string_view kText = "the program's own handler ran\n";
  ::_exit(::write(STDERR_FILENO, kText.data(), kText.size()) > 0 ? 42 : 1);
}

}  // namespace

int main(int argc, char** argv) {
  namespace ph = processhub;
  std::signal(SIGSEGV, on_segv);
  const auto config = ph::NodeConfig::from_command_line(argc, argv);
  if (!config) return std::cerr << config.error().message << '\n', 2;
  auto hub = ph::Hub::start(config->hubs.front(), ph::WorkerTypes{}.add<faulty::Faulty>("faulty"));
  if (!hub) return std::cerr << hub.error().message << '\n', 1;
  std::cout << hub->endpoint() << std::endl;
  hub->wait_for_signal();
}
