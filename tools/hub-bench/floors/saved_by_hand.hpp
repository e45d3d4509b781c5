// What one would write without durable children: workers hand their Reply to a thread, which writes all that
// waits in one transaction and then answers. Nothing is encoded, fenced or handled once.
#pragma once

#include <cstddef>
#include <cstdint>

#include "tools/hub-bench/floors/plain_database.hpp"

namespace processhub::hub_bench {

/// Calls a second, with one in flight for each of so many workers. On a hub in this process.
double rate_by_hand(PlainDatabase& database, std::uint64_t count, std::uint64_t workers,
                    std::size_t record_size);

}  // namespace processhub::hub_bench
