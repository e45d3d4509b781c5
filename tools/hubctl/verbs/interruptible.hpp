// Starts and stops that take long: how far they are, and what is true of them when Ctrl-C ends the wait.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "tools/hubctl/ask/large_requests.hpp"
#include "tools/hubctl/verbs/operations.hpp"

namespace processhub::hubctl {

/// What the cluster lists of the children that a start or stop names.
struct HowFar {
  std::size_t asked = 0;  ///< named by the request; 0: nobody knows, as with `stop --prefix`
  std::size_t known = 0;  ///< of these, in the cluster
  std::size_t run = 0;    ///< of these, running
};
Result<HowFar> how_far(Client& client, const Question& question, std::chrono::milliseconds patience);
/// "37 of 100 run, 3 are being started, 60 are not there; ...": for whoever was interrupted.
std::string interrupted_text(const Question& question, const HowFar& far);
/// What to do about a start or stop that was not done in its time.
std::string time_over_text(const Question& question);

/// Asks as ask_in_parts does, over `client`. None: Ctrl-C came first; `client` is closed then, and a second
/// Ctrl-C ends the program.
std::optional<Result<void>> ask_interruptibly(Client& client, const Question& question,
                                              const Command& command,
                                              const std::function<void(PartsAnswer)>& take,
                                              const Progress& progress);

}  // namespace processhub::hubctl
