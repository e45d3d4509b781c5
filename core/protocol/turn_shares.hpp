// TurnShares: how many deliveries one turn of the loop may make for inputs that have many receivers. The rest
// waits for the next turns, so the node keeps answering meanwhile. Loop thread.
#pragma once

#include <cstddef>

namespace processhub::protocol {

class TurnShare {
 public:
  /// A few milliseconds of work.
  static constexpr std::size_t kUsual = 2'048;

  explicit TurnShare(std::size_t size) : size_(size) {}

  bool is_spent() const { return spent_ >= size_; }
  /// The last piece of work may exceed the share.
  void spend(std::size_t deliveries) { spent_ += deliveries; }
  void renew() { spent_ = 0; }

 private:
  std::size_t size_;
  std::size_t spent_ = 0;
};

/// Each kind of work has its own, so a flood of one kind does not starve another.
struct TurnShares {
  explicit TurnShares(std::size_t size) : publications(size), broadcasts(size), cursors(size) {}

  void renew() { publications.renew(), broadcasts.renew(), cursors.renew(); }

  TurnShare publications;
  TurnShare broadcasts;
  TurnShare cursors;  ///< for the backlogs of workers that restart or move
};

}  // namespace processhub::protocol
