// Sets a worker's state back to an earlier value without replacing its parts, so that the references of
// suspended coroutines into it stay valid. Belongs to worker.hpp.
#pragma once

#include <iterator>
#include <stdexcept>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "processhub/detail/contents.hpp"

namespace processhub::detail {

/// Leaves `earlier` in an unspecified state. Throws if a part cannot be assigned.
template <class T>
void restore(T& live, T& earlier);

template <class T>
void restore_by_assignment([[maybe_unused]] T& live, [[maybe_unused]] T& earlier) {
  if constexpr (std::is_move_assignable_v<T>)
    live = std::move(earlier);
  else
    throw std::logic_error("a part of the state cannot be assigned");
}

/// For maps and sets with unique keys. A key may have been replaced by one that is only equivalent.
template <class T>
void restore_by_key(T& live, T& earlier) {
  for (auto at = live.begin(); at != live.end();) {
    bool stays = false;
    if constexpr (requires { typename T::mapped_type; }) {
      const auto was = earlier.find(at->first);
      stays = was != earlier.end() && processhub::encode(was->first) == processhub::encode(at->first);
      if (stays) detail::restore(at->second, was->second);
    } else {
      const auto was = earlier.find(*at);
      stays = was != earlier.end() && processhub::encode(*was) == processhub::encode(*at);
    }
    at = stays ? std::next(at) : live.erase(at);
  }
  live.merge(earlier);
}

template <class T>
void restore_by_position(T& live, T& earlier) {
  auto from = std::begin(earlier);
  for (auto to = std::begin(live); to != std::end(live) && from != std::end(earlier);)
    detail::restore(*to++, *from++);
  if constexpr (requires { live.pop_back(); }) {
    while (live.size() > earlier.size()) live.pop_back();
    for (; from != earlier.end(); ++from) {
      if constexpr (std::is_move_constructible_v<typename T::value_type>)
        live.push_back(std::move(*from));
      else
        detail::restore(live.emplace_back(), *from);
    }
  }
}

template <class... T>
void restore_standard(std::variant<T...>& live, std::variant<T...>& earlier) {
  if (live.index() != earlier.index()) return detail::restore_by_assignment(live, earlier);
  [&]<std::size_t... kAt>(std::index_sequence<kAt...>) {
    ((live.index() == kAt ? detail::restore(std::get<kAt>(live), std::get<kAt>(earlier)) : void()), ...);
  }
  (std::index_sequence_for<T...>());
}

inline void restore_standard(std::string& live, std::string& earlier) {
  if (live != earlier) live = earlier;
}

template <class T>
void restore_standard(T& live, T& earlier) {
  constexpr bool has_elements = requires { requires std::is_lvalue_reference_v<decltype(*live.begin())>; };
  constexpr bool is_tuple = requires { std::tuple_size<T>::value; };
  constexpr bool owns_one = requires { live.has_value(), *live; }
  || requires { live.release(), *live; };
  if constexpr (requires { typename T::insert_return_type; })
    detail::restore_by_key(live, earlier);
  else if constexpr (has_elements && (is_tuple || requires { live.pop_back(); }))
    detail::restore_by_position(live, earlier);
  else if constexpr (is_tuple)
    std::apply(
        [&](auto&... to) { std::apply([&](auto&... from) { (detail::restore(to, from), ...); }, earlier); },
        live);
  else if constexpr (owns_one)
    live&& earlier ? detail::restore(*live, *earlier) : detail::restore_by_assignment(live, earlier);
  else
    detail::restore_by_assignment(live, earlier);
}

template <class T>
void restore(T& live, T& earlier) {
  constexpr bool is_open = !std::is_const_v<T> && !HasCodec<T>;
  if constexpr (requires { ph_restore(live, earlier); })
    ph_restore(live, earlier);
  else if constexpr (is_open && HasFields<T>)
    detail::fields_of(live)([&](auto&&... to) {
      detail::fields_of(earlier)([&](auto&&... from) { (detail::restore(to, from), ...); });
    });
  else if constexpr (is_open && std::is_array_v<T>)
    detail::restore_by_position(live, earlier);
  else if constexpr (is_open && kIsStandard<T>)
    detail::restore_standard(live, earlier);
  else
    detail::restore_by_assignment(live, earlier);
}

}  // namespace processhub::detail
