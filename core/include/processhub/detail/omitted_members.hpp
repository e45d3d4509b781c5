// Rejects the structs whose list of fields omits a member, which would silently arrive with its default
// value. C++20 cannot list members, so they are counted. In doubt a struct passes.
#pragma once

#include <cstddef>
#include <set>
#include <string_view>
#include <type_traits>
#include <utility>

#include "processhub/adapt.hpp"
#include "processhub/detail/contents.hpp"

namespace processhub::detail {

template <class U, class T, bool kBasesOnly>
inline constexpr bool kMayBeElement = !std::is_same_v<U, T> && (!kBasesOnly || std::is_base_of_v<U, T>);

/// Initializes any element of the aggregate T; with kBasesOnly, only a base class.
template <class T, bool kBasesOnly, std::size_t = 0>
struct AnyElement {
  template <class U, std::enable_if_t<kMayBeElement<U, T, kBasesOnly>, int> = 0>
  operator U() const&& {  // NOLINT(google-explicit-constructor): that is its purpose
    __builtin_unreachable();
  }
};

template <class T, bool kBasesOnly, std::size_t... kIndex>
constexpr bool takes_initializers(std::index_sequence<kIndex...>) {
  return requires { T{std::declval<AnyElement<T, kBasesOnly, kIndex>>()...}; };
}

template <class T, std::size_t kFound = 0>
constexpr std::size_t count_bases() {
  if constexpr (kFound < 4 && detail::takes_initializers<T, true>(std::make_index_sequence<kFound + 1>()))
    return count_bases<T, kFound + 1>();
  else
    return kFound;
}

template <class T>
constexpr auto omitted_on_purpose() {
  if constexpr (requires { sizeof(AdaptedOmitted<T>); })
    return decltype(AdaptedOmitted<T>::fields(std::declval<T&>())(ListTypes()))();
  else if constexpr (requires(const T& value) { value.ph_omitted(); })
    return decltype(std::declval<const T&>().ph_omitted()(ListTypes()))();
  else
    return TypeList<>();
}

/// T has more members than these.
template <class T, class... Listed>
constexpr bool has_other_members() {
  constexpr auto kMostPadded =
      (std::size_t{0} + ... + ((sizeof(Listed) + alignof(T) - 1) / alignof(T) * alignof(T)));
  // A C array would take an initializer for each of its elements.
  constexpr bool kCountable = std::is_aggregate_v<T> && !(std::is_array_v<Listed> || ...);
  if constexpr (!std::is_empty_v<T> && !std::is_polymorphic_v<T> && sizeof(T) > kMostPadded)
    return true;
  else if constexpr (kCountable)
    return detail::takes_initializers<T, false>(
        std::make_index_sequence<count_bases<T>() + sizeof...(Listed) - repeated_names(field_names<T>()) +
                                 1>());
  else
    return false;
}

template <class T>
constexpr bool has_unlisted_member() {
  return []<class... Field, class... Omitted>(TypeList<Field...>, TypeList<Omitted...>) {
    return has_other_members<T, Field..., Omitted...>();
  }(FieldTypes<T>(), omitted_on_purpose<T>());
}

/// Called wherever a struct is encoded or decoded.
template <class T>
constexpr void reject_omitted_members() {
  static_assert(
      !has_unlisted_member<T>(),
      "a struct (T) has a member that its list of fields omits, so it would be neither sent nor saved: "
      "list it, or name it in PROCESSHUB_OMITTED (PROCESSHUB_ADAPT_OMITTED for an adapted type)");
}

/// T contains, at any depth, a struct with a member that is not saved. `seen` ends the search in a type that
/// contains itself.
template <class T>
bool omits_members(std::set<std::string_view>& seen) {
  [[maybe_unused]] const auto any = [&]<class... E>(TypeList<E...>) {
    return (detail::omits_members<E>(seen) || ...);
  };
  if constexpr (HasFields<T>)
    return !std::is_same_v<decltype(omitted_on_purpose<T>()), TypeList<>> ||
           (seen.insert(full_type_name<T>()).second && any(FieldTypes<T>()));
  else if constexpr (requires { typename T::ph_is_table; })
    return any(TypeList<typename T::key_type, typename T::mapped_type>());
  else if constexpr (!HasCodec<T>)
    return any(ElementsOf<T>());
  else
    return false;
}

}  // namespace processhub::detail
