// The texts of bytes, times and durations, as protobuf's JSON has them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "processhub/payload.hpp"

namespace processhub::gateway {

/// It holds any 64-bit count of any unit.
__extension__ using Nanoseconds = __int128;

std::string base64_text(std::string_view bytes);
/// In the standard or the URL-safe alphabet, with or without padding.
std::optional<Bytes> parse_base64(std::string_view text);

/// RFC 3339 in UTC, with 0, 3, 6 or 9 decimals. Nothing: it is outside the years 1 to 9999.
std::optional<std::string> time_text(Nanoseconds since_1970);
/// With any offset.
std::optional<Nanoseconds> parse_time(std::string_view text);

/// "-1.500s"
std::string duration_text(Nanoseconds duration);
std::optional<Nanoseconds> parse_seconds(std::string_view text);

}  // namespace processhub::gateway
