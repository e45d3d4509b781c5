// when_all: awaits several calls, tasks or operations of a worker at once. Turns of that worker only.
#pragma once

#include <coroutine>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "processhub/task.hpp"

namespace processhub {

namespace detail {

template <class A>
concept Awaitable = ForeignAwaitable<A&> || requires {
  typename A::ph_resumes_in_turn;
} || requires(A& a) {
  detail::as_operation(a);
};

template <Awaitable A>
auto await_result(A& awaitable) {
  if constexpr (requires { detail::as_operation(awaitable); })
    return detail::as_operation(awaitable).operator co_await().await_resume();
  else if constexpr (requires { awaitable.operator co_await(); })
    return awaitable.operator co_await().await_resume();
  else
    return awaitable.await_resume();
}
template <class A>
using AwaitResult = decltype(detail::await_result(std::declval<A&>()));
template <class A>
using AwaitValue = std::conditional_t<std::is_void_v<AwaitResult<A>>, std::monostate, AwaitResult<A>>;

template <class A>
Task<AwaitValue<A>> await_value(A& awaitable) {
  // An awaiter may be usable only once, as an rvalue.
  constexpr bool is_awaiter = requires { awaitable.await_ready(); };
  using Operand = std::conditional_t<is_awaiter || kIsBorrowing<A>, A&&, A&>;
  if constexpr (std::is_void_v<AwaitResult<A>>) {
    co_await static_cast<Operand>(awaitable);
    co_return std::monostate();
  } else {
    co_return co_await static_cast<Operand>(awaitable);
  }
}

/// A task that runs from its construction on.
template <class T>
class RunningTask {
 public:
  struct End {
    using ph_resumes_in_turn = detail::KeepsHandler;
    const RunningTask* of;
    std::uint64_t handler = current_handler();

    bool await_ready() const noexcept { return of->handle_.done(); }
    void await_suspend(std::coroutine_handle<> waiting) const noexcept { of->task_.await_suspend(waiting); }
    void await_resume() const { continue_handler(handler); }
  };

  explicit RunningTask(Task<T> task)
      : task_(std::move(task)), handle_(task_.await_suspend(std::noop_coroutine())) {
    handle_.resume();
  }
  /// Awaiting it throws nothing.
  End end() const { return {this}; }
  T take() const { return task_.await_resume(); }

 private:
  Task<T> task_;
  std::coroutine_handle<> handle_;
};

template <class First, class... Others>
Task<std::tuple<AwaitValue<First>, AwaitValue<Others>...>> await_each(First& first, Others&... others) {
  RunningTask<AwaitValue<First>> head(detail::await_value(first));
  if constexpr (sizeof...(Others) == 0) {
    co_await head.end();
    co_return std::tuple<AwaitValue<First>>(head.take());
  } else {
    RunningTask<std::tuple<AwaitValue<Others>...>> tail(detail::await_each(others...));
    co_await head.end();
    co_await tail.end();
    std::tuple<AwaitValue<First>> value(head.take());
    co_return std::tuple_cat(std::move(value), tail.take());
  }
}

}  // namespace detail

/// Runs all of them at once, and yields their results in the same order, with std::monostate for a Task<>.
/// An error is a result like any other. If tasks throw, it throws the first of these exceptions in that
/// order, after all have ended.
template <class A>
Task<std::vector<detail::AwaitValue<A>>> when_all(std::vector<A> all) {
  std::vector<detail::RunningTask<detail::AwaitValue<A>>> running;
  running.reserve(all.size());
  for (auto& one : all) running.emplace_back(detail::await_value(one));
  for (const auto& one : running) co_await one.end();
  std::vector<detail::AwaitValue<A>> values;
  values.reserve(all.size());
  for (const auto& one : running) values.push_back(one.take());
  co_return std::move(values);
}

/// The same for different types: `const auto [price, stock] = co_await when_all(ask_price, ask_stock);`
template <class First, class Second, class... Others>
Task<std::tuple<detail::AwaitValue<First>, detail::AwaitValue<Second>, detail::AwaitValue<Others>...>>
when_all(First first, Second second, Others... others) {
  co_return co_await detail::await_each(first, second, others...);
}

}  // namespace processhub
