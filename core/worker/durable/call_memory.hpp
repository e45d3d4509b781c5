// CallMemory: the calls that a durable child has handled, so that it handles each once. A call that comes
// again gets the answer that it got before, waits for the one that is under way, or learns that nobody knows
// any more. Answers are kept until their caller has them, or has stopped waiting. Turns of the worker only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "core/protocol/wire/call_messages.hpp"
#include "core/worker/durable/record.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class CallMemory {
 public:
  static constexpr std::size_t kMostCallers = 1'024;
  static constexpr std::size_t kMostCalls = 4'096;
  static constexpr std::size_t kMostBytes = 1U << 20;
  /// Beyond `bytes` the oldest answers are dropped; beyond the other two, the oldest calls.
  struct Limits {
    std::size_t callers = kMostCallers;
    std::size_t calls = kMostCalls;
    std::size_t bytes = kMostBytes;
  };
  CallMemory() = default;
  explicit CallMemory(const Limits& limits) : limits_(limits) {}
  /// `now`: the wall clock in µs.
  void on_time(std::uint64_t now);

  enum class Seen : std::uint8_t {
    never,     ///< it is begun now
    open,      ///< its answer comes
    answered,  ///< see answer_to()
    lost,      ///< it was begun, or perhaps handled, and nobody knows its answer any more
    too_old,   ///< its number is below those of calls that were forgotten: it may be one of them
  };
  /// `deadline`: the caller waits no longer; zero: not known.
  Seen deduplicate(const protocol::CallNumber& call, Time deadline = {});
  /// What deduplicate() would return.
  Seen look_up(const protocol::CallNumber& call) const;
  /// Begins a lost call again. False: it is not lost, its caller no longer waits, or its handler has ended
  /// and only the answer was dropped. `even_if_ended`: the handler deduplicates by itself.
  bool reopen(const protocol::CallNumber& call, bool even_if_ended = false);
  /// Drops the larger answers whose callers have stopped waiting, so that they are not written with each
  /// save.
  void expire(Time now);
  /// Of the callers whose calls are all below this number and have ended.
  void forget_callers_before(std::uint64_t number);
  /// The highest number of a call that may have been handled.
  std::uint64_t newest() const;
  Result<Bytes> answer_to(const protocol::CallNumber& call) const;
  void answer(const protocol::CallNumber& call, const Result<Bytes>& answer);

  void load(const Record& record);
  /// Record::callers and Record::forgotten.
  void put(protocol::Writer& w) const;
  /// Not less than that takes.
  std::size_t encoded_size() const;

 private:
  struct Call {
    Seen state = Seen::open;
    ErrorCode code = ErrorCode{};  ///< `unknown` in a lost call: its answer was dropped
    Bytes body{};
    Time deadline{};
  };
  struct Caller {
    std::uint64_t settled = 0;
    std::map<std::uint64_t, Call> calls{};
    /// When it was last heard of, as far as numbers say that.
    std::uint64_t newest() const { return calls.empty() ? settled : calls.rbegin()->first; }
  };
  void drop_first(Caller& caller);
  bool may_be_forgotten(const protocol::CallNumber& call) const;
  void forget_oldest();
  void forget(std::map<std::uint64_t, Caller>::iterator caller);
  void drop_answer(Call& call);
  void drop_oldest_answer();

  Limits limits_{};
  Time next_expiry_{};
  std::map<std::uint64_t, Caller> callers_{};
  std::size_t calls_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t forgotten_ = 0;
  std::uint64_t now_ = 0;  ///< as in on_time(); 0: not known
};

}  // namespace processhub::runtime
