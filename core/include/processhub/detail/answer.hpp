// The type of a call's answer, and how its bytes become a Result. For the headers that make calls.
#pragma once

#include <string_view>
#include <type_traits>
#include <utility>

#include "processhub/detail/contents.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"

namespace processhub::detail {

/// The default for R in call<R>().
struct DeducedAnswer {};

template <class T>
struct ValueOf {
  using Type = T;
};
template <class T>
struct ValueOf<Result<T>> {
  using Type = T;
};

template <class R, class M>
struct CheckedAnswer {
  static_assert(
      !std::is_same_v<R, DeducedAnswer>,
      "the type of the answer is unknown: add `using ph_answer = R;` to the message, or write call<R>");
  using Type = std::conditional_t<std::is_same_v<R, DeducedAnswer>, int, R>;  // int: no further errors
};
template <class R, class M>
requires requires { typename DeclaredAnswer<M>::Type; }
struct CheckedAnswer<R, M> {
  using Type = typename ValueOf<typename DeclaredAnswer<M>::Type>::Type;
  static_assert(std::is_same_v<R, DeducedAnswer> || std::is_same_v<R, Type>,
                "call<R> asks for another type than the message's ph_answer: leave out <R>");
};

/// What call<R>(id, M) is answered with.
template <class R, class M>
using AnswerTo = typename CheckedAnswer<R, std::remove_cvref_t<M>>::Type;

struct ResultAccess {
  /// Unlike ok(), it is true for the report of a start or stop in which some children have failed.
  template <class T>
  static bool has_value(const Result<T>& result) {
    if constexpr (IsReport<T>) return result.has_value();
    return result.ok();
  }

  /// A failure that sets the flag when a program checks it.
  template <class T>
  static Result<T> watched(Error error, ReadFlag is_read) {
    return Result<T>(Failure(std::move(error), std::move(is_read)));
  }

  /// What make() returns is built in place, which saves a move for each answer.
  template <class Make>
  static auto of(const Make& make) {
    using T = decltype(make());
    struct Maker {
      const Make& make;
      operator T() const { return make(); }  // NOLINT(google-explicit-constructor)
    };
    return Result<T>(std::in_place, Maker{make});
  }

  /// The result owns a copy of the bytes, which the string_views of its value point into.
  template <class R>
  static Result<R> decode_keeping(std::string_view bytes) {
    KeptBytes kept(bytes);
    auto result = processhub::decode<R>(kept.view());
    result.kept_ = std::move(kept);
    return result;
  }
};

template <class R>
concept Borrows = std::is_class_v<R> && kMayBorrow<R> && borrows_bytes<R, true>();

template <class R>
concept HasViews = std::is_class_v<R> && kMayBorrow<R> && borrows_bytes<R, false>();
template <HasViews T>
inline constexpr bool kHasViews<T> = true;

template <class R>
Result<R> decode_owned(std::string_view bytes) {
  if constexpr (Borrows<R>)
    return ResultAccess::decode_keeping<R>(bytes);
  else
    return processhub::decode<R>(bytes);
}

/// An answer that is no R counts as `no_reply`, because the handler has run.
template <class R>
Result<R> decode_answer(const Result<Bytes>& answer) {
  if (!answer) return answer.error();
  auto value = detail::decode_owned<R>(*answer);
  if (!value.ok())
    return {ErrorCode::no_reply,
            "the message was handled, but its answer has an unexpected type: " + value.error().message};
  return value;
}

}  // namespace processhub::detail
