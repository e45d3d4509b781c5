// How far apart two cores are. The host of a virtual machine changes that at any time, and with it every rate
// between two threads.
#pragma once

namespace processhub::hub_bench {

/// Nanoseconds that a cache line takes from one thread to another, now. Takes 20 ms.
double core_distance();

}  // namespace processhub::hub_bench
