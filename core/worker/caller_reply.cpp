#include "core/worker/caller_reply.hpp"

#include <exception>

#include "core/worker/worker_cell.hpp"

namespace processhub::runtime {

void CallerReply::finish(Result<Bytes> answer) {
  if (done_.exchange(true, std::memory_order_acq_rel)) return;
  const auto cell = std::move(cell_);  // a durable cell keeps this reply, and must not be kept by it
  // An exception on its way out of the handler destroys its Reply before anyone can say that this is a crash.
  if (!answer && answer.error().code == ErrorCode::no_reply && std::uncaught_exceptions() > 0) {
    answer = Error{ErrorCode::worker_crashed, "the handler threw"};
  }
  if (!answer && figures_ != nullptr)
    figures_->note_error(answer.error(), cell->services().executor().rough_now());
  const auto held = held_at_.load(std::memory_order_relaxed);
  const auto* error = answer ? nullptr : &answer.error();
  if (timing_) [[unlikely]]
    timing_->end(*cell, *figures_, held, error);
  else if (figures_ != nullptr)
    rough_.end(*cell, *figures_, held, error);
  if (to_) port_->call([&](WorkerEvents& events) { events.on_answer(to_, std::move(answer)); });
}

void CallerReply::on_held() {
  if (clock_ != nullptr)
    held_at_.store(timing_ ? clock_->now() : clock_->rough_now(), std::memory_order_relaxed);
}

}  // namespace processhub::runtime
