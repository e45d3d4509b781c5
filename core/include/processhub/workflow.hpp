// Workflows: coroutines that survive the death of their node. A workflow is a durable entity whose state is
// the journal of its steps. After each activation its function runs from the top, and finished steps return
// their stored results. See docs/guide/workflows.md.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <ranges>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "processhub/flow.hpp"
#include "processhub/worker.hpp"

namespace processhub {

inline constexpr std::uint32_t kMaxWorkflowSteps = 10'000;

/// Ends the open or next `sleep`, `receive` or cancellable step with the reason "cancelled". Cancels count as
/// one until the function has seen that.
struct CancelWorkflow {
  using ph_answer = void;
  PROCESSHUB_FIELDS()
};
/// Makes a blocked workflow try again, as `hubctl restart` does.
struct RetryWorkflow {
  using ph_answer = void;
  PROCESSHUB_FIELDS()
};

/// Waits for the output of a workflow, and starts none: `call<Receipt>(id, WorkflowResult{})`.
/// `no_such_child`: it has not been started, or is erased.
struct WorkflowResult {
  PROCESSHUB_FIELDS()
};

enum class WorkflowStatus : std::uint8_t {
  pending,  ///< it has signals, and has not been started
  running,  ///< also while it waits
  blocked,
  completed,
  failed,     ///< its function has returned an error
  cancelled,  ///< the same after a step was cancelled
};

/// The view of every workflow type, for find().
struct WorkflowView {
  WorkflowStatus status = WorkflowStatus::pending;
  std::string step{};  ///< that it waits for, or is blocked at
  std::uint32_t version = 0;
  std::chrono::sys_time<std::chrono::milliseconds> started{};
  std::string status_text{};  ///< from Steps::set_status()
  PROCESSHUB_FIELDS(status, step, version, started, status_text)
};

namespace detail {
template <class T>
Result<Bytes> stored_result(const T& value) {
  if constexpr (!IsResult<T>::value) {
    return processhub::encode_named(value);
  } else if (!value.ok()) {
    return value.error();
  } else if constexpr (std::is_void_v<typename T::value_type>) {
    return Bytes();
  } else {
    return detail::stored_result(*value);
  }
}

template <class Work, class... Item>
inline constexpr bool kTakesStopToken =
    !std::is_invocable_v<Work&, Item..., std::string_view> && !std::is_invocable_v<Work&, Item...>;

template <class Work, class... Item>
decltype(auto) do_work(Work& work, [[maybe_unused]] std::string_view key,
                       [[maybe_unused]] const std::stop_token& stop, Item&... item) {
  if constexpr (std::is_invocable_v<Work&, Item&..., std::string_view>) {
    return work(item..., key);
  } else if constexpr (std::is_invocable_v<Work&, Item&...>) {
    return work(item...);
  } else {
    static_assert(std::is_invocable_v<Work&, Item&..., std::string_view, std::stop_token>,
                  "the function of steps.run() takes nothing, or std::string_view key, or that key and a "
                  "std::stop_token; that of run_each() takes its item first");
    return work(item..., key, stop);
  }
}

template <class Work, class... Item>
using WorkResult =
    std::remove_cvref_t<decltype(detail::do_work(std::declval<Work&>(), {}, {}, std::declval<Item&>()...))>;

/// Work without a result cannot say whether it has given up, so it has if it was told to.
template <class Work, class... Item>
Result<Bytes> stored_result_of(Work& work, std::string_view key, const std::stop_token& stop, Item&... item) {
  static_assert(
      !std::is_same_v<WorkResult<Work, Item...>, Error>,
      "the function of a run returns only an Error: give it a return type, `[&]() -> ph::Result<T> {...}`");
  static_assert(!kIsTask<WorkResult<Work, Item...>>,
                "the function of a run is no coroutine: it may block instead");
  if constexpr (std::is_void_v<WorkResult<Work, Item...>>) {
    detail::do_work(work, key, stop, item...);
    if (kTakesStopToken<Work, Item&...> && stop.stop_requested()) return Error{};
    return Bytes();
  } else {
    return detail::stored_result(detail::do_work(work, key, stop, item...));
  }
}
}  // namespace detail

template <class T>
Flow<std::vector<T>> when_all(std::vector<Step<T>> steps);

/// The steps of one workflow. Each begins when it is created, so several can be open at once. A replay must
/// create the same steps in the same order, or the workflow is blocked. Names need not be unique. Only the
/// workflow's function may use it, and not the function of a `run`.
class Steps {
 public:
  explicit Steps(detail::StepLog& log) : log_(log) {}
  Steps(const Steps&) = delete;
  Steps& operator=(const Steps&) = delete;

