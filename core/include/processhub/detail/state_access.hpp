// Between the typed state of a worker class and the library, which fits a stored state to the class, and
// keeps the fields that the class does not know. Belongs to worker.hpp. Turns of the worker only.
#pragma once

#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "processhub/detail/restore.hpp"
#include "processhub/detail/table_storage.hpp"
#include "processhub/message.hpp"
#include "processhub/worker_base.hpp"

namespace processhub::detail {

/// What an older class does not know of a state stays with the worker, and goes back into what it saves: new,
/// old and new again loses nothing.
struct StateAccess {
  /// The stored state as its class can read it; nothing if it needs no change. Throws if it has data, and
  /// none of the fields of its class, or if the class could read it in two ways.
  PROCESSHUB_API static std::optional<Bytes> fit(ShapeOf shape, std::string_view stored);
  /// Throws if a field of the fitted state looks renamed.
  PROCESSHUB_API static void review(ShapeOf shape, std::string_view fitted);
  /// `came` was loaded; `understood` is the same state as this class writes it. It throws like review().
  PROCESSHUB_API static void loaded(Worker& worker, ShapeOf shape, std::string_view came, Bytes understood,
                                    std::unique_ptr<const Bytes> borrowed = {});
  /// Adds the unknown fields, and remembers the result for the next time.
  PROCESSHUB_API static Bytes complete(Worker& worker, ShapeOf shape, Bytes saved);
  /// Its structs are maps of their fields.
  PROCESSHUB_API static bool has_names(ShapeOf shape, std::string_view state);
  /// Some struct that is an array in `stored` has its names in `now`.
  PROCESSHUB_API static bool gains_names(std::string_view stored, std::string_view now);
  static bool keeps_named_fields(const Worker& worker) { return worker.newer_ && worker.newer_->is_named; }
};

/// The functions of WorkerClass for a class with state().
template <class W, class State>
struct TypedState {
  static constexpr ShapeOf kShape = &shape_of<State>;

  static State& of(Worker& worker) { return static_cast<W&>(worker).state(); }
  static std::optional<Bytes> fit(std::string_view stored) {
    return HasFields<State> && !ReadByFields<State> ? std::nullopt : StateAccess::fit(kShape, stored);
  }
  static State read(std::string_view bytes) {
    auto state = processhub::decode_state<State>(bytes);
    if (!state.ok()) throw std::invalid_argument(state.error().message);
    return std::move(*state);
  }

  static Bytes record(Worker& worker) {
    return StateAccess::complete(worker, kShape, processhub::encode_named(of(worker)));
  }
  static Bytes save(Worker& worker) {
    const UsesTableStorage tables(current_table_storage(), TableForm::complete);
    return record(worker);
  }
  static void load(Worker& worker, std::string_view stored) {
    const auto fitted = fit(stored);
    if (fitted) stored = *fitted;
    auto kept = borrows_bytes<State, false>() ? std::make_unique<const Bytes>(stored) : nullptr;
    auto& state = of(worker);
    state = read(kept ? *kept : stored);
    StateAccess::loaded(
        worker, kShape, stored,
        StateAccess::has_names(kShape, stored) ? processhub::encode_named(state) : processhub::encode(state),
        std::move(kept));
  }
  static void restore(Worker& worker, std::string_view snapshot) {
    auto earlier = read(snapshot);
    detail::restore(of(worker), earlier);
    if (StateAccess::keeps_named_fields(worker))
      StateAccess::loaded(worker, kShape, snapshot, processhub::encode_named(of(worker)));
  }
  static void merge(Worker& worker, std::string_view other) {
    const auto fitted = fit(other);
    if (fitted) other = *fitted;
    StateAccess::review(kShape, other);
    static_cast<W&>(worker).merge_state(read(other));
  }
  static Result<void> check(std::string_view stored, UnknownName unknown) try {
    const ReadsState reading(unknown);
    const auto fitted = fit(stored);
    if (fitted) stored = *fitted;
    if (const auto state = processhub::decode<State>(stored); !state.ok()) return state.error();
    StateAccess::review(kShape, stored);
    return {};
  } catch (const std::invalid_argument& refusal) {
    return {ErrorCode::no_such_message, refusal.what()};
  }
};

}  // namespace processhub::detail
