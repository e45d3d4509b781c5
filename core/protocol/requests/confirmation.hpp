// Confirmation: a request is answered when `spec_copies` other nodes have acknowledged its publication.
// Starts and stops also wait briefly for all members: a member that has missed a start would answer a call
// with `no_such_child`, and one that has missed a stop would answer an `ensure` with the stopped child. Loop
// thread.
#pragma once

#include <cstdint>

#include "processhub/time.hpp"

namespace processhub::protocol {

/// The newest publications of this node that other nodes have.
struct Acknowledged {
  std::uint64_t by_copies = 0;
  std::uint64_t by_all = 0;
};

class Confirmation {
 public:
  /// 0: the request has changes that are not published yet.
  std::uint64_t publication() const { return publication_; }
  void set_publication(std::uint64_t publication) { publication_ = publication; }
  void await_members(Time until) { members_until_ = until; }
  /// kNever: only the copies count.
  Time deadline() const { return members_until_; }
  void expire(Time now) {
    if (now >= members_until_) members_until_ = kNever;
  }

  bool has_copies(const Acknowledged& acknowledged) const { return acknowledged.by_copies >= publication_; }
  bool is_complete(const Acknowledged& acknowledged) const {
    return has_copies(acknowledged) && (members_until_ == kNever || acknowledged.by_all >= publication_);
  }

 private:
  std::uint64_t publication_ = 0;
  Time members_until_ = kNever;
};

}  // namespace processhub::protocol
