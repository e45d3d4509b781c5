// Removals: what a peer has removed and this node still has, as the end of a snapshot tells. They are removed
// here in slices: a node that was unavailable may have missed the stop of a million.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/seen_set.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

/// The children that live on one node and that another lacks, to be gone through in slices. They
/// are found range by range, so the work is that of the difference, however many children both have.
class MissingDots {
 public:
  MissingDots() = default;
  /// Those of `these` that do not live there.
  MissingDots(const std::vector<LiveDots>& these, const std::vector<LiveDots>& there);
  /// Those of `these` that were never seen there.
  MissingDots(const std::vector<LiveDots>& these, const std::vector<SeenDots>& there);

  bool empty() const { return ranges_.empty(); }
  /// The next one, in order of origin and counter.
  Uid take();

 private:
  struct Range {
    Uid next{};
    std::uint64_t last = 0;
  };
  Fifo<Range> ranges_{};
};

class Removals {
 public:
  /// From here on the registry takes no spec that the peer has seen.
  Removals(Registry& registry, const PullChunk& last);
  /// Looks at so many children. True: that was all.
  bool work(std::size_t budget);

 private:
  bool is_removed(const Uid& uid) const;

  Registry& registry_;
  SeenSet theirs_{};
  SeenSet their_restored_{};
  MissingDots missing_{};  ///< they live here, and not there
};

}  // namespace processhub::protocol
