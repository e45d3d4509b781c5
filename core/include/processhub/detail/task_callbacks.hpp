// Callbacks that return a Task. A std::function<void()> would drop that Task before it has begun. So the
// callbacks of a worker spawn it, and other callbacks reject it.
#pragma once

#include <concepts>
#include <functional>
#include <type_traits>

namespace processhub {

template <class T>
class Task;

namespace detail {

template <class T>
inline constexpr bool kIsTask = false;
template <class T>
inline constexpr bool kIsTask<Task<T>> = true;

template <class F, class... Args>
concept ReturnsTask = std::invocable<F&, Args...> && kIsTask<std::invoke_result_t<F&, Args...>>;

/// A callback for the turns of a worker, which spawns the Task that `function` returns. Defined in task.hpp.
template <class... Args, class F>
std::function<void(const Args&...)> spawning(F function);

/// For a callback that no worker runs.
template <class F, class... Args>
constexpr void reject_task() {
  static_assert(!ReturnsTask<F, Args...>,
                "this function returns a Task, which would never run. In a worker, co_await or spawn() it; "
                "from another thread, pass the function to WorkerHandle::post()");
}

/// Selects the overload that only calls reject_task().
template <class F, class... Args>
concept RejectedTask = ReturnsTask<F, Args...>;

}  // namespace detail
}  // namespace processhub
