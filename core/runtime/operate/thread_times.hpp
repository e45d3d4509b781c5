// ThreadTimes: the CPU time of the library's and libzmq's threads in this process, by name. Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/base/mutex.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

struct ThreadUse {
  std::uint32_t threads = 0;
  Duration cpu{};  ///< also of those that have ended, as far as a read has seen it
};
using ThreadUses = std::map<std::string, ThreadUse>;

class ThreadTimes {
 public:
  ThreadUses read();

 private:
  struct Seen {
    std::string name{};
    Duration cpu{};
  };

  Mutex mutex_{};
  std::map<int, Seen> by_id_ PH_GUARDED_BY(mutex_){};
  ThreadUses uses_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
