// MissingDots: the children that live on one node and that another lacks, to be gone through in slices. They
// are found range by range, so the work is that of the difference, however many children both have.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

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

}  // namespace processhub::protocol
