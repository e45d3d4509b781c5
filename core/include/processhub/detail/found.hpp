// Found<T>: the std::optional that lookup() returns. A temporary one behaves as a temporary Result does.
#pragma once

#include <optional>
#include <utility>

namespace processhub::detail {

template <class T>
struct Found : std::optional<T> {
  using Base = std::optional<T>;
  using Base::Base;
  Found(Base found) : Base(std::move(found)) {}  // NOLINT(google-explicit-constructor)

  T& value() & { return Base::value(); }
  const T& value() const& { return Base::value(); }
  T value() && { return std::move(Base::value()); }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T operator*() && { return std::move(value()); }
  T* operator->() & { return &value(); }
  const T* operator->() const& { return &value(); }
  [[deprecated("-> on a temporary dangles in a loop, a reference or a pointer: write .value().member")]] T*
  operator->() && {
    return &value();
  }
};

}  // namespace processhub::detail
