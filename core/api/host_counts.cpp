#include "core/api/host_counts.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/text/strings.hpp"

namespace processhub {

namespace {

std::string_view without_outer_spaces(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

}  // namespace

Result<HostCounts> HostCounts::parse(std::string_view text, std::uint32_t max_hosts) {
  HostCounts counts;
  bool has_usual = false;
  while (!without_outer_spaces(text).empty()) {
    const auto item = text.substr(0, text.find(','));
    text.remove_prefix(std::min(item.size() + 1, text.size()));
    const auto equals = item.rfind('=');
    const bool has_type = equals != std::string_view::npos;
    const auto type = without_outer_spaces(item.substr(0, has_type ? equals : 0));
    const auto digits = without_outer_spaces(item.substr(has_type ? equals + 1 : 0));
    const auto refuse = [&](const std::string& wanted) {
      return Error{ErrorCode::invalid,
                   "expected " + wanted + ", not '" + shortened(without_outer_spaces(item)) + "'"};
    };
    std::uint32_t count = 0;
    const auto [end, error] = std::from_chars(digits.begin(), digits.end(), count);
    if (error != std::errc() || end != digits.end() || (has_type && type.empty()))
      return refuse("COUNT or TYPE=COUNT");
    if (count > max_hosts) return refuse("at most max_hosts (" + std::to_string(max_hosts) + ")");
    if (has_type ? !counts.by_type.emplace(type, count).second : std::exchange(has_usual, true))
      return refuse("one count for each type");
    if (!has_type) counts.usual = count;
  }
  return counts;
}

}  // namespace processhub
