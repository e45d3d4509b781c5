// Counted: a value that is shared between threads and never changes, with the count of its owners beside it.
// A pointer to it is one word, where a shared_ptr takes two: each child has several.
#pragma once

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>
#include <utility>

#include "core/base/pooled.hpp"

namespace processhub {

/// To any object that counts its owners: by this base, or by intrusive_ptr_add_ref() and _release().
template <class T>
using IntrusivePtr = boost::intrusive_ptr<T>;
template <class T>
using CountsOwners = boost::intrusive_ref_counter<T>;

template <class T>
struct Counted final : T, CountsOwners<Counted<T>>, Pooled<Counted<T>> {
  explicit Counted(T&& value) : T(std::move(value)) {}
};

template <class T>
using CountedPtr = IntrusivePtr<const Counted<T>>;

template <class T>
CountedPtr<T> counted(T value) {
  return new Counted<T>(std::move(value));
}

/// The same on the ordinary heap, for values that any thread creates for one message.
template <class T>
struct Boxed final : T, CountsOwners<Boxed<T>> {
  explicit Boxed(T&& value) : T(std::move(value)) {}
};
template <class T>
using BoxedPtr = IntrusivePtr<const Boxed<T>>;
template <class T>
BoxedPtr<T> boxed(T value) {
  return new Boxed<T>(std::move(value));
}

}  // namespace processhub
