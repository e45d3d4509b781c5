// The error of work that an overloaded store has no time for. Only its text tells it from a full mailbox,
// also on the wire.
#pragma once

#include <string>
#include <string_view>

#include "processhub/result.hpp"

namespace processhub {

inline constexpr std::string_view kStoreIsOverloaded = "the store is overloaded: ";

inline Error store_overload(const std::string& detail) {
  return {ErrorCode::overloaded, std::string(kStoreIsOverloaded) + detail};
}
inline bool is_store_overload(const Error& error) {
  return error.code == ErrorCode::overloaded && error.message.starts_with(kStoreIsOverloaded);
}

}  // namespace processhub
