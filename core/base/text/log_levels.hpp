// Which lines are logged: a level for everything, and others for single components: "info,links=debug".
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "processhub/result.hpp"

namespace processhub {

enum class LogLevel : std::uint8_t { debug, info, warn, error };

/// What a line is about.
enum class LogPart : std::uint8_t {
  hub,         ///< start and end, what concerns the node as a whole
  membership,  ///< who is up, down, refused
  links,       ///< frames that make no sense, handshakes
  moves,       ///< children that move or are taken over
  children,    ///< starts, crashes, restarts
  quorum,
  queue,    ///< the event queue and its lock
  hooks,    ///< every hook that fires (debug), and slow ones
  workers,  ///< stuck and slow handlers
  clients,  ///< who asks what (debug)
};
inline constexpr std::size_t kLogParts = 10;

std::string_view to_string(LogPart part);
std::string_view to_string(LogLevel level);

class LogLevels {
 public:
  bool enabled(LogPart part, LogLevel level) const {
    return static_cast<std::uint8_t>(level) >= (lowest_ >> shift(part) & 0xF);
  }
  /// LEVEL, or LEVEL,PART=LEVEL,... Error: what was expected.
  static Result<LogLevels> parse(std::string_view text);

 private:
  static constexpr unsigned shift(LogPart part) { return 4 * static_cast<unsigned>(part); }
  void set(LogPart part, std::uint64_t lowest) {
    lowest_ = (lowest_ & ~(std::uint64_t{0xF} << shift(part))) | lowest << shift(part);
  }

  std::uint64_t lowest_ = 0;  ///< four bits for each part: one word, that may change while others read it
};

}  // namespace processhub
