// Whether a sanitizer watches this program, which makes it up to ten times as slow.
#pragma once

#include <dlfcn.h>

namespace processhub {

/// Found at run time, because the preset dev-asan links uninstrumented tests with an instrumented library.
inline const bool kAddressSanitized = ::dlsym(RTLD_DEFAULT, "__asan_init") != nullptr;

/// ThreadSanitizer sees no order between libzmq's thread and ours where libsodium has decrypted a frame.
inline const bool kThreadSanitized = ::dlsym(RTLD_DEFAULT, "__tsan_init") != nullptr;

inline const bool kSanitized = kAddressSanitized || kThreadSanitized;

}  // namespace processhub
