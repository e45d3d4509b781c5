// Asked<T>: what a worker has asked of its hub or of another child. It is under way when the call returns:
// co_await it, give it to then(), or drop it; then a failure is logged. Turns of that worker only; copies see
// the one answer. It ends with the worker.
#pragma once

#include <coroutine>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/detail/worker_link.hpp"
#include "processhub/export.hpp"
#include "processhub/result.hpp"

namespace processhub {

class WorkerContext;

namespace detail {

/// What is awaited. A start and a stop say themselves whether all went well: false as soon as one child
/// failed.
template <class T>
struct AnswerOf {
  using Type = Result<T>;
};
template <>
struct AnswerOf<StartResult> {
  using Type = StartResult;
};
template <>
struct AnswerOf<StopResult> {
  using Type = StopResult;
};

PROCESSHUB_API void report_unheard(WorkerContext& context, const Error& error);

template <class T>
class AskedState {
 public:
  using Answer = typename AnswerOf<T>::Type;

  explicit AskedState(WorkerContext& context) : context_(context) {}
  AskedState(const AskedState&) = delete;
  AskedState& operator=(const AskedState&) = delete;
  ~AskedState() {
    if (answer_ && !heard_ && !*answer_) report_unheard(context_, answer_->error());
  }

  bool ready() const { return answer_.has_value(); }
  /// As a turn of the worker.
  void finish(Answer answer) {
    answer_.emplace(std::move(answer));
    for (auto& [then, handler] : std::exchange(then_, {})) {
      if (was_undone(handler)) continue;
      continue_handler(handler);
      then(*answer_);
    }
    if (const auto waiting = std::exchange(waiting_, nullptr)) waiting.resume();
  }
  void then(std::function<void(const Answer&)> f) {
    heard_ = true;
    if (answer_) return f(*answer_);
    then_.push_back({std::move(f)});
  }
  void wait(std::coroutine_handle<> waiting) {
    heard_ = true;
    if (waiting_) return then([waiting](const Answer&) { waiting.resume(); });
    waiting_ = waiting;
  }
  Answer& answer() {
    heard_ = true;
    return *answer_;
  }

 private:
  struct Callback {
    std::function<void(const Answer&)> then{};
    std::uint64_t handler = current_handler();  ///< need not be the one that has asked
  };

  WorkerContext& context_;
  std::optional<Answer> answer_{};
  std::coroutine_handle<> waiting_{};
  std::vector<Callback> then_{};  ///< mostly none: a coroutine waits
  bool heard_ = false;            ///< somebody looked at the answer, or will
};

/// Refers to the state: what is awaited lives as long as the expression.
template <class T, bool kLast>
struct AskedAwait {
  using Answer = typename AskedState<T>::Answer;
  AskedState<T>& state;
  std::uint64_t handler = current_handler();

  bool await_ready() const noexcept { return state.ready(); }
  void await_suspend(std::coroutine_handle<> waiting) const { state.wait(waiting); }
  Answer await_resume() const {
    continue_handler(handler);
    if constexpr (kLast) return std::move(state.answer());
    return state.answer();
  }
};

}  // namespace detail

template <class T>
class Asked {
 public:
  /// Result<T>; for a start or stop StartResult or StopResult itself.
  using Answer = typename detail::AskedState<T>::Answer;
  using ph_resumes_in_turn = detail::KeepsHandler;

  explicit Asked(std::shared_ptr<detail::AskedState<T>> state) : state_(std::move(state)) {}

  bool ready() const { return state_->ready(); }
  /// Calls `f(const Answer&)` once, as a turn of this worker, or at once if the answer is there.
  template <class F>
  void then(F f) const {
    state_->then(std::move(f));
  }

  detail::AskedAwait<T, false> operator co_await() const& noexcept { return {*state_}; }
  detail::AskedAwait<T, true> operator co_await() && noexcept { return {*state_}; }

 private:
  std::shared_ptr<detail::AskedState<T>> state_;
};

}  // namespace processhub
