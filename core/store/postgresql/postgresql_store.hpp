// postgresql://…, the store for nodes on many machines. Only the transactions of an
// export and an import span several round trips, and nothing stays with a session, so that a pooler may stand
// between.
#pragma once

#include <memory>
#include <string>

#include "core/store/backend.hpp"
#include "processhub/result.hpp"

namespace processhub::store {

/// `where`: as libpq takes it. Makes the tables if there are none. Refused, and not touched: those of another
/// hub or of a later version.
/// `format`: of new tables.
Result<std::unique_ptr<Backend>> open_postgresql(const std::string& where, const std::string& hub_id,
                                                 std::uint32_t format = kLatestFormat);
/// As check_store().
Result<std::string> check_postgresql(const std::string& where, const std::string& hub_id);
/// Of a database in which check_postgresql() has found this store. It throws what goes wrong.
Result<std::unique_ptr<Snapshot>> snapshot_of_postgresql(const std::string& where,
                                                         const std::string& store_id);

}  // namespace processhub::store
