// Carries out what the core asks for, in order: network and workers at once, what users see (answers, hooks,
// events) only after the registry they will look into has been published. Loop thread only.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/node/commands.hpp"
#include "core/node/open_answers.hpp"
#include "core/protocol/effect.hpp"
#include "core/protocol/event.hpp"
#include "core/runtime/calls/callback_pool.hpp"
#include "core/runtime/executors/thread_executor.hpp"
#include "core/runtime/hooks/hook_runner.hpp"
#include "core/runtime/operate/logging.hpp"
#include "core/worker/effects_left.hpp"
#include "processhub/result.hpp"
#include "processhub/transport.hpp"

namespace processhub::runtime {

/// Answers that workers give on the loop thread, in an inline handler. The core receives them
/// in the same turn, without the way through the queue.
class InlineAnswers {
 public:
  /// The calling thread is the loop's.
  void begin() { tenure_.store(LoopTenure::current); }
  /// Any thread. False (and the answer untouched) on any but the loop's.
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
  void add_event(protocol::ReplyRef to, Result<Bytes>& answer);

  std::atomic<const LoopTenure*> tenure_{};
  protocol::Event open_{protocol::event::SendAnswers{}};
  std::vector<protocol::Event> others_{};  ///< full batches, and answers that none takes
};

/// Serials of workers that have not ended: one bit each, because they are numbered without gaps and never
/// used again.
class SerialSet {
 public:
  void insert(std::uint64_t serial) {
    if (serial >= bits_.size()) bits_.resize(serial + 1);
    count_ += bits_[serial] ? 0 : 1;
    bits_[serial] = true;
  }
  void erase(std::uint64_t serial) {
    if (serial >= bits_.size() || !bits_[serial]) return;
    bits_[serial] = false;
    --count_;
  }
  bool empty() const { return count_ == 0; }
  template <class F>
  void for_each(F visit) const {
    for (std::size_t serial = 0; serial < bits_.size(); ++serial) {
      if (bits_[serial]) visit(serial);
    }
  }

 private:
  std::vector<bool> bits_{};
  std::size_t count_ = 0;
};

class EffectPerformer {
 public:
  using Admin = std::function<void(protocol::effect::AdminQuery)>;
  using AskStore = std::function<void(store::Request)>;

  EffectPerformer(Transport& transport, WorkerHost& host, LoopTraffic& traffic, OpenAnswers& answers,
                  CallbackPool& callbacks, HookRunner& hooks, const Logger& log, Admin admin,
                  AskStore ask_store)
      : transport_(transport),
        host_(host),
        traffic_(traffic),
        answers_(answers),
        callbacks_(callbacks),
        hooks_(hooks),
        log_(log),
        admin_(std::move(admin)),
        ask_store_(std::move(ask_store)) {}

  /// Leaves `effects` empty.
  void perform(protocol::Effects& effects);
  /// Of a perform() whose thread has lost the loop in an inline handler.
  protocol::Effects take_unperformed() { return left_.take_all(); }
  /// What users see, of all perform() calls since the last one.
  void settle();

  /// Messages whose worker has ended.
  std::vector<protocol::event::Undelivered> take_undelivered() { return std::exchange(undelivered_, {}); }

  /// MeasureLoad is to be answered.
  bool take_measure() { return std::exchange(measure_, false); }

  void worker_is_down(std::uint64_t serial) { running_.erase(serial); }
  const SerialSet& running() const { return running_; }
  bool terminated() const { return terminated_; }
  const std::string& why_terminated() const { return why_terminated_; }
  std::uint64_t send_refusals() const { return send_refusals_; }

 private:
  struct Now;
  struct Later;
  /// A missing connection is not counted here: links report it, and sessions send again.
  void count(SendStatus status) { send_refusals_ += status == SendStatus::full ? 1 : 0; }

  Transport& transport_;
  WorkerHost& host_;
  LoopTraffic& traffic_;
  OpenAnswers& answers_;
  CallbackPool& callbacks_;
  HookRunner& hooks_;
  const Logger& log_;
  const Admin admin_;
  const AskStore ask_store_;
  EffectsLeft left_{};
  protocol::Effects later_{};
  std::vector<protocol::event::Undelivered> undelivered_{};
  SerialSet running_{};  // serials whose WorkerDown has not come
  bool measure_ = false;
  bool terminated_ = false;
  std::string why_terminated_{};
  std::uint64_t send_refusals_ = 0;
};

}  // namespace processhub::runtime
