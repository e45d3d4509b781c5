// What connects a worker with other threads: WorkerHandle, WorkerCompletion and WorkerOperation.
// WorkerContext creates them, in handle(), completion() and blocking(). All stay safe to use after the worker
// has ended or moved.
#pragma once

#include <atomic>
#include <chrono>
#include <coroutine>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <type_traits>
#include <utility>

#include "processhub/detail/answer.hpp"
#include "processhub/detail/task_callbacks.hpp"
#include "processhub/detail/worker_link.hpp"
#include "processhub/result.hpp"

namespace processhub {

/// Lets any thread run a function as a turn of one worker object. It does not follow the child to its next
/// activation. The worker is not passivated while a copy exists.
class WorkerHandle {
 public:
  WorkerHandle() = default;
  explicit WorkerHandle(std::shared_ptr<detail::WorkerLink> link) : link_(std::move(link)) {}

  /// Never blocks. False, and `action` never runs: the worker has ended, is being moved, or has mailbox_limit
  /// functions waiting. A crash or a stop drops those that wait; a move with state runs them first.
  [[nodiscard]] bool post(std::function<void()> action) const {
    return link_ && action && link_->post(std::move(action));
  }
  /// The same for a function that returns a Task, which is spawned.
  template <detail::ReturnsTask F>
  [[nodiscard]] bool post(F action) const {
    return post(detail::spawning(std::move(action)));
  }
  bool ended() const { return !link_ || link_->ended(); }

 private:
  std::shared_ptr<detail::WorkerLink> link_{};
};

namespace detail {

/// Written by the thread that ends an operation, and read by the worker after its Wait has finished.
template <class T>
struct Outcome {
  std::optional<Result<T>> result{};
  std::exception_ptr thrown{};
  bool is_taken = false;  ///< a co_await has moved the value out
};

/// Shared by the copies of a WorkerCompletion.
template <class T>
class Completer {
 public:
  Completer(WaitPtr wait, std::shared_ptr<Outcome<T>> outcome)
      : wait_(std::move(wait)), outcome_(std::move(outcome)) {}
  Completer(const Completer&) = delete;
  Completer& operator=(const Completer&) = delete;
  ~Completer() {
    if (!done_) complete({ErrorCode::no_reply, "the completion callback was dropped without a call"});
  }
  void complete(Result<T> result) {
    if (done_.exchange(true)) return;
    outcome_->result.emplace(std::move(result));
    std::exchange(wait_, nullptr)->finish();
  }

 private:
  WaitPtr wait_;
  const std::shared_ptr<Outcome<T>> outcome_;
  std::atomic<bool> done_{false};
};

}  // namespace detail

/// The callback that ends an operation of ctx().completion(). Copyable; any thread. The first call counts.
template <class T>
class WorkerCompletion {
 public:
  explicit WorkerCompletion(std::shared_ptr<detail::Completer<T>> completer)
      : completer_(std::move(completer)) {}

  /// Takes a value, an Error or a Result.
  void operator()(Result<T> result) const { completer().complete(std::move(result)); }
  template <class U>
  requires(std::is_convertible_v<U, T> && !std::is_convertible_v<U, Result<T>>) void operator()(
      U&& value) const {
    completer().complete(T(std::forward<U>(value)));
  }
  void operator()() const requires std::is_void_v<T> { completer().complete({}); }

 private:
  detail::Completer<T>& completer() const {
    if (!completer_) throw std::logic_error("processhub: this WorkerCompletion was moved from");
    return *completer_;
  }
  std::shared_ptr<detail::Completer<T>> completer_;
};

/// Work that is under way on another thread. Await it once, in a Task of the worker that started it, for its
/// Result<T>. Another co_await yields `invalid` if the first still waits, or has moved the value out.
template <class T>
class [[nodiscard]] WorkerOperation {
 public:
  using ph_resumes_in_turn = detail::KeepsHandler;

  WorkerOperation(Result<detail::WaitPtr> wait, std::shared_ptr<detail::Outcome<T>> outcome)
      : wait_(wait ? std::move(*wait) : nullptr), outcome_(std::move(outcome)) {
    if (!wait) outcome_->result.emplace(wait.error());
  }
  WorkerOperation(WorkerOperation&&) noexcept = default;
  WorkerOperation& operator=(WorkerOperation&&) noexcept = default;
  ~WorkerOperation() = default;

  bool ready() const { return !wait_ || wait_->finished; }

