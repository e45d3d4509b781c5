// Classifies an Error, and joins its message and reason to one text, for call replies and for a durable
// child's record. Those have one text field, and a program that knows no reasons still shows "overdrawn: the
// balance is too low".
#pragma once

#include <string>

#include "processhub/result.hpp"

namespace processhub {

std::string error_text(const Error& error);
/// Only the error of a handler can have a reason.
Error error_from_text(ErrorCode code, std::string text, bool answered);

enum class ErrorClass : std::uint8_t {
  for_caller,    ///< its text was written for the caller
  of_delivery,   ///< such as a timeout
  of_exception,  ///< its text may quote an exception, and so a password
};
/// It also recognizes an error that a handler has passed on, or that as_final() has converted. Errors carry
/// no flag for this, because they come from older nodes and from stored journals.
ErrorClass classify(const Error& error);
/// The error as a result that never changes. Its code becomes its reason, so that no caller retries.
Error as_final(const Error& error);

}  // namespace processhub
