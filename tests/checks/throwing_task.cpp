// Users compile the coroutines of task.hpp with their own compiler. However a task ends, the frames that
// await it must be destroyed exactly once.
#include <cstdio>
#include <stdexcept>

#include "processhub/task.hpp"

namespace {

namespace ph = processhub;

enum class End { returns, throws, waits };

struct Local {
  ~Local() { ++destroyed; }
  int& destroyed;
};

ph::Task<> work(End end) {
  if (end == End::throws) throw std::runtime_error("a handler has thrown");
  co_return;
}

[[gnu::noinline]] ph::detail::RootTask root(ph::detail::TaskSet& /*set*/, int& destroyed, End end) {
  const Local local{destroyed};
  co_await std::suspend_always();
  co_await work(end);
}

int destructions(End end) {
  int destroyed = 0;
  try {
    ph::detail::TaskSet set;
    const auto handle = root(set, destroyed, end).place->handle;
    handle.resume();
    if (end != End::waits) handle.resume();
    if (set.size() != (end == End::waits ? 1 : 0) || end == End::throws) return -1;
  } catch (const std::runtime_error& error) {
    std::puts(error.what());
  }
  return destroyed;
}

}  // namespace

int main() {
  int failures = 0;
  for (const auto end : {End::returns, End::throws, End::waits}) {
    const int count = destructions(end);
    std::printf("end %d: %d destructions\n", static_cast<int>(end), count);
    failures += count != 1 ? 1 : 0;
  }
  return failures;
}
