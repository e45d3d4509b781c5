// GroupGuard: has the kernel kill a process group when this process ends, also by SIGKILL, or when the guard
// is destroyed. Any one thread.
//
// It is a pipe whose ends both stay here. When one end closes, the kernel notifies the owner of the other,
// and that owner is the group, with SIGKILL as the signal. PR_SET_PDEATHSIG would reach only a direct child.
#pragma once

#include <fcntl.h>
#include <sys/types.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <system_error>

#include "core/base/unique_fd.hpp"

namespace processhub::runtime {

class GroupGuard {
 public:
  /// Throws std::system_error if there are no descriptors left.
  explicit GroupGuard(pid_t group) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw std::system_error(errno, std::generic_category(), "pipe");
    ends_ = {UniqueFd(ends[0]), UniqueFd(ends[1])};
    for (const int end : ends)  // either may be closed first
      if (::fcntl(end, F_SETOWN, -group) == 0 && ::fcntl(end, F_SETSIG, SIGKILL) == 0)
        ::fcntl(end, F_SETFL, O_ASYNC);
  }

 private:
  std::array<UniqueFd, 2> ends_{};
};

}  // namespace processhub::runtime
