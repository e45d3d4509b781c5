#include "core/api/error_text.hpp"
#include "core/api/idempotency.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace processhub {

namespace {
constexpr char kUnitSeparator = '\x1f';  // invisible in a terminal
constexpr std::string_view kEndOfReason = ":\x1f ";

/// Only callers that send idempotency keys get these, so no older version sees them.
bool is_library_reason(std::string_view reason) { return reason == kKeyReused || reason == kKeyUnsupported; }
}  // namespace

/// A message that contains the separator itself gets an empty reason in front.
std::string error_text(const Error& error) {
  if (!error.answered && !is_library_reason(error.reason)) return error.message;
  if (error.reason.empty() && error.message.find(kEndOfReason) == std::string::npos) return error.message;
  auto text = error.reason;
  std::ranges::replace(text, kUnitSeparator, ' ');
  return text.append(kEndOfReason).append(error.message);
}

Error error_from_text(ErrorCode code, std::string text, bool answered) {
  const auto end = text.find(kEndOfReason);
  if (end == std::string::npos || !(answered || is_library_reason(text.substr(0, end))))
    return {code, std::move(text), answered};
  return {code, text.substr(end + kEndOfReason.size()), answered, text.substr(0, end)};
}

}  // namespace processhub
