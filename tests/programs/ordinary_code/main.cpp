#define DOCTEST_CONFIG_IMPLEMENT
#include <unistd.h>

#include <filesystem>

#include "tests/programs/ordinary_code/common.hpp"

namespace {

/// The macros of Qt are still defined after the headers.
class Window {
 signals:
  void changed();
};

std::filesystem::path folder() {
  return std::filesystem::temp_directory_path() / ("ordinary_code-" + std::to_string(getpid()));
}

}  // namespace

ph::Hub start_hub(ph::WorkerTypes types) {
  static int stores = 0;
  const auto store = folder() / std::to_string(++stores);
  return ph::Hub::start({.name = "a-node-with-a-long-name",
                         .store = "sqlite:" + store.string(),
                         .log_level = "error",
                         .crash_handler = false},
                        std::move(types))
      .value();
}

int main(int argc, char** argv) {
  ph::WorkerTypes hosted;
  add_coroutine_types(hosted);
  ph::run_if_host(argc, argv, hosted);
  std::filesystem::create_directories(folder());
  const int failed = doctest::Context(argc, argv).run();
  std::filesystem::remove_all(folder());
  return failed;
}
