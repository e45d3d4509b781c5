// The message and the reason of an Error as one text, for call replies and for a durable child's record.
// Those have one text field, and a program that knows no reasons still shows "overdrawn: the balance is too
// low".
#pragma once

#include <string>

#include "processhub/result.hpp"

namespace processhub {

std::string error_text(const Error& error);
/// Only the error of a handler can have a reason.
Error error_from_text(ErrorCode code, std::string text, bool answered);

}  // namespace processhub
