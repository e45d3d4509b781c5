#include "core/base/home_process.hpp"

#include <pthread.h>

namespace processhub::runtime {

std::atomic<unsigned> HomeProcess::forks_{0};

HomeProcess::HomeProcess() {
  [[maybe_unused]] static const int watched = ::pthread_atfork(nullptr, nullptr, [] { ++forks_; });
  made_after_ = forks_.load();
}

Error HomeProcess::error() {
  return {ErrorCode::stopped,
          "a hub or client cannot be used after fork(): create a new one in this process"};
}

}  // namespace processhub::runtime
