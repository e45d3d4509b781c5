// ForeignAwait: makes another library's awaitable resume a Task as a turn of its worker. The awaitable is not
// given the Task's handle, but that of a relay, which any thread may resume. InTurnAwait does less for an
// awaitable that only the worker's own code resumes. With both, the Task continues as its own handler.
// Belongs to task.hpp.
#pragma once

#include <atomic>
#include <coroutine>
#include <type_traits>
#include <utility>

#include "processhub/detail/worker_link.hpp"
#include "processhub/trace.hpp"

namespace processhub::detail {

/// The awaiter that co_await would use.
template <class A>
decltype(auto) awaiter_of(A&& awaitable) {
  if constexpr (requires { std::forward<A>(awaitable).operator co_await(); })
    return std::forward<A>(awaitable).operator co_await();
  else if constexpr (requires { operator co_await(std::forward<A>(awaitable)); })
    return operator co_await(std::forward<A>(awaitable));
  else
    return (awaitable);
}

template <class A>
concept ResumesInTurn = requires {
  typename std::remove_cvref_t<A>::ph_resumes_in_turn;
};

template <class A>
inline constexpr bool kIsNeverResumed = std::is_same_v<std::remove_cvref_t<A>, std::suspend_always>;

template <class A>
concept TakesAnyHandle = requires(A&& awaitable, std::coroutine_handle<> handle) {
  detail::awaiter_of(std::forward<A>(awaitable)).await_suspend(handle);
};

template <class A>
concept ForeignAwaitable = !ResumesInTurn<A> && !kIsNeverResumed<A> && TakesAnyHandle<A>;

template <class A>
concept InTurnAwaitable =
    ResumesInTurn<A> && !std::is_same_v<typename std::remove_cvref_t<A>::ph_resumes_in_turn, KeepsHandler> &&
    requires(A && awaitable) {
  detail::awaiter_of(std::forward<A>(awaitable)).await_ready();
};

/// The handler and trace of a coroutine that the code of another handler may resume.
class SuspendedHandler {
 public:
  bool is_current() const { return handler_ == current_handler(); }
  /// Afterwards the calling code continues as its own handler. The coroutine may destroy this object.
  [[gnu::noinline]] void resume(std::coroutine_handle<> waiting) const {
    const auto outer = current_handler();
    const TraceScope scope(trace_);
    continue_handler(handler_);
    try {
      waiting.resume();
    } catch (...) {
      continue_handler(outer);
      throw;
    }
    continue_handler(outer);
  }

 private:
  std::uint64_t handler_ = current_handler();
  Trace trace_ = present_trace();
};

/// It begins like a coroutine's frame, with the two functions that a std::coroutine_handle calls. So does the
/// frame of std::noop_coroutine. A real coroutine would cost an allocation.
class Relay {
 public:
  explicit Relay(std::atomic<ResumedIn>& of_type) : of_type_(&of_type) {}
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;
  ~Relay() {
    if (!wait_) return;
    wait_->waiting = nullptr;
    wait_->abandon();
  }

  /// The handle for the awaitable. Outside of a worker there are no turns, and it is `waiting` itself.
  std::coroutine_handle<> begin(std::coroutine_handle<> waiting) {
    auto* link = current_worker_link();
    if (link == nullptr) return waiting;
    wait_ = link->begin_foreign(*of_type_);
    wait_->waiting = waiting;
    return std::coroutine_handle<>::from_address(this);
  }

  /// While it lives, the awaitable's await_suspend runs. An operation that ends at once says nothing about
  /// where the others of its type end.
  class Suspending {
   public:
    explicit Suspending(const Relay& relay) : outer_(std::exchange(suspending_, &relay)) {}
    Suspending(const Suspending&) = delete;
    Suspending& operator=(const Suspending&) = delete;
    ~Suspending() { suspending_ = outer_; }

   private:
    const Relay* outer_;
  };

 private:
  static void resume(Relay* relay) {
    if (const auto waiting = relay->arrive()) relay->handler_.resume(waiting);
  }
  static void destroy(Relay* relay) { WaitPtr(relay->wait_)->abandon(); }

  /// Returns the coroutine if it may continue on this thread.
  std::coroutine_handle<> arrive() {
    const auto wait = wait_;  // this object may be gone once the wait has ended
    if (!wait->in_turn()) {
      of_type_->store(ResumedIn::other_threads);
      wait->finish();
      return nullptr;
    }
    if (auto unknown = ResumedIn::nothing_yet; suspending_ != this)
      of_type_->compare_exchange_strong(unknown, ResumedIn::own_turns);
    wait->abandon();
    return wait->waiting;
  }

  static inline constinit thread_local const Relay* suspending_ = nullptr;

  [[maybe_unused]] void (*resume_)(Relay*) = &resume;
  [[maybe_unused]] void (*destroy_)(Relay*) = &destroy;
  std::atomic<ResumedIn>* of_type_;
  WaitPtr wait_{};
  SuspendedHandler handler_{};
};

template <class A>
inline std::atomic<ResumedIn> resumptions_of{ResumedIn::nothing_yet};

/// Refers to the awaitable, which lives as long as the co_await expression.
template <class A>
class ForeignAwait {
 public:
  explicit ForeignAwait(A&& awaitable) : awaiter_(detail::awaiter_of(std::forward<A>(awaitable))) {}

  bool await_ready() { return static_cast<bool>(awaiter_.await_ready()); }
  auto await_suspend(std::coroutine_handle<> waiting) {
    const Relay::Suspending suspending(relay_);
    return awaiter_.await_suspend(relay_.begin(waiting));
  }
  decltype(auto) await_resume() { return awaiter_.await_resume(); }

 private:
  Relay relay_{resumptions_of<std::remove_cvref_t<A>>};  // first, because the awaiter's destructor may cancel
  decltype(awaiter_of(std::declval<A>())) awaiter_;
};

/// Like Relay, it begins like a coroutine's frame. It pins nothing.
struct InTurnRelay {
  /// Within one handler this is a tail call, so that a loop of symmetric transfers uses no stack.
  void (*resume)(InTurnRelay*) = [](InTurnRelay* relay) {
    relay->resume = nullptr;  // a handle that is kept is done() from now on
    if (relay->handler.is_current()) return relay->waiting.resume();
    relay->handler.resume(relay->waiting);
  };
  void (*destroy)(InTurnRelay*) = [](InTurnRelay* relay) { relay->waiting.destroy(); };
  std::coroutine_handle<> waiting{};
  SuspendedHandler handler{};
};

/// Refers to the awaitable, as ForeignAwait does.
template <class A>
class InTurnAwait {
 public:
  explicit InTurnAwait(A&& awaitable) : awaiter_(detail::awaiter_of(std::forward<A>(awaitable))) {}

  bool await_ready() { return static_cast<bool>(awaiter_.await_ready()); }
  template <class Promise>
  auto await_suspend(std::coroutine_handle<Promise> waiting) {
    relay_.waiting = waiting;
    return awaiter_.await_suspend(std::coroutine_handle<Promise>::from_address(&relay_));
  }
  decltype(auto) await_resume() { return awaiter_.await_resume(); }

 private:
  InTurnRelay relay_{};
  decltype(awaiter_of(std::declval<A>())) awaiter_;
};

}  // namespace processhub::detail
