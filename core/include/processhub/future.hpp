// Future<T>: the answer to a request. Copyable; all copies see the one answer. Any thread.
// Inside a worker get() answers `would_block` at once unless the answer is there: use co_await or ctx().call.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>  // released programs may rely on it
#include <coroutine>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "processhub/detail/task_callbacks.hpp"
#include "processhub/result.hpp"

namespace processhub {

namespace detail {
/// True on a thread that is running a worker's turn.
PROCESSHUB_API bool inside_worker();

/// Sleeps while `word` has that value, at most until the deadline. It may return early.
PROCESSHUB_API void sleep_while(const std::atomic<std::uint32_t>& word, std::uint32_t value,
                                std::chrono::steady_clock::time_point deadline);
PROCESSHUB_API void wake_sleepers(const std::atomic<std::uint32_t>& word);

/// A hub's loop completes futures, and must not wait for a reader that has lost its processor. So only
/// callbacks need a lock.
template <class T>
class FutureState {
 public:
  using Callback = std::function<void(const Result<T>&)>;
  using Deadline = std::chrono::steady_clock::time_point;

  /// The first answer wins; later ones are ignored.
  void complete(Result<T>&& answer) {
    const auto before = flags_.fetch_or(kClaimed);
    if ((before & kClaimed) != 0) return;
    publish(answer);
    if ((before & kHasCallbacks) == 0) return;
    std::unique_lock lock(mutex_);
    const auto waiting = std::exchange(callbacks_, {});
    lock.unlock();
    for (const auto& callback : waiting) callback(*value_);
  }
  /// The same for threads that must not run users' callbacks: false, and `answer` untouched, if there are
  /// any.
  bool complete_quietly(Result<T>& answer) {
    for (std::uint32_t seen = 0; !flags_.compare_exchange_weak(seen, seen | kClaimed);)
      if ((seen & (kClaimed | kHasCallbacks)) != 0) return (seen & kClaimed) != 0;
    publish(answer);
    return true;
  }

  bool is_ready() const { return (flags_.load(std::memory_order_acquire) & kReady) != 0; }
  /// False: the deadline has passed first.
  bool wait_until(Deadline deadline) {
    while (!is_ready()) {
      if (deadline != Deadline::max() && std::chrono::steady_clock::now() >= deadline) return false;
      const auto flags = flags_.fetch_or(kHasSleepers) | kHasSleepers;
      if ((flags & kReady) == 0) sleep_while(flags_, flags, deadline);
    }
    return true;
  }
  /// False, and `callback` is untouched: the answer is ready.
  bool add_callback(Callback& callback) {
    if (const std::lock_guard lock(mutex_); (flags_.fetch_or(kHasCallbacks) & kClaimed) == 0) {
      callbacks_.push_back(std::move(callback));
      return true;
    }
    wait_until(Deadline::max());
    return false;
  }
  /// Only when it is ready.
  const Result<T>& value() const { return *value_; }

 private:
  static constexpr std::uint32_t kClaimed = 1;  ///< a thread has begun to store its answer
  static constexpr std::uint32_t kReady = 2;
  static constexpr std::uint32_t kHasSleepers = 4;
  static constexpr std::uint32_t kHasCallbacks = 8;

  void publish(Result<T>& answer) {
    try {
      value_.emplace(std::move(answer));
    } catch (...) {  // the future is claimed, so nobody else can complete it
      value_.emplace(Error{ErrorCode::unknown, "moving the answer into its future threw an exception"});
    }
    if ((flags_.fetch_add(kReady) & kHasSleepers) != 0) wake_sleepers(flags_);
  }

  std::atomic<std::uint32_t> flags_{0};
  std::optional<Result<T>> value_{};
  std::mutex mutex_{};
  std::vector<Callback> callbacks_{};
};

/// Resumes a coroutine of the program on the thread that completes the future.
template <class T>
class FutureAwait {
 public:
  explicit FutureAwait(std::shared_ptr<FutureState<T>> state) : state_(std::move(state)) {}
  FutureAwait(FutureAwait&&) noexcept = default;
  FutureAwait& operator=(FutureAwait&&) = delete;
  ~FutureAwait() {
    if (waiting_) waiting_->store(nullptr);  // the coroutine may be destroyed while it waits
  }

