// KeptBytes: immutable bytes that copies share, for a Result whose value points into them. Any thread.
#pragma once

#include <string_view>

#include "processhub/detail/shared_handle.hpp"

namespace processhub::detail {

class PROCESSHUB_API KeptBytes {
 public:
  KeptBytes() = default;
  explicit KeptBytes(std::string_view bytes);

  std::string_view view() const;

 private:
  SharedHandle shared_{};
};

}  // namespace processhub::detail
