// The requests that store format 3 adds. A store of format 2 answers them with an empty `done`. A part of
// store.hpp; docs/internals/entities.md has the rules.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/store/format_2.hpp"

namespace processhub::store {

/// The message may be due before a poll has seen it.
inline bool has_short_delay(const Message& message) {
  return message.delay != 0 && message.delay <= 2 * kWakeAhead;
}

/// Moves the delayed messages that are due to the ends of their inboxes, by due time and number. The answer's
/// `ids` are their receivers. Unless `more` are due, its `number` is the time in µs until the next message is
/// due, or 0 if that is longer than kWakeAhead.
struct DeliverDue {
  Partitions partitions{};
  std::uint32_t most = 0;
};

/// Sets or clears the mark that hides a receiver from the ordinary poll. A living child is never marked, and
/// its first claim clears the mark. A store may also clear it when the inbox changes. The answer's `ids` are
/// the receivers whose mark has changed.
struct MarkStrays {
  std::vector<std::string> ids{};
  bool stray = true;
};

}  // namespace processhub::store
