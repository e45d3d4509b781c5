// Counted: a value that is shared between threads and never changes, with the count of its owners beside it.
// A pointer to it is one word, where a shared_ptr takes two: each child has several.
#pragma once

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>
#include <utility>

namespace processhub::protocol {

template <class T>
struct Counted final : T, boost::intrusive_ref_counter<Counted<T>> {
  explicit Counted(T&& value) : T(std::move(value)) {}
};

template <class T>
using CountedPtr = boost::intrusive_ptr<const Counted<T>>;

template <class T>
CountedPtr<T> counted(T value) {
  return new Counted<T>(std::move(value));
}

}  // namespace processhub::protocol
