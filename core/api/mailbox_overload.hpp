// The error of a call that has waited too long in a durable worker's mailbox. A retry would only add to the
// load, so its text tells it from a full mailbox, also on the wire.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub {

inline constexpr std::string_view kWorkerIsOverloaded = "the worker is overloaded: ";

inline Error mailbox_overload(const std::string& id, Duration waited) {
  return {ErrorCode::overloaded, std::string(kWorkerIsOverloaded) + "this call has waited " +
                                     std::to_string(waited / std::chrono::milliseconds(1)) +
                                     " ms in the mailbox of '" + id + "'"};
}
inline bool is_mailbox_overload(const Error& error) {
  return error.code == ErrorCode::overloaded && error.message.starts_with(kWorkerIsOverloaded);
}

}  // namespace processhub
