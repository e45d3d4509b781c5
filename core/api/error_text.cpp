#include "core/api/error_text.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace processhub {

namespace {
constexpr char kUnitSeparator = '\x1f';  // invisible in a terminal
constexpr std::string_view kEndOfReason = ":\x1f ";
}  // namespace

/// A message that contains the separator itself gets an empty reason in front.
std::string error_text(const Error& error) {
  if (!error.answered || (error.reason.empty() && error.message.find(kEndOfReason) == std::string::npos))
    return error.message;
  auto text = error.reason;
  std::ranges::replace(text, kUnitSeparator, ' ');
  return text.append(kEndOfReason).append(error.message);
}

Error error_from_text(ErrorCode code, std::string text, bool answered) {
  const auto end = answered ? text.find(kEndOfReason) : std::string::npos;
  if (end == std::string::npos) return {code, std::move(text), answered};
  return {code, text.substr(end + kEndOfReason.size()), true, text.substr(0, end)};
}

}  // namespace processhub