  /// Such as "checkout/17".
  const std::string& id() const { return log_.id(); }
  /// Such as "17".
  std::string key() const { return id().substr(id().find('/') + 1); }
  /// Fixed at the start: the lowest WorkflowOptions::version among the members.
  std::uint32_t version() const { return log_.version(); }

  /// Who has sent the input.
  CallerInfo caller() const { return log_.caller(); }
  /// Who has sent the signal that the function has awaited last.
  CallerInfo signal_caller() const { return log_.signal_caller(); }
  /// Shows up to 255 bytes as `status_text` in the view. It is no step, so it may be added anywhere.
  void set_status(std::string_view text) { log_.set_status(text); }
  /// For a change of the steps at this place. False: this workflow had passed it, or an earlier place with
  /// this name, before the change.
  bool patched(std::string_view name) { return log_.patched(name); }

  /// Runs `work()`, `work(key)` or `work(key, stop_token)` on the pool for blocking work: at least once,
  /// always with the same idempotency key, and after all earlier results are saved. What it returns is the
  /// result, also an error. If it throws it is retried. The work starts when the flow next suspends, and the
  /// flow continues only when no `run` is open. So `work` may capture by reference the locals that stay alive
  /// and unchanged until then.
  template <class Work>
  [[nodiscard]] auto run(std::string_view name, Work&& work, StepOptions options = {}) {
    using Value = typename detail::ValueOf<detail::WorkResult<std::decay_t<Work>>>::Type;
    using Yielded = Result<Value>;
    auto step = begin_run<Value>(name, options,
                                 [shared = std::make_shared<std::decay_t<Work>>(std::forward<Work>(work))](
                                     std::string_view key, const std::stop_token& stop) {
                                   return detail::stored_result_of(*shared, key, stop);
                                 });
    if constexpr (detail::kCapturesReferences<Work>)
      return detail::BorrowingStep<Yielded>(std::move(step));
    else
      return detail::RunStep<Yielded>(std::move(step));
  }
  /// One `run` for a copy of each item, in parallel: `work(item)`, `work(item, key)` or `work(item, key,
  /// stop_token)`. They begin when this is awaited, which yields their results in the order of the items.
  template <std::ranges::input_range Items, class Work>
  [[nodiscard]] auto run_each(std::string_view name, const Items& items, Work&& work,
                              StepOptions options = {}) {
    using Item = std::ranges::range_value_t<Items>;
    using Shared = const std::decay_t<Work>;
    const auto shared = std::make_shared<Shared>(std::forward<Work>(work));
    std::vector<detail::StepWork> works;
    for (Item item : items)
      // NOLINTNEXTLINE(performance-inefficient-vector-operation): a range need not have a size
      works.emplace_back([shared, item = std::move(item)](std::string_view key, const std::stop_token& stop) {
        return detail::stored_result_of<Shared, const Item>(*shared, key, stop, item);
      });
    using Value = typename detail::ValueOf<detail::WorkResult<Shared, const Item>>::Type;
    return run_all<Value>(std::string(name), std::move(works), options);
  }
  /// A durable child, entity or workflow handles the message exactly once. It has no timeout.
  template <class R = detail::DeducedAnswer, class M>
  [[nodiscard]] Step<Result<detail::AnswerTo<R, M>>> call(std::string_view name, std::string_view to,
                                                          M&& message, CallStepOptions options = {}) {
    auto request = with_message(Kind::call, name, to, std::forward<M>(message));
    request.options.cancellable = options.cancellable;
    return {log_, std::move(request)};
  }
  /// The same without an answer. It need not be awaited.
  template <class M>
  Step<void> send(std::string_view name, std::string_view to, M&& message) {
    return {log_, with_message(Kind::send, name, to, std::forward<M>(message))};
  }
  /// Publishes when this step is saved. Durable subscriptions get the message exactly once, and other
  /// subscribers at most once. It need not be awaited.
  template <class M>
  Step<void> publish(std::string_view name, std::string_view topic, M&& message,
                     PublishOptions options = {}) {
    using Message = std::remove_cvref_t<M>;
    auto plain = processhub::encode<Message>(message);
    auto request = with_message(Kind::send, name, topic, std::forward<M>(message));
    request.message = detail::published_name<Message>();
    request.publication = {std::move(plain), options.reliable};
    return {log_, std::move(request)};
  }
  /// Its end is fixed when it is first reached. An error: the workflow is cancelled.
  [[nodiscard]] Step<Result<void>> sleep(std::string_view name, std::chrono::milliseconds duration) {
    return {log_, {.kind = Kind::sleep, .name = name, .delay = duration}};
  }
  template <class Rep, class Period>
  [[nodiscard]] Step<Result<void>> sleep(std::string_view name, std::chrono::duration<Rep, Period> duration) {
    return sleep(name, processhub::in_range(duration));
  }
  /// The next signal of this type, also one that came earlier. An error: `timeout`, or the workflow is
  /// cancelled.
  template <class Signal>
  [[nodiscard]] Step<Result<Signal>> receive(
      std::string_view name, std::optional<std::chrono::milliseconds> timeout = std::nullopt) {
    return {log_, {.kind = Kind::receive, .name = name, .message = message_name<Signal>(), .delay = timeout}};
  }
  template <class Signal, class Rep, class Period>
  [[nodiscard]] Step<Result<Signal>> receive(std::string_view name,
                                             std::chrono::duration<Rep, Period> timeout) {
    return receive<Signal>(name, std::optional(processhub::in_range(timeout)));
  }
  /// The index of the first of these receives, sleeps and calls to end. Await that step for its result, which
  /// may be a cancel. The others stay open, but a receive takes no signal until it is awaited again.
  template <class... Held>
  [[nodiscard]] Step<std::size_t> first_of(std::string_view name, Held&&... held) {
    static_assert(sizeof...(Held) > 0 && (std::is_lvalue_reference_v<Held> && ...),
                  "steps.first_of() takes steps that are held in variables");
    static_assert(
        !(detail::kIsRun<std::remove_cvref_t<Held>> || ...),
        "steps.first_of() takes no run, because the function continues only when each run has ended: "
        "give the run a timeout, or move it into a workflow of its own and call that");
    if (((held.log_ == nullptr) || ...)) throw std::logic_error("a Step is used after it was moved from");
    const std::array<std::uint32_t, sizeof...(Held)> members{held.position_...};
    return {log_, {.kind = Kind::first_of, .name = name, .members = members}};
  }
  [[nodiscard]] Step<std::chrono::system_clock::time_point> now(std::string_view name) {
    return {log_, {.kind = Kind::now, .name = name}};
  }
  /// From the system's generator; in the test kit, from its seed.
  [[nodiscard]] Step<std::uint64_t> random(std::string_view name) {
    return {log_, {.kind = Kind::random, .name = name}};
  }

