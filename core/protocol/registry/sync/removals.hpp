// Removals: what a peer has removed and this node still has, as the end of a snapshot tells. They are removed
// here in slices: a node that was away may have missed the stop of a million.
#pragma once

#include <cstddef>

#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/seen_set.hpp"
#include "core/protocol/registry/sync/missing_dots.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class Removals {
 public:
  /// From here on the registry takes no spec that the peer has seen.
  Removals(Registry& registry, const PullChunk& last);
  /// Looks at so many children. True: that was all.
  bool work(std::size_t budget);

 private:
  Registry& registry_;
  SeenSet theirs_{};
  MissingDots missing_{};  ///< they live here, and not there
};

}  // namespace processhub::protocol
