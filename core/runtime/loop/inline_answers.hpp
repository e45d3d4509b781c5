// InlineAnswers: answers that workers give on the loop thread, in an inline handler. The core hears of them
// in the same turn, without the way through the queue.
#pragma once

#include <atomic>
#include <utility>
#include <vector>

#include "core/protocol/event.hpp"
#include "core/runtime/workers/loop_tenure.hpp"
#include "processhub/result.hpp"

namespace processhub::runtime {

class InlineAnswers {
 public:
  /// The calling thread is the loop's.
  void begin() { tenure_.store(LoopTenure::current); }
  /// Any thread. False (and the answer untouched) on any but the loop's.
  bool take(protocol::ReplyRef to, Result<Bytes>& answer) {
    auto* own = LoopTenure::current;
    if (own == nullptr || own != tenure_.load(std::memory_order_relaxed)) return false;
    return own->with_loop([&] { answers_.push_back({to, std::move(answer)}); });
  }

  // Loop thread.
  bool empty() const { return answers_.empty(); }
  template <class Step>
  void pass_to(Step step) {
    for (auto& answer : answers_) step(std::move(answer));
    answers_.clear();
  }

 private:
  std::atomic<const LoopTenure*> tenure_{};
  std::vector<protocol::event::WorkerAnswer> answers_{};
};

}  // namespace processhub::runtime
