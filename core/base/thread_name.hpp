// The name of a thread, as `top -H`, debuggers and the metrics show it.
#pragma once

#include <pthread.h>

#include <utility>

namespace processhub {

/// `name`: a constant that starts with "ph-", and has up to 15 bytes. A repeated call costs nothing.
inline void name_this_thread(const char* name) {
  thread_local const char* given = nullptr;
  if (std::exchange(given, name) != name) ::pthread_setname_np(::pthread_self(), name);
}

}  // namespace processhub