  bool await_ready() const noexcept { return false; }
  bool await_suspend(std::coroutine_handle<> waiting) {
    const auto state = state_;  // this object may be gone as soon as the callback is added
    waiting_ = std::make_shared<std::atomic<void*>>(waiting.address());
    typename FutureState<T>::Callback resume = [slot = waiting_](const Result<T>&) {
      if (void* address = slot->exchange(nullptr)) std::coroutine_handle<>::from_address(address).resume();
    };
    return state->add_callback(resume);
  }
  Result<T> await_resume() const { return state_->value(); }

 private:
  std::shared_ptr<FutureState<T>> state_;
  std::shared_ptr<std::atomic<void*>> waiting_{};
};

/// Where the answer of a call goes.
class CallSink {
 public:
  virtual ~CallSink() = default;
  /// False, and the answer untouched: users' callbacks would have to run, and may not on this thread; then it
  /// is called again on the callback pool. So a thread that waits for the answer is woken without a detour.
  virtual bool finish(Result<std::string>& answer, bool may_run_callbacks) = 0;
};
}  // namespace detail

/// A Future that was moved from is ready, with the error `invalid`.
template <class T>
class [[nodiscard]] Future {
 public:
  Future() : state_(std::make_shared<detail::FutureState<T>>()) {}
  /// A future that is complete from the start.
  explicit Future(Result<T> value) : Future() { state_->complete_quietly(value); }
  explicit Future(std::shared_ptr<detail::FutureState<T>> state) : state_(std::move(state)) {}

  bool ready() const { return !state_ || state_->is_ready(); }
  /// Waits for the answer. Every request has a deadline of its own, so this ends.
  Result<T> get() const {
    if (!state_) return moved_from();
    if (!ready() && detail::inside_worker())
      return {ErrorCode::would_block, "a worker must not wait for a future"};
    state_->wait_until(std::chrono::steady_clock::time_point::max());
    return state_->value();
  }
  /// The answer if it comes within `time`.
  template <class Rep, class Period>
  std::optional<Result<T>> wait_for(std::chrono::duration<Rep, Period> time) const {
    using Clock = std::chrono::steady_clock;
    if (ready()) return get();
    if (detail::inside_worker() || time.count() <= 0) return std::nullopt;
    // The clock would overflow with the max() of a duration.
    const bool is_endless = std::chrono::duration<double>(time) >= std::chrono::years(100);
    if (!state_->wait_until(is_endless ? Clock::time_point::max()
                                       : Clock::now() + std::chrono::ceil<Clock::duration>(time)))
      return std::nullopt;
    return state_->value();
  }
  /// Calls `callback` once with the answer: at once on this thread if it is there, else on the hub's callback
  /// pool.
  void then(std::function<void(const Result<T>&)> callback) const {
    if (!state_) return callback(moved_from());
    if (!state_->add_callback(callback)) callback(state_->value());
  }
  template <detail::RejectedTask<const Result<T>&> F>
  void then(F) const {
    detail::reject_task<F, const Result<T>&>();
  }
  /// Yields the Result<T>. A worker's Task continues as a turn of the worker, any other coroutine on the
  /// hub's callback pool. For Boost.Asio see <processhub/asio.hpp>.
  detail::FutureAwait<T> operator co_await() const {
    return detail::FutureAwait<T>(state_ ? state_ : Future(moved_from()).state_);
  }

 private:
  template <class U>
  friend class Promise;
  [[gnu::cold]] static Result<T> moved_from() { return {ErrorCode::invalid, "this Future was moved from"}; }
  std::shared_ptr<detail::FutureState<T>> state_;
};

/// The writing end. The first complete() wins; later ones are ignored.
template <class T>
class Promise {
 public:
  Future<T> future() const { return future_; }
  /// Both throw std::logic_error if this Promise was moved from.
  void complete(Result<T> value) const { state().complete(std::move(value)); }
  [[nodiscard]] bool complete_quietly(Result<T>& value) const { return state().complete_quietly(value); }

 private:
  detail::FutureState<T>& state() const {
    if (!future_.state_) throw std::logic_error("processhub: this Promise was moved from");
    return *future_.state_;
  }
  Future<T> future_{};
};

}  // namespace processhub
