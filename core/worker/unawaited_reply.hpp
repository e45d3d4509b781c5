// UnawaitedReply: the end of a handler whose message has no caller. It logs and counts the error that nobody
// else would see, and ends the timing of a handler that answers later. Any thread.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "core/base/text/strings.hpp"
#include "core/worker/worker_cell.hpp"
#include "core/worker/worker_engine.hpp"

namespace processhub::runtime {

/// The handler has returned an error, or the body does not fit. The inbox reports its own failures, and the
/// turn a reminder that does not fit. A publication that does not fit is reported as missed.
[[gnu::cold]] inline void report_failure(WorkerCell& worker, HandlerRun::Way way, const std::string& message,
                                         const Error& error) {
  using enum HandlerRun::Way;
  if (error.answered && way != sent)
    worker.services().warn(worker.describe() + (way == cast ? ": the cast '" : ": the reminder's message '") +
                           shortened(message) + "' has failed: " + storable_text(returned_error_text(error)));
  if (error.answered || way != cast) return;
  protocol::PostedMessage misfit{{message}};
  if (running_code.turn == &worker) misfit.shared = worker.take_back_publication();
  worker.engine().drop_message(worker, misfit, error);
}

class UnawaitedReply final : public ReplySink {
 public:
  /// `next` gets the answer too; it may be null.
  UnawaitedReply(CellPtr cell, HandlerRun::Way way, const HandlerEntry& handler, Measured measured,
                 std::shared_ptr<ReplySink> next)
      : cell_(std::move(cell)), way_(way), handler_(handler), measured_(measured), next_(std::move(next)) {}

  void finish(Result<Bytes> answer) override {
    if (done_.exchange(true)) return;
    std::optional<Error> error;
    if (!answer && (answer.error().answered || answer.error().code != ErrorCode::no_reply)) {
      error = answer.error();
      measured_.figures.note_error(*error, cell_->services().executor().rough_now());
      report_failure(*cell_, way_, handler_.name, *error);
    }
    const bool is_dropped = !answer && !error;
    if (next_) next_->finish(std::move(answer));
    if (is_dropped && handler_.is_coroutine) error = Error{ErrorCode::worker_crashed};
    if (handler_.answers_later) end_timing(error ? &*error : nullptr);
  }

 private:
  void end_timing(const Error* error) const {
    auto& [figures, timing, rough] = measured_;
    if (!timing) return rough.end(*cell_, figures, {}, error);
    running_code.turn == cell_.get() ? timing->end_cast(*cell_, figures, error)
                                     : timing->end(*cell_, figures, {}, error);
  }

  const CellPtr cell_;
  const HandlerRun::Way way_;
  const HandlerEntry& handler_;
  const Measured measured_;
  const std::shared_ptr<ReplySink> next_;
  std::atomic<bool> done_{false};
};

}  // namespace processhub::runtime
