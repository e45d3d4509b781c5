// The macros that depend on the compiler. PROCESSHUB_API decides what libprocesshub.so exports.
#pragma once

#if defined(__GNUC__)
#define PROCESSHUB_API __attribute__((visibility("default")))
#else
#define PROCESSHUB_API
#endif

// The namespace of an attribute that GCC and clang both have, but each only under its own name.
#ifdef __clang__
#define PROCESSHUB_VENDOR clang
#else
#define PROCESSHUB_VENDOR gnu
#endif
