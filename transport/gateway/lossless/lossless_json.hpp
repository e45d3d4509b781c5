// The lossless mapping between msgpack and JSON: whatever it writes, it reads back as the same value, also
// after JavaScript has parsed and printed it. docs/reference/gateway.md has the table. Pure.
//
// A value may not fit its type, because its worker has another version. It is then mapped as one of unknown
// type, and the worker decides.
#pragma once

#include "transport/gateway/lossless/json_types.hpp"

namespace processhub::gateway {

/// Where the type is unknown, {"ph.int": "9007199254740993"} stands for an integer that a double cannot hold.
/// The tags of TaggedJson stand for the other values that JSON lacks.
inline constexpr const char* kIntegerTag = "ph.int";
inline constexpr std::int64_t kLargestExactInteger = (std::int64_t{1} << 53) - 1;

/// No bytes at all read as null.
Result<Json> write_lossless(std::string_view msgpack, const JsonType& type);
/// The error names the field.
Result<Bytes> read_lossless(const Json& json, const JsonType& type);

}  // namespace processhub::gateway
