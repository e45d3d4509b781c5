// Coroutines inside a worker. A handler that returns Task<R> may co_await calls, sleeps, operations, futures,
// other tasks, and the awaitables of other libraries. It blocks no thread, and each part of it between two
// waits runs in a turn of the worker. When the worker stops or crashes, the coroutines that still wait are
// destroyed, with the destructors of their locals, before the worker is.
#pragma once

#include <atomic>
#include <coroutine>
#include <cstddef>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <tuple>
#include <utility>
#include <vector>

#include "processhub/detail/foreign_await.hpp"
#include "processhub/detail/task_callbacks.hpp"
#include "processhub/fwd.hpp"
#include "processhub/operation.hpp"

namespace processhub {

namespace detail {

enum class TaskOrigin : unsigned char {
  handler,
  spawned,
  background,  ///< spawned, and not expected to end: a move does not wait for it
};

/// The coroutines of one worker that nobody awaits. Turns of the worker only.
class TaskSet {
 public:
  /// A place in the set; left by its destructor.
  class Place {
   public:
    explicit Place(TaskSet& set) : set_(set), at_(set.places_.size()) { set.places_.push_back(this); }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    ~Place() {
      set_.places_[at_] = set_.places_.back();
      set_.places_[at_]->at_ = at_;
      set_.places_.pop_back();
    }
    std::coroutine_handle<> handle{};
    TaskOrigin origin = TaskOrigin::handler;

   private:
    TaskSet& set_;
    std::size_t at_;
  };

  TaskSet() = default;
  TaskSet(const TaskSet&) = delete;
  TaskSet& operator=(const TaskSet&) = delete;
  ~TaskSet() {
    while (!places_.empty()) places_.back()->handle.destroy();
  }
  std::size_t size() const { return places_.size(); }
  bool only_background() const {
    for (const auto* place : places_)
      if (place->origin != TaskOrigin::background) return false;
    return true;
  }
  bool has(TaskOrigin origin) const {
    for (const auto* place : places_)
      if (place->origin == origin) return true;
    return false;
  }
  void move_spawned_to_background() {
    for (auto* place : places_)
      if (place->origin == TaskOrigin::spawned) place->origin = TaskOrigin::background;
  }

 private:
  std::vector<Place*> places_{};
};

/// A coroutine that runs from the start and belongs to a TaskSet, its first argument. What it throws leaves
/// through whoever resumed it: the turn, which is then a crash.
struct RootTask {
  struct promise_type {
    template <class... Args>
    explicit promise_type(TaskSet& set, Args&&...) : place(set) {
      place.handle = std::coroutine_handle<promise_type>::from_promise(*this);
    }
    RootTask get_return_object() { return {&place}; }
    std::suspend_always initial_suspend() noexcept { return {}; }
#ifdef __clang__
    // If the last suspension point is optimized away, clang does not record that an exception has left the
    // coroutine, and destroy() then destroys its locals again.
    struct Destroy : std::suspend_always {
      void await_suspend(std::coroutine_handle<> ended) const noexcept { ended.destroy(); }
    };
    Destroy final_suspend() noexcept { return {}; }
#else
    std::suspend_never final_suspend() noexcept { return {}; }  // which destroys it
#endif
    void return_void() {}
    void unhandled_exception() { throw; }
    TaskSet::Place place;
  };
  TaskSet::Place* place = nullptr;
};

/// A future needs no relay: its answer is not written into the coroutine's frame.
template <class T>
WorkerOperation<T> as_operation(const Future<T>& future) {
  auto* link = current_worker_link();
  if (link == nullptr) throw std::logic_error("processhub: a Task can await a Future only inside a worker");
  return detail::start_completion<T>(
      *link, [&](WorkerCompletion<T> done) { future.then(std::move(done)); }, std::nullopt);
}

/// What a Task's promise does whatever its type.
struct TaskPromiseBase {
  struct Final {
    bool await_ready() const noexcept { return false; }
    template <class P>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<P> ended) const noexcept {
      auto& promise = ended.promise();
      return !promise.began_by_call || promise.arrives_second() ? promise.awaiting : std::noop_coroutine();
    }
    void await_resume() const noexcept {}
  };
  std::suspend_always initial_suspend() const noexcept { return {}; }
  Final final_suspend() const noexcept { return {}; }
  void unhandled_exception() { thrown = std::current_exception(); }
  template <class A>
  decltype(auto) await_transform(A&& awaitable) const {
    reject_stored_borrowing<std::is_lvalue_reference_v<A> && kIsBorrowing<std::remove_cvref_t<A>>>();
    if constexpr (requires { detail::as_operation(awaitable); })
      return detail::as_operation(awaitable);
    else if constexpr (ForeignAwaitable<A>)
      return ForeignAwait<A>(std::forward<A>(awaitable));
    else if constexpr (InTurnAwaitable<A>)
      return InTurnAwait<A>(std::forward<A>(awaitable));
    else
      return std::forward<A>(awaitable);
  }
  void rethrow() const {
    if (thrown) std::rethrow_exception(thrown);
  }
  /// For the end of the task and the suspension of its awaiter. Outside a worker they can be on two threads.
  bool arrives_second() noexcept { return has_arrived.exchange(true, std::memory_order_acq_rel); }

