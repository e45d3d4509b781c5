// What a type contains, at any depth of fields and standard containers. For the headers that encode and
// decode.
#pragma once

#include <array>
#include <cstddef>
#include <iterator>
#include <string_view>
#include <type_traits>
#include <utility>

#include "processhub/payload.hpp"

namespace processhub::detail {

template <class... T>
struct TypeList {};
struct ListTypes {
  template <class... F>
  TypeList<F...> operator()(const F&...) const {
    return {};
  }
};

template <class T>
using FieldTypes = decltype(detail::fields_of(std::declval<T&>())(ListTypes()));

template <class T>
inline constexpr bool kIsStandard = full_type_name<T>().starts_with("std::");

/// Since C++26 an optional is a range too, but its form stays that of its value.
template <class T>
concept IsRange = requires(T& range) {
  std::begin(range);
}
&&!requires(T & optional) { optional.has_value(); };

/// A pair or a tuple, but not an array or a complex number.
template <class F>
concept IsTuple = kIsStandard<F> && requires {
  std::tuple_size<F>::value;
} && !requires {
  typename F::value_type;
};

/// The elements of an array, or the arguments of a template of the standard library.
template <class T>
struct ElementsOf : TypeList<> {};
template <class T, std::size_t kSize>
struct ElementsOf<T[kSize]> : TypeList<T> {};  // NOLINT(cppcoreguidelines-avoid-c-arrays): a user's field
template <class T, std::size_t kSize>
struct ElementsOf<std::array<T, kSize>> : TypeList<T> {};
template <template <class...> class Template, class... T>
requires kIsStandard<Template<T...>>
struct ElementsOf<Template<T...>> : TypeList<std::remove_cv_t<T>...> {
};

/// It is, or contains, a struct with PROCESSHUB_FIELDS, or a type whose Codec may turn it into one.
template <class T>
constexpr bool contains_fields() {
  if constexpr (HasFields<T> || HasCodec<T>)
    return true;
  else
    return []<class... E>(TypeList<E...>) { return (contains_fields<E>() || ...); }(ElementsOf<T>());
}

/// It is, or contains, a Table. One that lies deeper is saved as a part of the state.
template <class T, int kDepth = 0>
constexpr bool contains_table() {
  constexpr int kDeepest = 6;
  [[maybe_unused]] const auto any = []<class... E>(TypeList<E...>) {
    return (contains_table<E, kDepth + 1>() || ...);
  };
  if constexpr (requires { typename T::ph_is_table; })
    return true;
  else if constexpr (kDepth == kDeepest || HasCodec<T>)
    return false;
  else if constexpr (HasFields<T>)
    return any(FieldTypes<T>());
  else
    return any(ElementsOf<T>());
}

/// A decoded T may point into the bytes that it was decoded from. `kUnknown`: the answer for classes whose
/// fields cannot be seen, and for types that contain themselves.
template <class T, bool kUnknown, int kDepth = 0>
constexpr bool borrows_bytes() {
  constexpr int kDeepest = 8;
  if constexpr (std::is_same_v<T, std::string_view> || std::is_same_v<T, const char*> ||
                full_type_name<T>().starts_with("std::span<")) {
    return true;
  } else if constexpr (kDepth == kDeepest || std::is_pointer_v<T> || HasCodec<T> ||
                       (std::is_class_v<T> && !HasFields<T> && !kIsStandard<T>)) {
    return kUnknown;
  } else {
    const auto any = []<class... E>(TypeList<E...>) {
      return (borrows_bytes<E, kUnknown, kDepth + 1>() || ...);
    };
    if constexpr (HasFields<T>)
      return any(FieldTypes<T>());
    else
      return any(ElementsOf<T>());
  }
}

}  // namespace processhub::detail
