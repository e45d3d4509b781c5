// UnawaitedReply: the end of a handler whose message has no caller. It logs and counts the error that nobody
// else would see. Any thread.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "core/base/text/strings.hpp"
#include "core/worker/worker_engine.hpp"

namespace processhub::runtime {

/// The handler has returned an error, or the body does not fit. The inbox reports its own failures, and the
/// turn a reminder that does not fit.
[[gnu::cold]] inline void report_failure(const CellContext& worker, HandlerRun::Way way,
                                         const std::string& message, const Error& error) {
  using enum HandlerRun::Way;
  if (error.answered && way != sent)
    worker.engine().warn(worker.describe() + (way == cast ? ": the cast '" : ": the reminder's message '") +
                         shortened(message) + "' has failed: " + storable_text(returned_error_text(error)));
  protocol::PostedMessage misfit{message};
  if (!error.answered && way == cast) worker.engine().discard(worker, misfit, error);
}

class UnawaitedReply final : public ReplySink {
 public:
  /// `next` gets the answer too; it may be null.
  UnawaitedReply(CellPtr cell, HandlerRun::Way way, const HandlerEntry& handler, MessageFigures& figures,
                 std::shared_ptr<ReplySink> next)
      : cell_(std::move(cell)), way_(way), handler_(handler), figures_(figures), next_(std::move(next)) {}

  void finish(Result<Bytes> answer) override {
    if (done_.exchange(true)) return;
    if (!answer && (answer.error().answered || answer.error().code != ErrorCode::no_reply)) {
      figures_.note_error();
      report_failure(*cell_, way_, handler_.name, answer.error());
    }
    if (next_) next_->finish(std::move(answer));
  }

 private:
  const CellPtr cell_;
  const HandlerRun::Way way_;
  const HandlerEntry& handler_;
  MessageFigures& figures_;
  const std::shared_ptr<ReplySink> next_;
  std::atomic<bool> done_{false};
};

}  // namespace processhub::runtime
