#include "core/api/error_text.hpp"
#include "core/api/idempotency.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace processhub {

namespace {
constexpr char kUnitSeparator = '\x1f';  // invisible in a terminal
constexpr std::string_view kEndOfReason = ":\x1f ";

/// Only callers that send idempotency keys get these, so no older version sees them.
bool is_library_reason(std::string_view reason) { return reason == kKeyReused || reason == kKeyUnsupported; }

constexpr std::string_view kThrew = " threw an exception: ";
constexpr std::string_view kCouldNotStart = "the worker could not start: ";

/// The text has `before`, one word, and `after`.
bool has_phrase(std::string_view text, std::string_view before, std::string_view after) {
  for (auto end = text.find(after); end != std::string_view::npos; end = text.find(after, end + 1)) {
    const auto begin = text.substr(0, end).rfind(before);
    if (begin != std::string_view::npos && text.find(' ', begin + before.size()) >= end) return true;
  }
  return false;
}

/// The last three are the words of every release for a crash, and for a child that has crashed too often.
bool has_mark(std::string_view text) {
  return text.find(kThrew) != std::string_view::npos || text.find(kCouldNotStart) != std::string_view::npos ||
         has_phrase(text, ", serial ", std::string(")") + kCrashedBecause) ||
         has_phrase(text, "child '", "' failed: ") || has_phrase(text, "entity '", "' failed: ");
}

/// Inverts as_final(). `invalid` for an error that was written for the caller.
ErrorCode code_before_final(const Error& error) {
  if (error.reason.empty()) return error.code;
  for (int number = 1; error.code == ErrorCode::invalid && number <= static_cast<int>(ErrorCode::discarded);
       ++number)
    if (const auto code = static_cast<ErrorCode>(number); error.reason == to_string(code)) return code;
  return ErrorCode::invalid;
}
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

std::string exception_text(std::string_view who, std::string_view what) {
  return std::string(who).append(kThrew).append(what);
}

Error start_failure(std::string_view why) {
  return {ErrorCode::start_failed, std::string(kCouldNotStart).append(why)};
}

Error child_failure(ErrorCode code, std::string_view id, std::string_view why) {
  return {code, "child '" + std::string(id) + "' failed: " + std::string(why)};
}

bool is_child_failure(const Error& error) {
  return !error.answered && has_phrase(error.message, "child '", "' failed: ");
}

bool may_quote_exception(const Error& error) {
  using enum ErrorCode;
  const auto code = code_before_final(error);
  return has_mark(error.message) || error.reason == kStepFailed || code == worker_crashed ||
         code == start_failed || code == system;
}

bool is_passing(const Error& error) {
  using enum ErrorCode;
  return std::ranges::count(std::array{invalid, no_such_message, refused, no_such_child, already_started},
                            error.code) == 0;
}

Error as_final(const Error& error) {
  if (!error.reason.empty() || error.code == ErrorCode::invalid) return error;
  return Error::of(std::string(to_string(error.code)), error.message);
}

}  // namespace processhub
