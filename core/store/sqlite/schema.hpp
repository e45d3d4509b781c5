// The tables of an SQLite store in each format. docs/durable-format.md describes them.
#pragma once

#include <cstdint>

#include "core/store/sqlite/sqlite.hpp"

namespace processhub::store {

/// Inside a transaction. `from`: 0 for an empty file.
void raise_format(Sqlite& db, std::uint32_t from, std::uint32_t to);

}  // namespace processhub::store
