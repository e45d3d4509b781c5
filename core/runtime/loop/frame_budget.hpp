// FrameBudget: how many frames the loop takes from the network at one look. It looks again when they are
// handled, and one frame may carry a call or hundreds of children: so it takes about what a turn has managed.
// Loop thread only.
#pragma once

#include <algorithm>

namespace processhub::runtime {

class FrameBudget {
 public:
  static constexpr int kMost = 64;

  int size() const { return size_; }
  /// A turn has handled so many, and had time left or not. It grows slowly: heavy frames follow light ones.
  void note(int handled, bool time_left) {
    size_ = time_left ? std::clamp(handled + 1, kFew, kMost) : std::clamp(handled, 1, kMost);
  }

 private:
  static constexpr int kFew = 2;  ///< after a quiet time nothing is known of what comes
  int size_ = kFew;
};

}  // namespace processhub::runtime
