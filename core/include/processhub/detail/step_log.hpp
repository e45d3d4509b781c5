// Between the typed steps of workflow.hpp and the library, which keeps their journal. Turns of the workflow
// only.
#pragma once

#include <chrono>
#include <coroutine>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>

#include "processhub/caller_info.hpp"
#include "processhub/send_answer.hpp"

namespace processhub {

/// Of a `run`.
struct StepOptions {
  /// After so many attempts have thrown or timed out, the step yields an error. 0: it tries for ever.
  std::uint32_t attempts = 0;
  /// Of each attempt, from its beginning. It sets the work's std::stop_token. 0: none.
  std::chrono::milliseconds timeout{};
  /// A cancel ends the step unless its work is running, and sets the std::stop_token otherwise.
  bool cancellable = false;
};

/// Of a `call`.
struct CallStepOptions {
  /// A cancel is passed on to the workflow that was called, whose answer then ends the step.
  bool cancellable = false;
};

}  // namespace processhub

namespace processhub::detail {

/// Part of the store format.
enum class StepKind : std::uint8_t { run, call, send, sleep, receive, now, random, first_of, patch };

/// Takes the step's idempotency key, and returns its encoded result. Any thread.
using StepWork = std::function<Result<Bytes>(std::string_view key, const std::stop_token& stop)>;

struct StepPublication {
  Bytes body{};  ///< as ordinary subscribers get it
  bool reliable = false;
};

struct StepRequest {
  StepKind kind{};
  std::string_view name{};
  std::string_view to{};
  std::string_view message{};  ///< that is sent or received
  Bytes body{};
  std::optional<std::chrono::milliseconds> delay{};
  StepWork work{};
  StepOptions options{};
  std::span<const std::uint32_t> members{};      ///< of first_of, by their positions
  std::optional<StepPublication> publication{};  ///< of a send whose `to` is a topic
};

class StepReader {
 public:
  /// An error: the value does not fit the step's type.
  virtual Result<void> read(const EncodedValue& value) = 0;
  /// The step has failed. `is_read` may be null.
  virtual void fail(Error error, ReadFlag is_read) = 0;

 protected:
  ~StepReader() = default;
};

class StepLog {
 public:
  virtual const std::string& id() const = 0;
  virtual std::uint32_t version() const = 0;
  virtual CallerInfo caller() const = 0;
  virtual CallerInfo signal_caller() const = 0;
  virtual void set_status(std::string_view text) = 0;
  virtual bool patched(std::string_view name) = 0;
  /// Returns the position of the step.
  virtual std::uint32_t begin(StepRequest request) = 0;
  /// False: the flow has to suspend. Otherwise `reader` has the result.
  virtual bool take(std::uint32_t position, StepReader& reader) = 0;
  virtual void suspend(std::uint32_t position, StepReader& reader, std::coroutine_handle<> flow) = 0;
  /// Nobody can await the step any more.
  virtual void release(std::uint32_t position) = 0;

 protected:
  ~StepLog() = default;
};

}  // namespace processhub::detail
