// Flow<T>, the coroutine of a workflow, and Step<T>, which it awaits. A part of workflow.hpp.
#pragma once

#include <coroutine>
#include <cstdint>
#include <exception>
#include <optional>
#include <stdexcept>
#include <type_traits>
#include <utility>

#include "processhub/detail/answer.hpp"
#include "processhub/detail/step_log.hpp"
#include "processhub/reply.hpp"

namespace processhub {

class Steps;
template <class T>
class Flow;

namespace detail {
struct FlowPromiseBase;
template <class T>
struct FlowAwait;

template <class T>
class StepAwait final : private StepReader {
 public:
  StepAwait(StepLog* log, std::uint32_t position) : log_(log), position_(position) {
    if (log == nullptr) throw std::logic_error("a Step is awaited after it was moved from");
  }
  bool await_ready() { return log_->take(position_, *this); }
  void await_suspend(std::coroutine_handle<> flow) { log_->suspend(position_, *this, flow); }
  T await_resume() {
    if constexpr (IsResult<T>::value)
      return std::move(result_);
    else if constexpr (!std::is_void_v<T>)
      return std::move(*result_);
  }

 private:
  using Value = typename ValueOf<T>::Type;
  Result<void> read(const EncodedValue& value) override {
    result_ = detail::decode_stored<Value>(value);
    return result_.ok() ? Result<void>() : result_.error();
  }
  void fail(Error error, ReadFlag is_read) override {
    result_ = ResultAccess::watched<Value>(std::move(error), std::move(is_read));
  }

  StepLog* log_;
  std::uint32_t position_;
  Result<Value> result_{Error{}};
};
}  // namespace detail

/// A step that has begun. Awaiting it yields its recorded result. A `run` must be awaited before its Step is
/// destroyed; a `sleep` or `receive` ends with its Step, and leaves a signal that nobody has read to the next
/// one.
template <class T>
class Step {
 public:
  Step(Step&& other) noexcept : log_(std::exchange(other.log_, nullptr)), position_(other.position_) {}
  Step& operator=(Step&& other) noexcept {
    std::swap(log_, other.log_);
    std::swap(position_, other.position_);
    return *this;
  }
  ~Step() {
    if (log_ != nullptr) log_->release(position_);
  }

 private:
  friend class Steps;
  friend struct detail::FlowPromiseBase;
  Step(detail::StepLog& log, detail::StepRequest request)
      : log_(&log), position_(log.begin(std::move(request))) {}

  detail::StepLog* log_;
  std::uint32_t position_;
};

namespace detail {

/// A run has this type, so that first_of() can reject it.
template <class T>
struct RunStep : Step<T> {
  explicit RunStep(Step<T> begun) : Step<T>(std::move(begun)) {}
};

/// A run whose work is an unnamed lambda that captures by reference. The work starts only when the flow
/// suspends, so this step must not leave the scope of those variables.
template <class T>
struct BorrowingStep {
  template <class Other>
  operator Step<Other>() && {  // NOLINT: only for the error
    static_assert(
        sizeof(Step<Other>) == 0,
        "this run would start after the variables that it captures by reference have changed or are "
        "gone: capture them by value in a named lambda, or use steps.run_each(name, items, work)");
    return std::move(step);
  }
  explicit BorrowingStep(Step<T> begun) : step(std::move(begun)) {}
  BorrowingStep(const BorrowingStep&) = delete;
  BorrowingStep& operator=(const BorrowingStep&) = delete;

  Step<T> step;
};

template <class S>
inline constexpr bool kIsRun = false;
template <class T>
inline constexpr bool kIsRun<RunStep<T>> = true;
template <class T>
inline constexpr bool kIsRun<BorrowingStep<T>> = true;

struct FlowPromiseBase {
  struct Final {
    bool await_ready() const noexcept { return false; }
    template <class P>
    std::coroutine_handle<> await_suspend(std::coroutine_handle<P> ended) const noexcept {
      return ended.promise().outer;
    }
    void await_resume() const noexcept {}
  };
  std::suspend_always initial_suspend() const noexcept { return {}; }
  Final final_suspend() const noexcept { return {}; }
  void unhandled_exception() { thrown = std::current_exception(); }

  template <class T>
  static StepAwait<T> await_transform(const Step<T>& step) {
    return {step.log_, step.position_};
  }
  template <class T>
  static StepAwait<T> await_transform(const RunStep<T>& run) {
    return await_transform(static_cast<const Step<T>&>(run));
  }
  template <class T>
  static StepAwait<T> await_transform(const BorrowingStep<T>& borrowing) {
    return await_transform(borrowing.step);
  }
  template <class T>
  static FlowAwait<T> await_transform(const Flow<T>& flow) {
    return FlowAwait<T>(flow);
  }
  template <class Other>
  static auto await_transform(const Other& /*unused*/) {
    static_assert(sizeof(Other) == 0,
                  "a workflow can await only its steps and other flows, because anything else would not be "
                  "replayed: do that work in steps.run(), or use steps.call() or steps.sleep()");
    return std::suspend_never();
  }

  std::coroutine_handle<> outer = std::noop_coroutine();
  std::exception_ptr thrown{};
  bool has_begun = false;
};

template <class T>
struct FlowPromise : FlowPromiseBase {
  auto get_return_object() { return std::coroutine_handle<FlowPromise>::from_promise(*this); }
  template <class U = T>  // for `co_return {};`
  void return_value(U&& given) {
    value.emplace(std::forward<U>(given));
  }
  T take() {
    if (thrown) std::rethrow_exception(thrown);
    if (!value) throw std::logic_error("a Flow has ended without co_return");
    return std::move(*value);
  }
  std::optional<T> value{};
};

template <>
struct FlowPromise<void> : FlowPromiseBase {
  auto get_return_object() { return std::coroutine_handle<FlowPromise>::from_promise(*this); }
  void return_void() {}
  void take() const {
    if (thrown) std::rethrow_exception(thrown);
  }
};

}  // namespace detail

/// The function of a workflow, or a part of it. It starts when it is awaited, and can await only steps and
/// other flows. It is replayed from the top after each activation, and destroyed whenever the workflow
/// becomes dormant, so the destructors of its locals must undo nothing.
template <class T = void>
class [[nodiscard]] Flow {
 public:
  using promise_type = detail::FlowPromise<T>;

  Flow(std::coroutine_handle<promise_type> handle) : handle_(handle) {}  // NOLINT: made by its promise
  Flow(Flow&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Flow& operator=(Flow&& other) noexcept {
    std::swap(handle_, other.handle_);
    return *this;
  }
  ~Flow() {
    if (handle_) handle_.destroy();
  }

 private:
  friend struct detail::FlowAwait<T>;
  std::coroutine_handle<promise_type> handle_;
};

namespace detail {

/// A flow that does not suspend returns here. Without optimisation, a symmetric transfer would use stack for
/// each flow of a replay.
template <class T>
struct FlowAwait {
  explicit FlowAwait(const Flow<T>& flow) : handle(flow.handle_) {
    if (!handle || std::exchange(handle.promise().has_begun, true))
      throw std::logic_error("a Flow can be awaited only once");
  }
  bool await_ready() const {
    handle.resume();
    return handle.done();
  }
  void await_suspend(std::coroutine_handle<> outer) const noexcept { handle.promise().outer = outer; }
  T await_resume() const { return handle.promise().take(); }

  std::coroutine_handle<FlowPromise<T>> handle;
};

}  // namespace detail
}  // namespace processhub
