// The errors of work that is shed because the store or a durable worker has no time for it. A retry would
// only add to the load, so their text tells them from a full mailbox, also on the wire.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub {

inline constexpr std::string_view kStoreIsOverloaded = "the store is overloaded: ";
inline constexpr std::string_view kWorkerIsOverloaded = "the worker is overloaded: ";

inline Error store_overload(const std::string& detail) {
  return {ErrorCode::overloaded, std::string(kStoreIsOverloaded) + detail};
}
inline Error mailbox_overload(const std::string& id, Duration waited) {
  return {ErrorCode::overloaded, std::string(kWorkerIsOverloaded) + "this call has waited " +
                                     std::to_string(waited / std::chrono::milliseconds(1)) +
                                     " ms in the mailbox of '" + id + "'"};
}
inline bool was_shed(const Error& error) {
  return error.code == ErrorCode::overloaded &&
         (error.message.starts_with(kStoreIsOverloaded) || error.message.starts_with(kWorkerIsOverloaded));
}

}  // namespace processhub