  class Await {
   public:
    explicit Await(const WorkerOperation& operation) {
      if (operation.wait_ && operation.wait_->waiting) return;
      wait_ = operation.wait_;
      outcome_ = operation.outcome_;
    }
    Await(Await&&) noexcept = default;
    Await& operator=(Await&&) = delete;
    ~Await() {
      if (wait_) wait_->waiting = nullptr;  // a Task may be destroyed while it waits
    }
    bool await_ready() const noexcept { return !wait_ || wait_->finished; }
    void await_suspend(std::coroutine_handle<> waiting) const noexcept { wait_->waiting = waiting; }
    Result<T> await_resume() const {
      detail::continue_handler(handler_);
      if (wait_ && wait_->timed_out)
        return {ErrorCode::timeout, "the completion callback was not called in time"};
      if (!outcome_ || outcome_->is_taken)
        return {ErrorCode::invalid,
                "a WorkerOperation can be awaited only once, and not after it was moved from"};
      if (outcome_->thrown) std::rethrow_exception(outcome_->thrown);
      if (!detail::ResultAccess::has_value(*outcome_->result)) return outcome_->result->error();
      outcome_->is_taken = !std::is_void_v<T> && !std::is_trivially_copyable_v<T>;
      return std::move(*outcome_->result);
    }

   private:
    std::uint64_t handler_ = detail::current_handler();
    detail::WaitPtr wait_{};
    std::shared_ptr<detail::Outcome<T>> outcome_{};  ///< null: there is nothing to await
  };
  Await operator co_await() const noexcept { return Await(*this); }

 private:
  detail::WaitPtr wait_;  ///< null: it was refused
  std::shared_ptr<detail::Outcome<T>> outcome_;
};

namespace detail {

/// A closure that holds a reference has no standard layout. One that also owns something cannot be told from
/// other closures.
template <class F>
inline constexpr bool kCapturesReferences =
    std::is_class_v<F>&& std::is_trivially_copyable_v<F> && !std::is_standard_layout_v<F>;

template <bool kIsStored>
constexpr void reject_stored_borrowing() {
  static_assert(
      !kIsStored,
      "after an early return, this blocking function would use variables that are gone: await it at "
      "once, pass it to when_all(), or capture by value. If that cannot happen, co_await std::move(it)");
}

/// Blocking work that uses the variables of its coroutine. It cannot be awaited by name, because the
/// coroutine could return before that.
template <class T>
class [[nodiscard]] BorrowingOperation {
 public:
  using ph_resumes_in_turn = KeepsHandler;

  explicit BorrowingOperation(WorkerOperation<T> begun) : operation_(std::move(begun)) {}
  auto operator co_await() const noexcept { return operation_.operator co_await(); }
  template <class Other>
  operator WorkerOperation<Other>() && {  // NOLINT(google-explicit-constructor): only for the error
    detail::reject_stored_borrowing<sizeof(WorkerOperation<Other>) != 0>();
    return std::move(operation_);
  }

 private:
  WorkerOperation<T> operation_;
};
template <class A>
inline constexpr bool kIsBorrowing = false;
template <class T>
inline constexpr bool kIsBorrowing<BorrowingOperation<T>> = true;

/// `start` is not called if the operation is refused.
template <class T, class Start>
WorkerOperation<T> start_completion(WorkerLink& link, Start&& start,
                                    std::optional<std::chrono::milliseconds> timeout) {
  auto outcome = std::make_shared<Outcome<T>>();
  auto wait = link.begin_completion(timeout);
  if (wait) std::forward<Start>(start)(WorkerCompletion<T>(std::make_shared<Completer<T>>(*wait, outcome)));
  return {std::move(wait), std::move(outcome)};
}

/// T for a function that returns T or Result<T>.
template <class Work>
using WorkValue = typename ValueOf<std::remove_cvref_t<std::invoke_result_t<std::decay_t<Work>&>>>::Type;

template <class Work>
WorkerOperation<WorkValue<Work>> start_blocking(WorkerLink& link, Work&& work) {
  auto outcome = std::make_shared<Outcome<WorkValue<Work>>>();
  // Shared, because std::function cannot hold a function that can only be moved.
  auto wait =
      link.run_blocking([outcome, work = std::make_shared<std::decay_t<Work>>(std::forward<Work>(work))] {
        try {
          if constexpr (std::is_void_v<decltype((*work)())>) {
            (*work)();
            outcome->result.emplace();
          } else {
            outcome->result.emplace((*work)());
          }
        } catch (...) {
          outcome->thrown = std::current_exception();
        }
      });
  return {std::move(wait), std::move(outcome)};
}

}  // namespace detail

}  // namespace processhub
