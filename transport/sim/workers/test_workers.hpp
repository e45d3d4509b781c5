// The worker classes of the simulator's own tests. Every type but "ledger" is a counter.
//
// A counter's messages: "add N" and "set N" answer the new total, "get" the total; "crash", "finish" and
// "stop_self" end it; "mute" drops its reply. Some types of counter misbehave: "finisher" ends by itself
// after half a second, "unsaved" throws in save_state, and "heavy" has a state of 100 KB. sim_executor.hpp
// has the types that take time or do not start.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "processhub/worker.hpp"
#include "transport/sim/workers/worker_log.hpp"

namespace processhub::sim {

/// The number at the start of the text; 0 if there is none.
std::int64_t leading_number(std::string_view text);

/// Counters write their totals into the log entry that `log_of(serial)` returns.
WorkerClass counter_class(std::function<Activation&(std::uint64_t serial)> log_of);

struct Entries {
  std::vector<std::uint64_t> numbers{};
  PROCESSHUB_FIELDS(numbers)
};

/// The durable worker. It appends the number of each booking, and answers its position, so that every answer
/// can be compared with the final state.
class Ledger final : public Worker {
 public:
  static void handlers(Handlers<Ledger>& h) { h.on_raw<&Ledger::handle>(); }
  Entries& state() { return entries_; }
  const Entries& entries() const { return entries_; }
  /// Of its last record; 0 if the child is not durable.
  std::uint64_t revision() const;

 private:
  /// "book" with the body "@17"; its answer is the number of entries as text. "fail" writes, and throws;
  /// "try" does so at every second place.
  Result<Bytes> handle(std::string_view message, std::string_view body);

  Entries entries_{};
};

}  // namespace processhub::sim
