#pragma once

#include <processhub/fwd.hpp>
#include <processhub/payload.hpp>

#include <cstdint>

// clang-format off
struct Add   { std::int64_t by = 0;    PROCESSHUB_FIELDS(by) };
struct Total { std::int64_t total = 0; PROCESSHUB_FIELDS(total) };
// clang-format on

/// Adds 1, 2 and 3 to a counter.
processhub::Result<Total> add_six(processhub::Caller cluster, const char* id);
