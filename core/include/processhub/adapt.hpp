// Macros that make a message or a field of a type that cannot be edited. Write them outside of all
// namespaces, before the type is first sent or handled. For a type without public members, specialize Codec
// (payload.hpp).
#pragma once

#include <string_view>

#include "processhub/payload.hpp"

/// PROCESSHUB_ADAPT(vendor::Gps, lat, lon) does what PROCESSHUB_FIELDS(lat, lon) would do inside the struct.
/// At most 64 members.
#define PROCESSHUB_ADAPT(Type, ...)                          \
  template <>                                                \
  struct processhub::detail::Adapted<Type> {                 \
    PROCESSHUB_DETAIL_CHECK_FIELDS(#__VA_ARGS__)             \
    static constexpr std::string_view kNames = #__VA_ARGS__; \
    PROCESSHUB_DETAIL_FIELDS_OF(__VA_ARGS__)                 \
  };

/// The same for PROCESSHUB_OMITTED.
#define PROCESSHUB_ADAPT_OMITTED(Type, ...)         \
  template <>                                       \
  struct processhub::detail::AdaptedOmitted<Type> { \
    PROCESSHUB_DETAIL_FIELDS_OF(__VA_ARGS__)        \
  };

/// The same for `using ph_answer = Answer;`: PROCESSHUB_ANSWER(Message, Answer).
#define PROCESSHUB_ANSWER(Message, ...)                \
  template <>                                          \
  struct processhub::detail::DeclaredAnswer<Message> { \
    using Type = __VA_ARGS__;                          \
  };

namespace processhub::detail {
template <class T>
struct AdaptedOmitted;
}  // namespace processhub::detail

#define PROCESSHUB_DETAIL_FIELDS_OF(...)                                                      \
  static auto fields([[maybe_unused]] auto& value) {                                          \
    return [&](auto&& use) -> decltype(auto) {                                                \
      return use(__VA_OPT__(PROCESSHUB_DETAIL_SCAN(PROCESSHUB_DETAIL_MEMBERS(__VA_ARGS__)))); \
    };                                                                                        \
  }

// "a, b" becomes "value.a, value.b". A macro cannot call itself, so each scan of the text adds one member.
#define PROCESSHUB_DETAIL_MEMBERS(first, ...) \
  value.first __VA_OPT__(, PROCESSHUB_DETAIL_MORE_MEMBERS PROCESSHUB_DETAIL_CALL(__VA_ARGS__))
#define PROCESSHUB_DETAIL_MORE_MEMBERS() PROCESSHUB_DETAIL_MEMBERS
#define PROCESSHUB_DETAIL_CALL ()
#define PROCESSHUB_DETAIL_SCAN(...) \
  PROCESSHUB_DETAIL_SCAN16(         \
      PROCESSHUB_DETAIL_SCAN16(PROCESSHUB_DETAIL_SCAN16(PROCESSHUB_DETAIL_SCAN16(__VA_ARGS__))))
#define PROCESSHUB_DETAIL_SCAN16(...) \
  PROCESSHUB_DETAIL_SCAN4(            \
      PROCESSHUB_DETAIL_SCAN4(PROCESSHUB_DETAIL_SCAN4(PROCESSHUB_DETAIL_SCAN4(__VA_ARGS__))))
#define PROCESSHUB_DETAIL_SCAN4(...) \
  PROCESSHUB_DETAIL_SCAN1(           \
      PROCESSHUB_DETAIL_SCAN1(PROCESSHUB_DETAIL_SCAN1(PROCESSHUB_DETAIL_SCAN1(__VA_ARGS__))))
#define PROCESSHUB_DETAIL_SCAN1(...) __VA_ARGS__
