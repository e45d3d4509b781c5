// Result<T>: a value or one Error. Nothing in the public API throws for a condition a caller can meet at
// run time; misuse of a Result (reading the value of a failure) is a logic error and throws.
#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "processhub/detail/kept_bytes.hpp"
#include "processhub/detail/lifetime_bound.hpp"
#include "processhub/detail/read_flag.hpp"
#include "processhub/export.hpp"
#include "processhub/fwd.hpp"

namespace processhub {

/// Why something failed. A code exists only where a caller can act on it. Values are part of the wire
/// protocol.
enum class ErrorCode : std::uint8_t {
  /// An argument, option or spec is wrong, or a limit is exceeded.
  invalid = 1,
  /// No child has this id.
  no_such_child = 2,
  /// A child with this id exists already.
  already_started = 3,
  /// The deadline passed before an answer came.
  timeout = 4,
  /// The node that had the request went down.
  node_down = 5,
  /// A mailbox, link or queue is full.
  overloaded = 6,
  /// This side of a network partition has no quorum.
  partitioned = 7,
  /// The child was moving, and the request could not follow it.
  moved = 8,
  /// The child, hub or client has stopped, or no node will run the child.
  stopped = 9,
  /// The connection, hub or worker ended while the request was in flight.
  unknown = 10,
  /// The handler threw an exception, or its host process died or exceeded a limit.
  worker_crashed = 11,
  /// A Reply or a completion callback was dropped, or the answer has another type or could not be sent.
  no_reply = 12,
  /// The worker has no handler for this message, or the fields do not fit.
  no_such_message = 13,
  /// A worker tried to wait for a Future, or the call closes a cycle of exclusive handlers.
  would_block = 14,
  /// The constructor or on_start threw, the type is unknown, or the child is quarantined.
  start_failed = 15,
  /// The start was undone because another child of the same request failed.
  rolled_back = 16,
  /// A client found no node, or a peer refused the name, options, key or request.
  refused = 17,
  /// The operating system, a file or the store failed.
  system = 18,
  /// The event queue is locked and discards events.
  discarded = 19,
};

PROCESSHUB_API std::string_view to_string(ErrorCode code);

/// What a failed call, cast or request says of the message.
enum class Delivered : std::uint8_t {
  no,       ///< no worker got it: it may be sent again
  yes,      ///< a worker got it, and did not answer or answered with an error
  unknown,  ///< it may have been handled
};
PROCESSHUB_API Delivered delivered(ErrorCode code);

/// One failure: a code for programs and one line for people.
struct Error {
  ErrorCode code = ErrorCode::unknown;
  std::string message{};
  /// It is what the handler of a call answered, whatever the code may mean elsewhere: the message was
  /// handled.
  bool answered = false;
  /// The application's own code, such as "overdrawn". Few of the library's errors have one;
  /// docs/reference/errors.md lists them.
  std::string reason{};

  /// An error for a handler to answer with.
  static Error of(std::string reason, std::string message, ErrorCode code = ErrorCode::invalid) {
    return {code, std::move(message), false, std::move(reason)};
  }
  const char* c_str() const PROCESSHUB_LIFETIMEBOUND { return message.c_str(); }
  friend bool operator==(const Error&, const Error&) = default;
};

inline Delivered delivered(const Error& error) {
  return error.answered ? Delivered::yes : delivered(error.code);
}

namespace detail {
struct ResultAccess;
struct NoBytes {};

/// The error in a Result.
class Failure {
 public:
  explicit Failure(Error error, ReadFlag is_read = {})
      : error_(std::move(error)), is_read_(std::move(is_read)) {}
  const Error& read() const {
    is_read_.set();
    return error_;
  }

 private:
  Error error_;
  ReadFlag is_read_;
};

/// A T could contain a string_view. Its fields are not inspected, because they may be incomplete here.
template <class T>
inline constexpr bool kMayBorrow =
    !std::is_same_v<T, std::string> &&
    (sizeof(T) >= sizeof(std::string_view) || !std::is_trivially_destructible_v<T>);

/// A T has string_views, which may point into its Result. answer.hpp, which can see the fields, sets it.
template <class T>
inline constexpr bool kHasViews = false;

/// A T has public members that own memory, such as a list that a loop could run over.
template <class T>
concept HasOwningMembers =
    !std::is_trivially_destructible_v<T> && (std::is_aggregate_v<T> || requires { T::ph_field_names(); });

/// A T reports on several children, some of which may have failed.
template <class T>
concept IsReport = std::is_same_v<T, StartResult> || std::is_same_v<T, StopResult>;

/// A U becomes a T that does not refer to it, as "ok" becomes a std::string.
template <class U, class T>
concept ConvertsToValue =
    !std::is_scalar_v<T> && !std::is_same_v<std::remove_cvref_t<U>, T> &&
    !std::is_same_v<std::remove_cvref_t<U>, Result<T>> && !std::is_same_v<std::remove_cvref_t<U>, Error> &&
    std::is_convertible_v<U, T> &&
    (!std::is_trivially_destructible_v<T> || std::is_trivially_destructible_v<std::remove_cvref_t<U>>);
}  // namespace detail

/// A value or an Error. If the value was decoded from an answer or a publication, its `string_view` fields
/// are valid as long as the Result, or a copy of it, exists.
///
/// A temporary Result returns its value or error, and no reference into itself.
template <class T>
class [[nodiscard]] Result {
 public:
  using value_type = T;

