// SeenSet: the dots (uids) a node has ever seen, as a vector of counters plus exceptions. With the live uids
// it makes an observed-remove set without tombstones: covered and not live means removed, not covered means
// new.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

class SeenSet {
 public:
  bool contains(const Uid& uid) const;
  /// False if it was there.
  bool add(const Uid& uid);
  void merge(const std::vector<SeenDots>& other);
  std::vector<SeenDots> snapshot() const;
  /// Equal for equal sets, however they were built.
  std::uint64_t digest() const { return digest_; }

 private:
  struct Dots {
    std::uint64_t upto = 0;
    CompactSet<std::uint64_t> extra{};  ///< beyond a gap
  };
  void raise(NodeId origin, Dots& dots, std::uint64_t upto);

  std::map<NodeId, Dots> origins_{};
  std::uint64_t digest_ = 0;
};

}  // namespace processhub::protocol
