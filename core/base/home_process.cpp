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
          "this process was forked from the one that has the hub or client: make one of its own here"};
}

}  // namespace processhub::runtime
