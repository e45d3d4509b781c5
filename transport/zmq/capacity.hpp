// How many peers the limits of this process allow.
#pragma once

#include <chrono>
#include <cstdint>

#include "core/base/unique_fd.hpp"

namespace processhub::zmq_detail {

struct Capacity {
  std::uint64_t open_files = 0;  ///< soft limit, as raised
  int sockets = 0;               ///< for ZMQ_MAX_SOCKETS of one context
  std::uint64_t peers = 0;       ///< about
};

/// Raises the soft limit of open files to the hard one, once per process; then counts.
Capacity claim_capacity();

/// Hardly any is left behind this one, which the kernel gave as the lowest that was free.
bool is_among_the_last(int descriptor, int few = 16);

/// Without a free descriptor libzmq tries to accept a connection again and again, on a whole core. So one is
/// kept for that case, and whoever gets it, or one of the very last, is sent away.
class SpareDescriptor {
 public:
  SpareDescriptor() { take_back(); }
  /// Looks once a second. True: there is no other one, and the spare one is free.
  bool is_needed();
  bool refuses(int accepted);

 private:
  bool take_back();
  UniqueFd spare_{};
  std::chrono::steady_clock::time_point due_{};
};

/// libzmq aborts the program if it cannot open the descriptors its threads need: to be asked before a context
/// starts.
bool has_descriptors_for_a_context();

}  // namespace processhub::zmq_detail
