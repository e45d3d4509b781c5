// Assertions of the library's own invariants. A failed assertion prints its place and aborts: a node that
// continued could lose or duplicate state, and the cluster survives the loss of a node. Input from users and
// peers is never asserted; it is refused with an error. Any thread.
#pragma once

#include <atomic>
#include <cstdio>
#include <cstdlib>

namespace processhub {

/// Set by the simulator and by the test programs.
inline constinit std::atomic<bool> costly_checks_enabled{false};

[[noreturn, gnu::cold, gnu::noinline]] inline void check_failed(const char* what) {
  std::fprintf(stderr, "processhub: assertion failed: %s\n", what);
  std::abort();
}

}  // namespace processhub

#define PH_QUOTED(text) #text
#define PH_QUOTED_VALUE(macro) PH_QUOTED(macro)

/// On in every build. The condition must take constant time and have no side effects.
#define PH_CHECK(...)                                     \
  (__builtin_expect(static_cast<bool>(__VA_ARGS__), true) \
       ? static_cast<void>(0)                             \
       : ::processhub::check_failed(__FILE__ ":" PH_QUOTED_VALUE(__LINE__) ": " #__VA_ARGS__))

/// Evaluated only in tests and in the simulator.
#define PH_CHECK_COSTLY(...)                                                                    \
  (__builtin_expect(::processhub::costly_checks_enabled.load(std::memory_order_relaxed), false) \
       ? PH_CHECK(__VA_ARGS__)                                                                  \
       : static_cast<void>(0))
