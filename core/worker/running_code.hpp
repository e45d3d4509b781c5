// Which worker's code the calling thread is in. The crash handler reads it to name the child that is to
// blame.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "core/protocol/wire/spec_record.hpp"
#include "processhub/detail/worker_link.hpp"
#include "processhub/export.hpp"
#include "processhub/fwd.hpp"

namespace processhub::runtime {

class CellContext;
class CrashSite;

/// A kind of entry into a worker's code.
struct CodePlace {
  const char* name = nullptr;            ///< "a handler", "on_start"; null: the library's own code
  const std::string* message = nullptr;  ///< that led here, if one did; lives as long as the worker's class
};

struct RunningCode {
  const CrashSite* site = nullptr;  ///< of the worker's node; null: no turn, or `crash_handler` is off
  const protocol::SpecRecord* child = nullptr;
  CellContext* turn = nullptr;  ///< the worker whose turn this is; null in its blocking work
  CodePlace place{};
  const std::string* raw_message = nullptr;  ///< for a handler that takes messages of any name
  /// The number of the handler's run that this code belongs to, or 0. In a durable worker it is that of a
  /// HandlerRun, and an exception leaves it in place, to show which run has failed. In any other worker only
  /// handlers that answer later or have a caller get one. In a host it is the step of the run's message.
  std::uint64_t handler = 0;
};

/// A flag in RunningCode::handler. A posted function is a part of the open transaction, which may be waiting
/// for it. But it may come from any handler, so it gets neither the transaction's caller nor its call id.
inline constexpr std::uint64_t kAnonymous = std::uint64_t{1} << 63U;
constexpr bool is_anonymous(std::uint64_t handler) { return (handler & kAnonymous) != 0; }
constexpr std::uint64_t run_of(std::uint64_t handler) { return handler & ~kAnonymous; }

/// Exported, so that a program has only one: the test kit's library contains a second copy of this folder,
/// and the order of linking decides whose functions the program calls.
PROCESSHUB_API inline constinit thread_local RunningCode running_code{};
/// In a host there are no cells. This stands for the worker whose step the thread is in.
class HostedTurn {
 public:
  virtual ~HostedTurn() = default;
  virtual std::uint64_t object() const = 0;
  virtual processhub::detail::WorkerLink& worker_link() = 0;
  virtual Worker& worker() = 0;
  /// RunningCode::handler has changed.
  virtual void announce_handler() = 0;
  virtual bool was_undone(std::uint64_t handler) const = 0;
};
PROCESSHUB_API inline constinit thread_local HostedTurn* hosted_turn = nullptr;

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
