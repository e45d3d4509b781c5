// Finds the structs whose list of fields omits a member, which would silently arrive with its default value.
// C++20 cannot list members, so they are counted. In doubt a struct passes. For the registration of workers.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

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

/// A struct, and its list of fields.
struct IncompleteType {
  std::string_view name{};
  std::string_view fields{};
};

/// Collects them among the inspected types and all that those contain.
class IncompleteTypes {
 public:
  template <class T>
  void inspect() {
    if constexpr (HasFields<T>) {
      if (seen_.insert(full_type_name<T>()).second)
        inspect_struct<T>(FieldTypes<T>(), omitted_on_purpose<T>());
    } else if constexpr (requires { typename T::ph_is_table; }) {
      inspect_all(TypeList<typename T::key_type, typename T::mapped_type>());
    } else if constexpr (!HasCodec<T>) {
      inspect_all(ElementsOf<T>());
    }
  }
  std::vector<IncompleteType> take() { return std::move(found_); }
  /// Also on purpose.
  bool any_member_is_omitted() const { return omits_on_purpose_ || !found_.empty(); }

 private:
  template <class... T>
  void inspect_all(TypeList<T...>) {
    (inspect<T>(), ...);
  }
  template <class T, class... Field, class... Omitted>
  void inspect_struct(TypeList<Field...> fields, TypeList<Omitted...>) {
    if constexpr (has_other_members<T, Field..., Omitted...>())
      found_.push_back({full_type_name<T>(), field_names<T>()});
    if constexpr (sizeof...(Omitted) != 0) omits_on_purpose_ = true;
    inspect_all(fields);
  }

  std::set<std::string_view> seen_{};
  std::vector<IncompleteType> found_{};
  bool omits_on_purpose_ = false;
};

template <class... T>
const std::vector<IncompleteType>& incomplete_types_in() {
  static const auto found = [] {
    IncompleteTypes types;
    (types.inspect<T>(), ...);
    return types.take();
  }();
  return found;
}

PROCESSHUB_API std::string warning_about(const IncompleteType& type);

/// T contains, at any depth, a struct with a member that is not saved.
template <class T>
bool omits_members() {
  IncompleteTypes types;
  types.inspect<T>();
  return types.any_member_is_omitted();
}

}  // namespace processhub::detail
