// PROCESSHUB_API_LEVEL=5 turns on the checks that would reject some correct programs of release 0.4, or warn
// about them. docs/reference/building.md lists them. No layout depends on the level. A function whose result
// does has a ref-qualifier at level 5, and so another symbol: one program can contain files of both levels.
#pragma once

#if defined(PROCESSHUB_API_LEVEL) && PROCESSHUB_API_LEVEL >= 5
#define PROCESSHUB_DETAIL_LEVEL_5 1
#define PROCESSHUB_NODISCARD [[nodiscard]]
/// These two qualify a member function that depends on the level.
#define PROCESSHUB_DETAIL_CONST const&
#define PROCESSHUB_DETAIL_MUTABLE &  // NOLINT(bugprone-macro-parentheses): not an expression
#else
#define PROCESSHUB_DETAIL_LEVEL_5 0
#define PROCESSHUB_NODISCARD
#define PROCESSHUB_DETAIL_CONST const
#define PROCESSHUB_DETAIL_MUTABLE
#endif

/// The result refers to this parameter or object. clang warns if the result outlives it.
#ifdef __clang__
#define PROCESSHUB_LIFETIMEBOUND [[clang::lifetimebound]]
#else
#define PROCESSHUB_LIFETIMEBOUND
#endif
