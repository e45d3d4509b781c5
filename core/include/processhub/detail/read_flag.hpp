// ReadFlag: a flag that copies share. A workflow shares it with the Result of a failed step, to learn whether
// its function has read that Result. Any thread. Like KeptBytes, it does without <memory>.
#pragma once

#include <utility>

#include "processhub/export.hpp"

namespace processhub::detail {

class PROCESSHUB_API ReadFlag {
 public:
  /// No flag: set() does nothing.
  ReadFlag() = default;
  static ReadFlag create();
  ReadFlag(const ReadFlag& other) : shared_(other.shared_) {
    if (shared_ != nullptr) add_owner();
  }
  ReadFlag(ReadFlag&& other) noexcept : shared_(std::exchange(other.shared_, nullptr)) {}
  ReadFlag& operator=(ReadFlag other) noexcept {
    std::swap(shared_, other.shared_);
    return *this;
  }
  ~ReadFlag() {
    if (shared_ != nullptr) remove_owner();
  }

  void set() const {
    if (shared_ != nullptr) set_shared();
  }
  // Only of a flag from create().
  bool is_set() const;
  bool has_copies() const;

 private:
  struct Shared;
  void add_owner() noexcept;
  void remove_owner() noexcept;
  void set_shared() const noexcept;
  Shared* shared_ = nullptr;
};

}  // namespace processhub::detail
