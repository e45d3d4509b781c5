// SeenSet: the dots (uids) a node has ever seen, as a vector of counters plus exceptions. With the live uids
// it makes an observed-remove set without tombstones: covered and not live means removed, not covered means
// new.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

/// A set of numbers most of which follow each other, kept and sent as ranges: a million children
/// that one node has started are one of them.
class NumberRanges {
 public:
  /// First and last of each, in turn and in order.
  using Pairs = std::vector<std::uint64_t>;

  bool empty() const { return last_by_first_.empty(); }
  /// It must not be there.
  void insert(std::uint64_t number);
  /// It must be there.
  void erase(std::uint64_t number);
  Pairs pairs() const;

 private:
  CompactMap<std::uint64_t, std::uint64_t> last_by_first_{};
};

/// Calls f(first, last) for each range that is in `these` and not in `others`, whatever `others` are.
template <class F>
void for_each_missing(const NumberRanges::Pairs& these, const NumberRanges::Pairs& others, const F& f) {
  std::size_t other = 0;
  for (std::size_t at = 0; at + 1 < these.size(); at += 2) {
    const auto end = these[at + 1];
    for (auto first = these[at];;) {
      while (other + 1 < others.size() && others[other + 1] < first) other += 2;
      const bool more = other + 1 < others.size();
      const bool theirs = more && others[other] <= first;
      const auto last = !more ? end : std::min(theirs ? others[other + 1] : others[other] - 1, end);
      if (!theirs) f(first, last);
      if (last == end) break;
      first = last + 1;
    }
  }
}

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
