// CallNumbers: the numbers that one caller, a node or a client, gives to its calls to durable children.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "core/base/containers.hpp"
#include "core/protocol/wire/call_messages.hpp"
#include "processhub/ids.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

class CallNumbers {
 public:
  CallNumbers() = default;
  /// For a caller that has two of these: children take each for a caller of its own.
  explicit CallNumbers(std::uint64_t series) : series_(series) {}

  /// `age`: for how long the caller has been there.
  CallNumber next(NodeId caller, Duration age) {
    last_ = std::max(last_ + 1, caller.incarnation() + static_cast<std::uint64_t>(age.count()));
    open_.insert(open_.end(), last_);
    caller_ = caller.hash() ^ series_;
    return {caller_, last_, *open_.begin()};
  }
  /// Nobody asks for its answer any more. Other callers count by themselves, and may come to the same number.
  void settle(const CallNumber& call) {
    if (call.caller == caller_) open_.erase(call.number);
  }

 private:
  std::uint64_t series_ = 0;
  std::uint64_t caller_ = 0;
  CompactSet<std::uint64_t> open_{};
  std::uint64_t last_ = 0;
};

/// As WorkerContext::call_id() shows it.
inline std::string call_id_of(const CallNumber& number) {
  return std::to_string(number.caller) + "-" + std::to_string(number.number);
}

/// The number of the same call when it is sent once more. `only_durable`: an ordinary child that has taken
/// the id must refuse it, unless the caller has asked for retries.
inline CallNumberPtr repeated(const CallNumberPtr& number, bool only_durable = false) {
  if (!number) return nullptr;
  CallNumber again = *number;
  again.again = true;
  again.strict = again.strict || (only_durable && !again.idempotent);
  return boxed(again);
}

/// Of a message that a life has handled, when that ends without knowing whether it is saved.
inline CallNumberPtr left_behind(CallNumber number) {
  number.again = !number.of_a_life;
  number.begun = true;
  return boxed(number);
}

/// What the caller is told of a call that no handler gets now.
inline Error error_after_retry(const CallNumberPtr& number, Error error) {
  if (!number || !number->begun || delivered(error) != Delivered::no) return error;
  return {ErrorCode::unknown, std::move(error.message) + "; the call may have been handled"};
}

}  // namespace processhub::protocol
