// Errors as HTTP statuses with a problem document (RFC 9457). Pure.
#pragma once

#include "processhub/result.hpp"
#include "transport/gateway/exchange.hpp"

namespace processhub::gateway {

inline constexpr const char* kJsonType = "application/json";

unsigned status_of(const Error& error);
Response problem(unsigned status, const Error& error);
inline Response problem(const Error& error) { return problem(status_of(error), error); }

}  // namespace processhub::gateway
