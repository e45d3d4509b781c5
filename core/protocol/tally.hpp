// Tally: what happened to many children, in few lines of log. A node that dies with ten thousand children, or
// a worker type that crashes everywhere, must be seen in the log and must not flood it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/effect.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

class Tally {
 public:
  /// `what` happened to the child; it is told with others that the same happened to.
  void note(Time now, LogPart part, LogLevel level, std::string what, const std::string& id);
  /// Lines that are due: "took over from b/1: 7 children (x1 x2 x3 …)", in the order in which it happened.
  std::vector<effect::Log> take_due(Time now);
  std::vector<effect::Log> take_all(Time now);
  /// The line of `what` before it is due, so that it is there if the node dies. Nothing: too many were so
  /// lately.
  std::optional<effect::Log> take_early(Time now, const std::string& what);
  Time next_deadline() const { return due_; }

 private:
  struct Group {
    LogPart part = LogPart::children;
    LogLevel level = LogLevel::info;
    Time since{};
    std::uint64_t count = 0;
    std::vector<std::string> some{};
    std::vector<std::uint64_t> others{};
  };
  static std::string whom(const Group& group);
  static effect::Log line_of(const std::string& what, Group&& group, Time now);
  std::map<std::string, Group> groups_{};
  std::size_t early_ = 0;  ///< lines, since …
  Time early_since_{};
  Time due_{kNever};
};

}  // namespace processhub::protocol
