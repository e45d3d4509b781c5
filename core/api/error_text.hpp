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

/// Its text may quote an exception, and so a password. This also recognizes an error that a handler has
/// passed on, or that as_final() has converted. Errors carry no flag for this, because they come from older
/// nodes and from stored journals.
bool may_quote_exception(const Error& error);
/// By its code, a retry may succeed. Over HTTP these are the statuses from 500.
bool is_passing(const Error& error);
/// The error as a result that never changes. Its code becomes its reason, so that no caller retries.
Error as_final(const Error& error);

}  // namespace processhub
