// The waits of one child in a stop, as pure functions. docs/internals/children.md has the diagram.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace processhub::protocol {

/// In the order in which a child passes them. It is removed after the first two.
enum class StopWait : std::uint8_t {
  descendants,       ///< until its descendants have stopped
  removed_children,  ///< until its children that were removed earlier have stopped
  workers,           ///< until no node that is up lists it
  erasure,           ///< until the store has erased it
  witnesses,         ///< until the nodes that may be starting it have reported their rows
  lookup,            ///< until the store cannot have the unknown id any more
  poll,              ///< until a poll that began after the stop has ended
  none,
};

struct StopFacts {
  bool is_live = false;  ///< no node has removed it yet
  bool has_descendants = false;
  bool has_removed_children = false;
  bool is_listed = false;
  bool is_erasing = false;
  bool has_witnesses = false;
  bool may_be_stored = false;
  bool needs_poll = false;
};

constexpr StopWait next_wait(const StopFacts& facts) {
  if (facts.is_live && facts.has_descendants) return StopWait::descendants;
  if (facts.is_live && facts.has_removed_children) return StopWait::removed_children;
  if (facts.is_live || facts.is_listed) return StopWait::workers;
  if (facts.is_erasing) return StopWait::erasure;
  if (facts.has_witnesses) return StopWait::witnesses;
  if (facts.may_be_stored) return StopWait::lookup;
  return facts.needs_poll ? StopWait::poll : StopWait::none;
}

/// A wait goes back only when a witness reports a worker, which may also begin an erasure.
constexpr bool may_follow(StopWait before, StopWait after) {
  return before != StopWait::none &&
         (before <= after || (before <= StopWait::witnesses && after >= StopWait::workers));
}

/// For a timeout: "it waited for ...".
constexpr const char* wait_text(StopWait wait) {
  constexpr std::array kTexts{"its descendants to stop",
                              "its children that were removed earlier to stop",
                              "its worker to end",
                              "the store to erase it",
                              "a node that may be starting it",
                              "the store to erase an earlier child with this id",
                              "a poll of the store",
                              ""};
  return kTexts.at(static_cast<std::size_t>(wait));
}

}  // namespace processhub::protocol
