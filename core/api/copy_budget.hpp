// CopyBudget: counts the copies for durable subscriptions that a node has accepted and the store does not
// have yet. The publisher's thread reserves them, so a publication can be refused before it has any effect.
// Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "core/api/subscriptions.hpp"
#include "core/base/mutex.hpp"

namespace processhub {

class CopyBudget : public std::enable_shared_from_this<CopyBudget> {
 public:
  /// The last publication may exceed the first two.
  struct Limit {
    std::uint64_t copies = 0;
    std::uint64_t mebibytes = 0;
    bool refuses_for_full_inbox = false;
  };
  /// For a publisher that gets the refusal as its result.
  static constexpr Limit kProgram{100'000, 256, true};
  /// A worker is refused with an exception, so it is refused later.
  static constexpr Limit kWorker{500'000, 384, false};
  /// For a client whose publish() has already succeeded. Delayed answers slow it down long before.
  static constexpr Limit kPacedClient{2'000'000, 1'024, false};

  /// `overloaded` if reserve() would refuse.
  Result<void> check(const DurableCopies& copies, const Limit& limit) const;
  /// Replaces `copies` with a pointer that counts against the budget until its last owner is gone.
  Result<void> reserve(CopiesPtr& copies, const Limit& limit);
  /// Whether the store refuses messages for this receiver at present.
  void set_full(const std::string& receiver, bool is_full);

 private:
  class Reservation;

  std::atomic<std::uint64_t> copies_{0};
  std::atomic<std::uint64_t> bytes_{0};
  mutable Mutex mutex_{};
  std::set<std::string> full_ PH_GUARDED_BY(mutex_){};
  std::atomic<bool> has_full_{false};  ///< written under the lock
};

}  // namespace processhub
