// Classifies an Error, and joins its message and reason to one text, for call replies and for a durable
// child's record. Those have one text field, and a program that knows no reasons still shows "overdrawn: the
// balance is too low".
#pragma once

#include <string>

#include "processhub/result.hpp"

namespace processhub {

/// Between a worker and the cause of its crash, in the message of `worker_crashed`.
inline constexpr const char* kCrashedBecause = " crashed: ";

std::string error_text(const Error& error);
/// Only the error of a handler can have a reason.
Error error_from_text(ErrorCode code, std::string text, bool answered);

// The text of an exception may hold a password. So an error introduces it with fixed words, which mark it
// even after a program has copied it into an error of its own.
inline constexpr const char* kStepFailed = "step_failed";
/// "`who` threw an exception: `what`"
std::string exception_text(std::string_view who, std::string_view what);
/// `start_failed`, for a cause that a worker may have thrown.
Error start_failure(std::string_view why);
/// The error of a message to a child that is failed.
Error child_failure(ErrorCode code, std::string_view id, std::string_view why);
bool is_child_failure(const Error& error);
/// Its text has such a mark. Older nodes and stored journals lack some marks, so certain codes count too,
/// also after as_final().
bool may_quote_exception(const Error& error);
/// By its code, a retry may succeed. Over HTTP these are the statuses from 500.
bool is_passing(const Error& error);
/// The error as a result that never changes. Its code becomes its reason, so that no caller retries.
Error as_final(const Error& error);

}  // namespace processhub
