// Refuses a large body that does not fit its type, before it is decoded. Decoding builds an object of 24
// bytes for each value, and a value may be a single byte. A stray value is one for which the type has no
// place: it has another kind than its field, or belongs to no field. The checks allocate nothing. Any thread.
#pragma once

#include <cstddef>
#include <string_view>

#include "processhub/result.hpp"

namespace processhub {

struct HandlerEntry;
struct Principal;

/// A body may have this many stray values, and four more for each value that fits: a newer sender may add
/// fields to every element of a long list. So a body of up to this many bytes needs no check.
inline constexpr std::size_t kMostStrayValues = 1U << 20;

/// The error is no_such_message, as from decoding. A handler of an unknown type takes any body.
Result<void> check_message_body(const HandlerEntry& handler, std::string_view body);
/// Of one of the library's own messages, none of which has long lists. The error is invalid.
Result<void> check_library_body(std::string_view message, std::string_view body);
/// Of an admin request. Only an operator's lists of ids, specs and records are long. The error is invalid.
Result<void> check_request_arguments(const Principal& who, std::string_view verb, std::string_view arguments);

}  // namespace processhub
