// Asked<T>: what a worker has asked of its hub or of another child. It is under way when the call returns:
// co_await it, give it to then(), or drop it; then a failure is logged. Turns of that worker only; copies see
// the one answer. It ends with the worker.
#pragma once

#include <coroutine>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <type_traits>
#include <utility>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/detail/task_callbacks.hpp"
#include "processhub/detail/worker_link.hpp"
#include "processhub/export.hpp"
#include "processhub/payload.hpp"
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
    if (!ready() || heard_) return;
    if constexpr (IsReport<Answer>) {
      if (!answer()) detail::report_unheard(context_, answer().error());
    } else if (!answer().ok()) {
      detail::report_unheard(context_, answer().error());
    }
  }

  bool ready() const { return make_answer_ != nullptr; }
  /// As a turn of the worker.
  void finish(Answer answer) {
    answer_.emplace(std::move(answer));
    resume_readers([](const AskedState& state) { return *state.answer_; });
  }
  /// The bytes are kept, so each reader can have an answer of its own, even if it cannot be copied.
  template <Answer (*kDecode)(const Result<Bytes>&)>
  void finish(Result<Bytes>&& encoded) {
    encoded_.emplace(std::move(encoded));
    resume_readers([](const AskedState& state) { return kDecode(*state.encoded_); });
  }
  void then(std::function<void(const Answer&)> f) {
    heard_ = true;
    if (ready()) return f(answer());
    then_.push_back({std::move(f)});
  }
  void wait(std::coroutine_handle<> waiting) {
    heard_ = true;
    if (waiting_) return then([waiting](const Answer&) { waiting.resume(); });
    waiting_ = waiting;
  }
  /// It lives as long as this state.
  const Answer& answer() {
    if (!answer_) answer_.emplace(own_answer());
    heard_ = true;
    return *answer_;
  }
  Answer own_answer() {
    heard_ = true;
    return make_answer_(*this);
  }

 private:
  using MakeAnswer = Answer (*)(const AskedState&);
  struct Callback {
    std::function<void(const Answer&)> then{};
    std::uint64_t handler = current_handler();  ///< need not be the one that has asked
  };

  void resume_readers(MakeAnswer make_answer) {
    make_answer_ = make_answer;
    for (auto& [then, handler] : std::exchange(then_, {})) {
      if (detail::was_undone(handler)) continue;
      detail::continue_handler(handler);
      then(answer());
    }
    if (const auto waiting = std::exchange(waiting_, nullptr)) waiting.resume();
  }

  WorkerContext& context_;
  MakeAnswer make_answer_ = nullptr;  ///< null: no answer yet
  std::optional<Result<Bytes>> encoded_{};
  std::optional<Answer> answer_{};
  std::coroutine_handle<> waiting_{};
  std::vector<Callback> then_{};  ///< mostly none: a coroutine waits
  bool heard_ = false;            ///< somebody looked at the answer, or will
};

/// Refers to the state: what is awaited lives as long as the expression.
template <class T, bool kIsTemporary>
struct AskedAwait {
  using Answer = typename AskedState<T>::Answer;
  AskedState<T>& state;
  std::uint64_t handler = current_handler();

  bool await_ready() const noexcept { return state.ready(); }
  void await_suspend(std::coroutine_handle<> waiting) const { state.wait(waiting); }
  Answer await_resume() const {
    continue_handler(handler);
    if constexpr (kIsTemporary)
      return state.own_answer();
    else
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

  // All throw std::logic_error if this object was moved from.
  bool ready() const { return state().ready(); }
  /// Calls `f(const Answer&)` once, as a turn of this worker, or at once if the answer is there. If `f`
  /// returns a Task, that is spawned.
  template <class F>
  void then(F f) const {
    if constexpr (detail::ReturnsTask<F, const Answer&>)
      state().then(detail::spawning<Answer>(std::move(f)));
    else
      state().then(std::move(f));
  }

  detail::AskedAwait<T, false> operator co_await() const& { return {state()}; }
  detail::AskedAwait<T, true> operator co_await() && { return {state()}; }

 private:
  detail::AskedState<T>& state() const {
    if (!state_) throw std::logic_error("processhub: this Asked was moved from");
    return *state_;
  }
  std::shared_ptr<detail::AskedState<T>> state_;
};

}  // namespace processhub
