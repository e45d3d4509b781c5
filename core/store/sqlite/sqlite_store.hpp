// sqlite:FILE, the store for the nodes of one machine. Any number of processes use one file: each transaction
// and each checkpoint holds a lock on a file beside it (FILE.lock), which also gives all of them their turn.
#pragma once

#include <memory>
#include <string>

#include "core/store/backend.hpp"
#include "processhub/result.hpp"

namespace processhub::store {

/// Makes the file if there is none. Refused, and not touched: one of another hub, of a later version, of
/// another program, or in a network folder.
/// `format`: of a new file.
Result<std::unique_ptr<Backend>> open_sqlite(const std::string& path, const std::string& hub_id,
                                             std::uint32_t format = kLatestFormat);
/// Of a file that check_sqlite() has found to be a store. It throws what goes wrong.
Result<std::unique_ptr<Snapshot>> snapshot_of_sqlite(const std::string& path, const std::string& store_id);

}  // namespace processhub::store
