// KeptBytes: immutable bytes that copies share, for a Result whose value points into them. Any thread. It is
// no std::shared_ptr because <memory> would slow down the compilation of every file that includes caller.hpp.
#pragma once

#include <string_view>
#include <utility>

#include "processhub/export.hpp"

namespace processhub::detail {

class PROCESSHUB_API KeptBytes {
 public:
  KeptBytes() = default;
  explicit KeptBytes(std::string_view bytes);
  KeptBytes(const KeptBytes& other) : shared_(other.shared_) {
    if (shared_ != nullptr) add_owner();
  }
  KeptBytes(KeptBytes&& other) noexcept : shared_(std::exchange(other.shared_, nullptr)) {}
  KeptBytes& operator=(KeptBytes other) noexcept {
    std::swap(shared_, other.shared_);
    return *this;
  }
  ~KeptBytes() {
    if (shared_ != nullptr) remove_owner();
  }

  std::string_view view() const;

 private:
  struct Shared;
  void add_owner() noexcept;
  void remove_owner() noexcept;
  Shared* shared_ = nullptr;
};

}  // namespace processhub::detail