 private:
  using Kind = detail::StepKind;

  template <class Value>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): it is moved
  Step<Result<Value>> begin_run(std::string_view name, StepOptions options, detail::StepWork work) {
    return {log_, {.kind = Kind::run, .name = name, .work = std::move(work), .options = options}};
  }
  /// Its frame must not name the type of a lambda, or g++ warns of its linkage.
  template <class Value>
  Flow<std::vector<Result<Value>>> run_all(std::string name, std::vector<detail::StepWork> works,
                                           StepOptions options) {
    std::vector<Step<Result<Value>>> open;
    open.reserve(works.size());
    for (auto& work : works) open.push_back(begin_run<Value>(name, options, std::move(work)));
    const auto all = processhub::when_all(std::move(open));
    co_return co_await all;
  }
  template <class M>
  static detail::StepRequest with_message(Kind kind, std::string_view name, std::string_view to,
                                          M&& message) {
    using Message = std::remove_cvref_t<M>;
    return {.kind = kind,
            .name = name,
            .to = to,
            .message = message_name<Message>(),
            .body = detail::encode_labelled<Message>(message)};
  }

  detail::StepLog& log_;
};

/// The results of steps that are open at once, in the same order.
template <class T>
Flow<std::vector<T>> when_all(std::vector<Step<T>> steps) {
  std::vector<T> results;
  results.reserve(steps.size());
  for (const auto& step : steps) results.push_back(co_await step);
  co_return std::move(results);
}
template <class T>
Flow<std::vector<T>> when_all(std::vector<detail::RunStep<T>> runs) {
  return processhub::when_all(
      std::vector<Step<T>>(std::move_iterator(runs.begin()), std::move_iterator(runs.end())));
}