  // NOLINTNEXTLINE(google-explicit-constructor): returning a value is the common case
  Result(T value) : state_(std::in_place_index<0>, std::move(value)) {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  Result(Error error) : state_(std::in_place_index<1>, std::move(error)) {}
  Result(ErrorCode code, std::string message)
      : state_(std::in_place_index<1>, Error{code, std::move(message)}) {}

  template <detail::ConvertsToValue<T> U>
  // NOLINTNEXTLINE(google-explicit-constructor,bugprone-forwarding-reference-overload): `return "ok";`
  Result(U&& value) : state_(std::in_place_index<0>, std::forward<U>(value)) {}

  /// A start or stop is ok only if no child has failed. Otherwise error() names that child.
  bool ok() const& {
    if constexpr (detail::IsReport<T>) return has_value() && static_cast<bool>(**this);
    return has_value();
  }
  /// True if `*` and `->` give the outcome of each child, whether or not all went well.
  bool has_report() const requires detail::IsReport<T> { return has_value(); }
  explicit operator bool() const& requires(!std::is_same_v<T, bool>) { return ok(); }
  [[PROCESSHUB_VENDOR::unavailable(
      "a Result<bool> is no condition: write ok() for its success, or value() for its bool")]] explicit
  operator bool() const& requires std::is_same_v<T, bool>;
  /// States that a failure does not matter here. A workflow needs this to continue after a cancelled step.
  void ignore() const { static_cast<void>(has_value()); }

  T& value() & {
    if constexpr (detail::IsReport<T>)
      if (!ok()) throw_failure(error());
    return checked();
  }
  const T& value() const& { return const_cast<Result*>(this)->value(); }
  T value() && { return detached(std::move(value())); }
  T value() const&& { return detached(value()); }
  T& operator*() & { return checked(); }
  const T& operator*() const& { return const_cast<Result*>(this)->checked(); }
  T operator*() && { return detached(std::move(**this)); }
  T operator*() const&& { return detached(**this); }
  T* operator->() & { return &**this; }
  const T* operator->() const& { return &**this; }
  T* operator->() && requires(!detail::HasOwningMembers<T>) { return detached(&**this); }
  [[deprecated("-> on a temporary Result dangles in a loop or a reference: write .value().member")]] T*
      operator->() &&
      requires detail::HasOwningMembers<T> {
    return detached(&**this);
  }

  std::conditional_t<detail::IsReport<T>, Error, const Error&> error() const& {
    if constexpr (detail::IsReport<T>)
      if (has_value()) return (*this)->error();
    return failure();
  }
  Error error() const&& { return error(); }

 private:
  friend struct detail::ResultAccess;

  template <class Maker>
  Result(std::in_place_t, Maker maker) : state_(std::in_place_index<0>, maker) {}
  explicit Result(detail::Failure failure) : state_(std::move(failure)) {}

  bool has_value() const {
    if (state_.index() == 0) return true;
    std::get_if<1>(&state_)->read();
    return false;
  }
  T& checked() {
    if (!has_value()) throw_failure(failure());
    return *std::get_if<0>(&state_);
  }
  const Error& failure() const {
    if (has_value()) throw std::logic_error("processhub::Result: error() was called on a successful result");
    return std::get_if<1>(&state_)->read();
  }
  template <class Value>
  static Value&& detached(Value&& value) {
    static_assert(
        !detail::kHasViews<T>,
        "this value has a string_view, which may point into its Result: give the Result a name, and "
        "keep it as long as the value");
    return std::forward<Value>(value);
  }
  /// Apart, so that checked() is inlined.
  [[noreturn, gnu::cold]] static void throw_failure(const Error& error) {
    throw std::logic_error("processhub::Result: value() was called on a failed result: " + error.message);
  }
  using Kept = std::conditional_t<detail::kMayBorrow<T>, detail::KeptBytes, detail::NoBytes>;
  std::variant<T, detail::Failure> state_;
  [[no_unique_address]] Kept kept_{};  ///< what the value points into
};

/// Success without a value, or an Error.
template <>
class [[nodiscard]] Result<void> {
 public:
  using value_type = void;

  Result() = default;
  // NOLINTNEXTLINE(google-explicit-constructor)
  Result(Error error) : failure_(std::in_place, std::move(error)) {}
  Result(ErrorCode code, std::string message) : Result(Error{code, std::move(message)}) {}

  bool ok() const {
    if (!failure_) return true;
    failure_->read();
    return false;
  }
  explicit operator bool() const { return ok(); }
  /// As Result<T>::ignore().
  void ignore() const { static_cast<void>(ok()); }
  /// Throws std::logic_error for an error, as Result<T>::value() does.
  void value() const {
    if (!ok()) throw std::logic_error("processhub::Result: value() of a failure: " + failure().message);
  }
  const Error& error() const& { return failure(); }
  Error error() const&& { return failure(); }

 private:
  friend struct detail::ResultAccess;

  explicit Result(detail::Failure failure) : failure_(std::move(failure)) {}
  const Error& failure() const {
    if (ok()) throw std::logic_error("processhub::Result: error() was called on a successful result");
    return failure_->read();
  }
  std::optional<detail::Failure> failure_{};
};

}  // namespace processhub
