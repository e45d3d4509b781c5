// SharedHandle: a counted pointer to a value that only the library knows. Any thread. It is no
// std::shared_ptr because <memory> would slow down the compilation of every file that includes caller.hpp.
#pragma once

#include <utility>

#include "processhub/export.hpp"

namespace processhub::detail {

class PROCESSHUB_API SharedHandle {
 public:
  struct Value;

  SharedHandle() = default;
  /// It becomes the first owner.
  explicit SharedHandle(Value* value) : value_(value) {}
  SharedHandle(const SharedHandle& other) : value_(other.value_) {
    if (value_ != nullptr) add_owner();
  }
  SharedHandle(SharedHandle&& other) noexcept : value_(std::exchange(other.value_, nullptr)) {}
  SharedHandle& operator=(SharedHandle other) noexcept {
    std::swap(value_, other.value_);
    return *this;
  }
  ~SharedHandle() {
    if (value_ != nullptr) remove_owner();
  }

  Value* get() const { return value_; }

 private:
  void add_owner() noexcept;
  void remove_owner() noexcept;
  Value* value_ = nullptr;
};

}  // namespace processhub::detail
