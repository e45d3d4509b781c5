// The floor of durable children: a database alone, with records of the same size, written as one would by
// hand.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "tools/hub-bench/floors/plain_bank.hpp"

namespace processhub::hub_bench {

/// Which rows are written: one in `step`, round and round. The two numbers have no common divisor.
struct Walk {
  std::uint64_t rows = 0;
  std::uint64_t step = 1;
  std::uint64_t at = 0;

  std::uint64_t next() { return at = (at + step) % rows; }
};

class PlainDatabase {
 public:
  virtual ~PlainDatabase() = default;
  /// Bytes of a record in the store that lies in this database.
  virtual std::size_t record_size() = 0;
  /// Records written per second, `batch` of them in one transaction.
  virtual double rate(std::uint64_t count, std::uint64_t batch, std::size_t record_size) = 0;
};

/// Where a store may be made, gone with the object, and the plain database beside it.
class StorePlace {
 public:
  virtual ~StorePlace() = default;
  /// As a config names it.
  virtual std::string store() const = 0;
  virtual std::unique_ptr<PlainDatabase> plain(Walk walk) const = 0;
  virtual std::unique_ptr<PlainBank> plain_bank() const = 0;
};

/// A file on the disk of /var/tmp.
std::unique_ptr<StorePlace> sqlite_place();
/// A schema of its own in this database.
std::unique_ptr<StorePlace> postgresql_place(const std::string& database);

// The floor of the gate, as one would write it without durable children: a worker encodes its state, a thread
// writes all that waits in one transaction, and the worker answers in its next turn. Nothing is fenced,
// repeated or handled once.

/// Calls a second, with one in flight for each of so many workers. On a hub in this process.
double rate_by_hand(PlainDatabase& database, std::uint64_t count, std::uint64_t workers,
                    std::size_t record_size);

}  // namespace processhub::hub_bench
