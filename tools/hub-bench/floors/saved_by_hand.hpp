// The floor of the gate, as one would write it without durable children: a worker encodes its state, a thread
// writes all that waits in one transaction, and the worker answers in its next turn. Nothing is fenced,
// repeated or handled once.
#pragma once

#include <cstddef>
#include <cstdint>

#include "tools/hub-bench/floors/plain_database.hpp"

namespace processhub::hub_bench {

/// Calls a second, with one in flight for each of so many workers. On a hub in this process.
double rate_by_hand(PlainDatabase& database, std::uint64_t count, std::uint64_t workers,
                    std::size_t record_size);

}  // namespace processhub::hub_bench
