// AgreedView: the digest of who is in the view of this node, and how many of these announce the same one.
// Counted as members change, because it is asked all the time.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/containers.hpp"
#include "core/protocol/membership/member_table.hpp"

namespace processhub::protocol {

class AgreedView {
 public:
  /// To be called for a member whose place in the view, status or announcement may have changed.
  void count(Member& member);
  /// `rules`: a digest of what else decides the owners: the cluster-wide options, once they have changed, and
  /// the withdrawn types. False: the digest is the same as before.
  bool refresh(const MemberRecord& self, std::uint64_t rules);
  std::uint64_t digest() const { return digest_; }
  /// This node included.
  std::size_t size() const { return up_ + 1; }
  /// All members of the view announced this very view.
  bool agreed() const;

 private:
  std::uint64_t digest_ = 0;
  std::uint64_t sum_ = 0;                        ///< of the members' shares
  std::size_t up_ = 0;                           ///< members in the view, without this node
  HashMap<std::uint64_t, std::size_t> views_{};  ///< how many of them announce which view
};

}  // namespace processhub::protocol
