// Which worker's code the calling thread is in. The crash handler reads it to name the child that is to
// blame.
#pragma once

#include <string>
#include <utility>

#include "core/protocol/wire/spec_record.hpp"

namespace processhub::runtime {

class CrashSite;

/// A kind of entry into a worker's code.
struct CodePlace {
  const char* name = nullptr;            ///< "a handler", "on_start"; null: the library's own code
  const std::string* message = nullptr;  ///< that led here, if one did; lives as long as the worker's class
};

struct RunningCode {
  const CrashSite* site = nullptr;  ///< of the worker's node; null: no turn, or `crash_handler` is off
  const protocol::SpecRecord* child = nullptr;
  CodePlace place{};
  const std::string* raw_message = nullptr;  ///< for a handler that takes messages of any name
};

inline constinit thread_local RunningCode running_code{};
/// This thread has a signal stack, and is watched for exit().
inline constinit thread_local bool thread_is_prepared_for_crashes = false;

/// While it lives, the thread is at this place of the running worker's code.
class InPlace {
 public:
  explicit InPlace(CodePlace place) : outer_(std::exchange(running_code.place, place)) {}
  /// On behalf of the same message as the code around it.
  explicit InPlace(const char* name) : InPlace(CodePlace{name, running_code.place.message}) {}
  InPlace(const InPlace&) = delete;
  InPlace& operator=(const InPlace&) = delete;
  ~InPlace() { running_code.place = outer_; }

 private:
  const CodePlace outer_;
};

}  // namespace processhub::runtime
