#include "core/worker/pinning_link.hpp"

#include <string>
#include <utility>

#include "core/worker/running_code.hpp"

namespace processhub::runtime {

namespace {

using processhub::detail::ResumedIn;

constinit const std::atomic<ResumedIn> kBlockingWork{ResumedIn::other_threads};
constinit const std::atomic<ResumedIn> kHandOver{ResumedIn::other_threads};  // from end_link() to hand_over()

}  // namespace

class PinningLink::PendingWait final : public processhub::detail::Wait,
                                       public std::enable_shared_from_this<PendingWait> {
 public:
  /// `pin`: null for a completion.
  PendingWait(std::shared_ptr<PinningLink> link, PinKind pin) : link_(std::move(link)), pin_(pin) {
    if (pin_ != nullptr) link_->pin(pin_);
    if (pin_ == nullptr) ++link_->open_completions_;
  }
  PendingWait(const PendingWait&) = delete;
  PendingWait& operator=(const PendingWait&) = delete;
  ~PendingWait() override {
    if (!over_) release();
  }

  void finish() override {
    if (over_.exchange(true)) return;
    const auto self = shared_from_this();  // the coroutine may let go of it before this returns
    at_hub_priority(link_->proxy_.get(), [&] {
      link_->post_resumption([self] { self->resume(); }, handler_);
      release();
    });
  }
  void abandon() override {
    if (!over_.exchange(true)) release();
  }
  bool in_turn() const override { return link_->in_turn(); }

  void time_out_after(std::chrono::milliseconds timeout) {
    timer_ = link_->context_.after(timeout, [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self || self->over_.exchange(true)) return;
      self->release();
      self->timed_out = true;
      self->resume();
    });
  }

 private:
  void release() {
    if (pin_ != nullptr) at_hub_priority(link_->proxy_.get(), [this] { link_->unpin(pin_); });
    if (pin_ == nullptr) --link_->open_completions_;
  }
  void resume() {
    finished = true;
    if (timer_ != 0) link_->context_.cancel(timer_);
    const TraceScope scope(trace_);
    const InPlace continuing({"a continuation", message_});
    if (const auto coroutine = std::exchange(waiting, nullptr)) coroutine.resume();
  }

  const std::shared_ptr<PinningLink> link_;
  const PinKind pin_;
  const Trace trace_ = present_trace();
  const std::string* const message_ = running_code.place.message;  ///< whose handler began it
  const std::uint64_t handler_ = running_code.handler;
  TimerId timer_ = 0;
  std::atomic<bool> over_{false};
};

Result<PinningLink::WaitPtr> PinningLink::begin_completion(std::optional<std::chrono::milliseconds> timeout) {
  if (open_completions_ >= mailbox_limit_)
    return {ErrorCode::overloaded,
            "too many operations are open (mailbox_limit is " + std::to_string(mailbox_limit_) + ")"};
  auto wait = std::make_shared<PendingWait>(shared_from_this(), nullptr);
  if (timeout) wait->time_out_after(*timeout);
  return WaitPtr(std::move(wait));
}

PinningLink::WaitPtr PinningLink::begin_foreign(const std::atomic<ResumedIn>& of_type) {
  return std::make_shared<PendingWait>(shared_from_this(), &of_type);
}

PinningLink::WaitPtr PinningLink::begin_blocking() { return begin_foreign(kBlockingWork); }

std::optional<std::uint64_t> PinningLink::owner_of_post() const {
  return in_turn() && running_code.handler != 0 ? std::optional(running_code.handler | kAnonymous)
                                                : std::nullopt;
}

Error PinningLink::blocking_pool_is_full(std::uint32_t threads, std::uint32_t queue) {
  return {ErrorCode::overloaded, "the pool for blocking work is full (blocking_threads is " +
                                     std::to_string(threads) + ", blocking_queue " + std::to_string(queue) +
                                     ")"};
}

void PinningLink::pin(PinKind kind) {
  const LockGuard lock(mutex_);
  if (!ended()) ++pins_[kind];
}

void PinningLink::unpin(PinKind kind) {
  UniqueLock lock(mutex_);
  const auto found = pins_.find(kind);
  if (found == pins_.end() || --found->second != 0) return;
  pins_.erase(found);
  if (!pins_.empty() || !ended()) return;
  lock.unlock();
  release_object();
}

/// An awaitable of the program's own, which only this worker's turns resume, can never be resumed again.
bool PinningLink::end_link() {
  if (ended_.exchange(true)) return false;
  std::erase_if(pins_, [](const auto& pin) { return pin.first->load() == ResumedIn::own_turns; });
  if (pins_.empty()) return false;
  pins_[&kHandOver] = 1;
  return true;
}

void PinningLink::hand_over() { unpin(&kHandOver); }

}  // namespace processhub::runtime