namespace detail {

/// What the library knows of a workflow class. Immutable after registration.
struct WorkflowDefinition {
  struct Message {
    HandlerEntry handler{};                                   ///< without its function
    Result<Bytes> (*with_names)(std::string_view) = nullptr;  ///< decodes it, and encodes it for the journal
  };
  WorkflowOptions options{};
  Message input{};
  std::vector<Message> signal_types{};
  /// An error: the stored input does not fit. It throws what the factory throws.
  std::function<Result<Flow<Result<Bytes>>>(Steps&, const EncodedValue& input)> replay{};
  /// The stored output, as a handler would answer it.
  Result<Bytes> (*answer)(const EncodedValue& output, bool named) = nullptr;
};
PROCESSHUB_API WorkerClass workflow_class(std::string type, WorkflowDefinition definition);

template <class M, class Answer>
WorkflowDefinition::Message workflow_message() {
  return {{.name = std::string(message_name<M>()),
           .type = full_type_name<M>(),
           .check = &check_as<M>,
           .message_shape = &shape_of<M>,
           .answer_shape = &shape_of<Answer>},
          [](std::string_view body) { return detail::stored_result(processhub::decode<M>(body)); }};
}

template <class Function>
struct WorkflowSignature {};
template <class W, class Out, class In>
struct WorkflowSignature<Flow<Out> (W::*)(Steps&, In)> {
  using Message = std::remove_cvref_t<In>;
  using Answer = Out;
};
template <class W, class Out, class In>
struct WorkflowSignature<Flow<Out> (W::*)(Steps&, In) const>
    : WorkflowSignature<Flow<Out> (W::*)(Steps&, In)> {};

// g++ warns of this frame if the workflow is in an anonymous namespace.
#pragma GCC diagnostic push
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wsubobject-linkage"
#endif
template <class Output, class W, class Input>
Flow<Result<Bytes>> run_workflow(Steps& steps, std::unique_ptr<W> object, Result<Input> input) {
  const auto flow = object->run(steps, std::move(*input));
  if constexpr (std::is_void_v<Output>) {
    co_await flow;
    co_return Bytes();
  } else {
    const auto output = co_await flow;
    co_return detail::stored_result(output);
  }
}
#pragma GCC diagnostic pop

template <class W, class Factory>
std::unique_ptr<W> make_workflow(const Factory& factory) {
  if constexpr (requires {
                  { factory() } -> std::same_as<W>;
                }) {
    return std::unique_ptr<W>(new W(factory()));  // it need not be movable
  } else {
    static_assert(kMakes<Factory, W>,
                  "the factory of a workflow takes nothing, and returns W or std::unique_ptr<W>");
    std::unique_ptr<W> object = factory();
    if (!object) throw std::runtime_error("the factory returned null");
    return object;
  }
}

template <class W, class... Signals, class Factory>
WorkflowDefinition define_workflow(WorkflowOptions options, Factory factory) {
  using Signature = WorkflowSignature<decltype(&W::run)>;
  using Input = typename Signature::Message;
  using Value = typename ValueOf<typename Signature::Answer>::Type;
  static_assert(answers_as_declared<Signature>(),
                "a workflow returns another type than the ph_answer of its input");
  WorkflowDefinition all{
      options, detail::workflow_message<Input, Value>(), {detail::workflow_message<Signals, void>()...}};
  all.replay = [shared = std::make_shared<const Factory>(std::move(factory))](
                   Steps& steps, const EncodedValue& stored) -> Result<Flow<Result<Bytes>>> {
    auto input = detail::decode_stored<Input>(stored);
    if (!input.ok()) return input.error();
    return detail::run_workflow<typename Signature::Answer>(steps, detail::make_workflow<W>(*shared),
                                                            std::move(input));
  };
  all.answer = [](const EncodedValue& output, bool named) {
    const auto value = detail::decode_stored<Value>(output);
    return value.ok() ? detail::answer_of(value, named) : output.bytes;
  };
  return all;
}

}  // namespace detail

template <class W, class... Signals, class Factory>
// NOLINTNEXTLINE(performance-unnecessary-value-param): `type` is moved
WorkerTypes& WorkerTypes::workflow(std::string type, WorkflowOptions options, Factory factory) {
  constexpr bool has_run = requires { typename detail::WorkflowSignature<decltype(&W::run)>::Message; };
  static_assert(has_run, "a workflow class has one public function ph::Flow<Output> run(ph::Steps&, Input)");
  if (error_.empty() && (options.version == 0 || options.keep.count() < 0))
    error_ = "workflow type '" + type + "': its version must be at least 1, and keep must not be negative";
  if constexpr (has_run)
    add(detail::workflow_class(std::move(type),
                               detail::define_workflow<W, Signals...>(options, std::move(factory))));
  return *this;
}

template <class W, class... Signals>
WorkerTypes& WorkerTypes::workflow(std::string type, WorkflowOptions options) {
  constexpr bool can = std::is_default_constructible_v<W>;
  static_assert(can,
                "a workflow class has no default constructor: register a factory, "
                "types.workflow<W>(name, {}, [&] { return W{...}; })");
  if constexpr (can) workflow<W, Signals...>(std::move(type), options, [] { return W(); });
  return *this;
}

}  // namespace processhub
