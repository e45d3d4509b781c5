// OneOf: a value of one of many types, as a std::variant is. That one nests its alternatives, and costs the
// compiler the square of their number: much, for events, effects and messages.
// This one is flat. Its functions have the names of the standard's, and are found by their argument.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <new>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

namespace processhub {

namespace detail {
template <class T>
void move_to(void* to, void* from) noexcept {
  ::new (to) T(std::move(*std::launder(static_cast<T*>(from))));
}
template <class T>
void copy_to(void* to, const void* from) {
  ::new (to) T(*std::launder(static_cast<const T*>(from)));
}
template <class T>
void destroy(void* at) noexcept {
  std::launder(static_cast<T*>(at))->~T();
}
template <class R, class T, class F, class Place>
R call_with(F& function, Place* at) {
  return function(*std::launder(static_cast<T*>(at)));
}
}  // namespace detail

template <class First, class... Others>
class OneOf {
 public:
  static constexpr std::size_t kSize = 1 + sizeof...(Others);
  template <std::size_t I>
  using At = std::tuple_element_t<I, std::tuple<First, Others...>>;
  /// kSize: it is none of them.
  template <class T>
  static constexpr std::size_t kIndexOf = [] {
    constexpr bool same[] = {std::is_same_v<T, First>, std::is_same_v<T, Others>..., true};
    std::size_t index = 0;
    while (!same[index]) ++index;
    return index;
  }();

  OneOf() : OneOf(First{}) {}
  template <class T>
  requires(kIndexOf<std::remove_cvref_t<T>> < kSize)
      OneOf(T&& value)  // NOLINT(google-explicit-constructor,bugprone-forwarding-reference-overload)
      : index_(kIndexOf<std::remove_cvref_t<T>>) {
    ::new (place()) std::remove_cvref_t<T>(std::forward<T>(value));
  }
  OneOf(OneOf&& other) noexcept { take(other); }
  OneOf(const OneOf& other) : index_(other.index_) {
    static constexpr std::array kCopy{&detail::copy_to<First>, &detail::copy_to<Others>...};
    kCopy[index_](place(), other.place());
  }
  /// By value: what is assigned may be a part of this one.
  OneOf& operator=(OneOf other) noexcept {
    destroy();
    take(other);
    return *this;
  }
  ~OneOf() { destroy(); }

  std::size_t index() const { return index_; }

  /// Calls function(T&), which returns the same type for each T.
  template <class F>
  friend decltype(auto) visit(F&& function, OneOf& one) {
    using R = decltype(function(std::declval<First&>()));
    static constexpr std::array kCall{&detail::call_with<R, First, F, void>,
                                      &detail::call_with<R, Others, F, void>...};
    return kCall[one.index_](function, one.place());
  }
  template <class F>
  friend decltype(auto) visit(F&& function, const OneOf& one) {
    using R = decltype(function(std::declval<const First&>()));
    static constexpr std::array kCall{&detail::call_with<R, const First, F, const void>,
                                      &detail::call_with<R, const Others, F, const void>...};
    return kCall[one.index_](function, one.place());
  }
  template <class T>
  friend bool holds_alternative(const OneOf& one) {
    static_assert(kIndexOf<T> < kSize, "T is not an alternative of this OneOf");
    return one.index_ == kIndexOf<T>;
  }
  /// Null: it is of another type.
  template <class T>
  friend T* get_if(OneOf* one) {
    return holds_alternative<T>(*one) ? std::launder(static_cast<T*>(one->place())) : nullptr;
  }
  template <class T>
  friend const T* get_if(const OneOf* one) {
    return holds_alternative<T>(*one) ? std::launder(static_cast<const T*>(one->place())) : nullptr;
  }
  /// Throws if it is of another type.
  template <class T, class Self>
  requires std::is_same_v<std::remove_cvref_t<Self>, OneOf>
  friend auto& get(Self&& one) {
    if (!holds_alternative<T>(one)) throw std::bad_variant_access();
    return *get_if<T>(&one);
  }

 private:
  static_assert(kSize < 256 && std::is_nothrow_move_constructible_v<First> &&
                (std::is_nothrow_move_constructible_v<Others> && ...));

  void* place() { return bytes_.data(); }
  const void* place() const { return bytes_.data(); }
  void take(OneOf& other) noexcept {
    static constexpr std::array kMove{&detail::move_to<First>, &detail::move_to<Others>...};
    index_ = other.index_;
    kMove[index_](place(), other.place());
  }
  void destroy() noexcept {
    static constexpr std::array kDestroy{&detail::destroy<First>, &detail::destroy<Others>...};
    kDestroy[index_](place());
  }

  alignas(First) alignas(
      Others...) std::array<std::byte, std::max({sizeof(First), sizeof(Others)...})> bytes_;
  std::uint8_t index_;
};

}  // namespace processhub
