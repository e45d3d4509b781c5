// Ledger: the durable worker of the simulator's own tests. It writes down the number of each booking, and
// answers at which place it stands: so every answer can be compared with what is there in the end.
#pragma once

#include <cstdint>
#include <vector>

#include "processhub/message.hpp"
#include "processhub/worker.hpp"

namespace processhub::sim {

struct Entries {
  std::vector<std::uint64_t> numbers{};
  PROCESSHUB_FIELDS(numbers)
};

class Ledger final : public Worker {
 public:
  static void handlers(Handlers<Ledger>& h) { h.on_raw<&Ledger::handle>(); }
  Entries& state() { return entries_; }
  const Entries& entries() const { return entries_; }
  /// Of its last record.
  std::uint64_t revision() const;

 private:
  /// "book" with the body "@17"; its answer is the number of entries as text. "fail" writes, and throws;
  /// "try" does so at every second place.
  Result<Bytes> handle(std::string_view message, std::string_view body);

  Entries entries_{};
};

}  // namespace processhub::sim
