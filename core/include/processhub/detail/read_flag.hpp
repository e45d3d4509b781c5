// ReadFlag: a flag that copies share. A workflow shares it with the Result of a failed step, to learn whether
// its function has read that Result. Any thread.
#pragma once

#include "processhub/detail/shared_handle.hpp"

namespace processhub::detail {

class PROCESSHUB_API ReadFlag {
 public:
  /// No flag: set() does nothing.
  ReadFlag() = default;
  static ReadFlag create();

  void set() const {
    if (shared_.get() != nullptr) set_shared();
  }
  // Only of a flag from create().
  bool is_set() const;
  bool has_copies() const;

 private:
  void set_shared() const noexcept;
  SharedHandle shared_{};
};

}  // namespace processhub::detail
