// InlineAnswers: the answers that inline handlers give on the loop thread. They bypass the command queue, and
// the core receives them in the same turn.
#pragma once

#include <atomic>
#include <utility>
#include <vector>

#include "core/protocol/event.hpp"
#include "core/worker/effects_left.hpp"

namespace processhub::runtime {

class InlineAnswers {
 public:
  /// The calling thread is the loop's.
  void begin() { tenure_.store(LoopTenure::current); }
  /// Any thread. False (and the answer untouched) on another thread than the loop's.
  bool take(protocol::ReplyRef to, Result<Bytes>& answer) {
    auto* own = LoopTenure::current;
    if (own == nullptr || own != tenure_.load(std::memory_order_relaxed)) return false;
    return own->with_loop([&] {
      if (protocol::AnswerBatch::takes(answer) && !batch().full())
        batch().add(to.origin, to.token, *answer);
      else
        add_event(to, answer);
    });
  }

  // Loop thread.
  bool empty() { return batch().empty() && others_.empty(); }
  /// Calls step(Event&&), which leaves a batch its memory.
  template <class Step>
  void pass_to(Step step) {
    for (auto& event : others_) step(std::move(event));
    others_.clear();
    if (!batch().empty()) step(std::move(open_));
    batch().clear();  // NOLINT(bugprone-use-after-move)
  }

 private:
  protocol::AnswerBatch& batch() { return get_if<protocol::event::SendAnswers>(&open_)->batch; }
  [[gnu::noinline]] void add_event(protocol::ReplyRef to, Result<Bytes>& answer) {
    if (!protocol::AnswerBatch::takes(answer)) {
      others_.emplace_back(protocol::event::WorkerAnswer{to, std::move(answer)});
      return;
    }
    others_.push_back(std::exchange(open_, protocol::event::SendAnswers{}));
    batch().add(to.origin, to.token, *answer);
  }

  std::atomic<const LoopTenure*> tenure_{};
  protocol::Event open_{protocol::event::SendAnswers{}};
  std::vector<protocol::Event> others_{};  ///< full batches, and answers that fit no batch
};

}  // namespace processhub::runtime
