// Turns the bytes of a call's answer into its Result<R>. For the headers that make calls.
#pragma once

#include <type_traits>
#include <utility>

#include "processhub/detail/contents.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"

namespace processhub::detail {

struct ResultAccess {
  /// The result owns a copy of the bytes, which the string_views of its value point into.
  template <class R>
  static Result<R> decode_keeping(const Bytes& bytes) {
    KeptBytes kept(bytes);
    auto result = decode<R>(kept.view());
    result.kept_ = std::move(kept);
    return result;
  }
};

template <class R>
concept Borrows = std::is_class_v<R> && kMayBorrow<R> && borrows_bytes<R, true>();

template <class R>
Result<R> decode_owned(const Bytes& bytes) {
  if constexpr (Borrows<R>)
    return ResultAccess::decode_keeping<R>(bytes);
  else
    return decode<R>(bytes);
}

/// An answer that is no R counts as `no_reply`, because the handler has run.
template <class R>
Result<R> decode_answer(const Result<Bytes>& answer) {
  if (!answer) return answer.error();
  auto value = decode_owned<R>(*answer);
  if (!value)
    return {ErrorCode::no_reply, "handled, but the answer is another one: " + value.error().message};
  return value;
}

}  // namespace processhub::detail
