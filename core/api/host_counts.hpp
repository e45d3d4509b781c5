// HostCounts: the option hosts_per_type. A value, for any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "processhub/export.hpp"
#include "processhub/result.hpp"

namespace processhub {

struct HostCounts {
  std::uint32_t usual = 1;
  std::map<std::string, std::uint32_t, std::less<>> by_type{};

  /// "2", "model=4" or "2, model=4". No count may exceed `max_hosts`.
  PROCESSHUB_API static Result<HostCounts> parse(std::string_view text, std::uint32_t max_hosts);
  std::uint32_t of(std::string_view type) const {
    const auto found = by_type.find(type);
    return found != by_type.end() ? found->second : usual;
  }
};

}  // namespace processhub
