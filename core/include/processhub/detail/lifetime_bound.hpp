// PROCESSHUB_LIFETIMEBOUND: the result refers to this parameter or object. clang warns if the result outlives
// it.
#pragma once

#ifdef __clang__
#define PROCESSHUB_LIFETIMEBOUND [[clang::lifetimebound]]
#else
#define PROCESSHUB_LIFETIMEBOUND
#endif