  static inline constinit thread_local unsigned nested_calls = 0;
  std::coroutine_handle<> awaiting{};
  std::exception_ptr thrown{};
  bool began_by_call = false;
  std::atomic<bool> has_arrived{false};
};

template <class T>
struct TaskPromise : TaskPromiseBase {
  auto get_return_object() { return std::coroutine_handle<TaskPromise>::from_promise(*this); }
  template <class U = T>  // for `co_return {};`
  void return_value(U&& v) {
    value.emplace(std::forward<U>(v));
  }
  T take() {
    rethrow();
    if (!value)
      throw std::logic_error(
          "a Task has ended without co_return; a Task<Result<void>> needs `co_return {};`");
    return std::move(*value);
  }
  std::optional<T> value{};
};

template <>
struct TaskPromise<void> : TaskPromiseBase {
  auto get_return_object() { return std::coroutine_handle<TaskPromise>::from_promise(*this); }
  void return_void() {}
  void take() const { rethrow(); }
};

[[noreturn, gnu::cold]] inline void throw_awaited_twice() {
  throw std::logic_error("a Task can be awaited only once, and not after it was moved from");
}

}  // namespace detail

/// A coroutine of a worker. It starts when it is awaited, or by being what a handler returns, or by
/// spawn(). Exceptions go to whoever awaits it. A second co_await throws std::logic_error.
template <class T = void>
class [[nodiscard]] Task {
 public:
  using promise_type = detail::TaskPromise<T>;
  using ph_resumes_in_turn = detail::KeepsHandler;

  Task(std::coroutine_handle<promise_type> handle) : handle_(handle) {}  // NOLINT: made by its promise
  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Task& operator=(Task&& other) noexcept {
    std::swap(handle_, other.handle_);
    return *this;
  }
  ~Task() {
    if (handle_) handle_.destroy();
  }

  /// Below -O2, g++ uses stack for each symmetric transfer, and a loop over tasks that never suspend would
  /// overflow it. So a task begins by a call, which returns. Only a deep recursion transfers.
  bool await_ready() const {
    constexpr unsigned kMostNestedCalls = 64;
    if (!handle_ || handle_.promise().began_by_call || handle_.promise().awaiting)
      detail::throw_awaited_twice();
    if (promise_type::nested_calls == kMostNestedCalls) return false;
    handle_.promise().began_by_call = true;
    ++promise_type::nested_calls;
    handle_.resume();
    --promise_type::nested_calls;
    return handle_.promise().has_arrived.load(std::memory_order_acquire);
  }
  std::coroutine_handle<> await_suspend(std::coroutine_handle<> awaiting) const noexcept {
    auto& promise = handle_.promise();
    promise.awaiting = awaiting;
    if (!promise.began_by_call) return handle_;
    return promise.arrives_second() ? awaiting : std::noop_coroutine();
  }
  T await_resume() const { return handle_.promise().take(); }

 private:
  std::coroutine_handle<promise_type> handle_;
};

namespace detail {
inline RootTask run_task(TaskSet&, Task<> task) { co_await task; }

/// As Worker::spawn(), in the worker whose turn the calling thread is in.
PROCESSHUB_API void spawn_in_turn(Task<> task);
/// Logs the error of a Task that nobody awaits.
PROCESSHUB_API void report_in_turn(const Error& error);

template <class T>
concept HasError = !std::is_void_v<T> && requires(const T& result) {
  Error(result.error());
};

template <class T>
Task<> await_keeping([[maybe_unused]] std::shared_ptr<const void> kept, Task<T> task) {
  const auto running = std::move(task);  // a local, so that it is destroyed before `kept`
  if constexpr (HasError<T>) {
    const auto result = co_await running;
    if (!result.ok()) detail::report_in_turn(result.error());
  } else {
    static_cast<void>(co_await running);
  }
}

/// A coroutine refers to the captures of its lambda, and to arguments that it takes by reference. So the Task
/// of this call keeps the function and its arguments.
template <class F, class... Args>
Task<> task_of_call(F function, Args... args) {
  const auto kept = std::make_shared<std::tuple<F, Args...>>(std::move(function), std::move(args)...);
  const auto call = [](F& f, Args&... arguments) { return f(std::move(arguments)...); };
  return detail::await_keeping(kept, std::apply(call, *kept));
}

template <class... Args, class F>
std::function<void(const Args&...)> spawning(F function) {
  // Shared, because a mutable lambda keeps its changes from one call to the next.
  return [shared = std::make_shared<F>(std::move(function))](const Args&... args) {
    const auto call = [shared](const Args&... kept) { return (*shared)(kept...); };
    detail::spawn_in_turn(detail::task_of_call(call, args...));
  };
}
}  // namespace detail

}  // namespace processhub
