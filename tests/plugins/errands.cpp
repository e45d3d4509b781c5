// A workflow that does what its input says: it calls any receiver, throws, or crashes its node.
#include <processhub/plugin.hpp>
#include <processhub/workflow.hpp>

#include <condition_variable>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <mutex>

namespace {

namespace ph = processhub;

// clang-format off
struct Errand { std::string to{}; std::string needs_file{}; bool aborts = false; std::string password{}; std::int64_t polls_ms = 0; PROCESSHUB_FIELDS(to, needs_file, aborts, password, polls_ms) };
struct Add    { std::int64_t by = 0; PROCESSHUB_FIELDS(by) };
struct Total  { std::int64_t total = 0; PROCESSHUB_FIELDS(total) };
// clang-format on

/// Its work goes on until it is told to stop, and then until the named pipe, if any, has a writer.
ph::Flow<ph::Result<Total>> poll(ph::Steps& steps, const Errand& errand) {
  const auto work = [&](std::string_view /*key*/, const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait(lock, stop, [] { return false; });
    const std::ifstream file(errand.needs_file);
  };
  const auto timeout = std::chrono::milliseconds(errand.polls_ms);
  co_return (co_await steps.run("poll", work, {.attempts = 2, .timeout = timeout, .cancellable = true}))
      .error();
}

struct ErrandFlow {
  ph::Flow<ph::Result<Total>> run(ph::Steps& steps, const Errand& errand) const {
    if (errand.polls_ms != 0) co_return co_await poll(steps, errand);
    co_await steps.run("check", [&] {
      if (errand.aborts) std::abort();
      if (!errand.needs_file.empty() && !std::filesystem::exists(errand.needs_file))
        throw std::runtime_error("the <b>file</b> is missing");
      const std::ifstream file(errand.needs_file);  // a named pipe waits for a writer
    });
    if (errand.to.empty()) co_return Total{};
    co_return co_await steps.call<Total>("add", errand.to, Add{2});
  }
};

void register_plugin(ph::PluginRegistry& registry) {
  registry.types.workflow<ErrandFlow>("errand", {.idle = std::chrono::milliseconds(200)});
}

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
