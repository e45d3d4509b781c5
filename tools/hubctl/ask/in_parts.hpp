// Requests about more children than one message, or its answer, can carry: they are put in several.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>

#include <processhub/client.hpp>

#include "tools/hubctl/ask/cluster_look.hpp"

namespace processhub::hubctl {

struct PartsAnswer {
  ErrorCode code{};  ///< what the cluster has against it
  Json body{};
};

Result<PartsAnswer> ask_once(Client& client, const Question& question, std::chrono::milliseconds patience);

/// Of a list all pages as one answer, with `patience` for each. An error means that no node answered, or that
/// the answer makes no sense.
Result<PartsAnswer> ask_whole(Client& client, const Question& question, std::chrono::milliseconds patience);

inline constexpr std::size_t kMostInAPart = 20'000;  ///< children

/// A start or stop. `take` gets the answer to each part; one that is refused as a whole is the last. Errors
/// as above.
Result<void> ask_in_parts(Client& client, const Question& question,
                          const std::function<void(PartsAnswer)>& take);

}  // namespace processhub::hubctl
