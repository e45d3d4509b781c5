// Runs the search for a planted bug in a child process, so that the test program survives a failed assertion
// and can tell it from other crashes. The calling process must have only one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace processhub::sim {

struct Finding {
  enum Kind : std::uint8_t { nothing, violation, assertion, crash };
  Kind kind = nothing;
  std::string step{};  ///< the last one that was announced
  std::string what{};
};

/// Returns the violation that it has found; empty: none. It must not use doctest's macros.
using Search = std::function<std::string()>;

/// A child that exceeds `cpu_seconds` counts as crashed.
Finding search_in_child(const Search& search, unsigned cpu_seconds = 1'800);

/// In the child: names the seed, plan or scenario that is played next.
void announce_step(const std::string& step);

}  // namespace processhub::sim
