// Opens the store that a config names.
#pragma once

#include <memory>
#include <string>

#include "core/runtime/admin/unreadable_states.hpp"
#include "core/store/queue/store_thread.hpp"
#include "processhub/export.hpp"
#include "processhub/result.hpp"

namespace processhub::store {

/// `where`: sqlite:FILE or postgresql://…. An error names what is wrong with it, and nothing was changed. It
/// is `system` while a server is away, so that another try may help; else `invalid`.
Result<std::shared_ptr<Store>> open_store(const std::string& where, const std::string& hub_id,
                                          StoreThread::Report report);
/// Opens `crash_file`, an SQLite store that only keeps notes.
Result<std::shared_ptr<Store>> open_crash_file(const std::string& path, const std::string& hub_id,
                                               StoreThread::Report report);
/// What open_crash_file() would refuse; creates nothing.
PROCESSHUB_API Result<void> check_crash_file(const std::string& path, const std::string& hub_id);
/// What open_store() would refuse, told without making or changing anything. Else the store's id; empty: it
/// would be made.
PROCESSHUB_API Result<std::string> check_store(const std::string& where, const std::string& hub_id);
/// What the classes would refuse to load from this store. It changes nothing.
PROCESSHUB_API Result<runtime::UnreadableStates> check_stored_states(const std::string& where,
                                                                     const std::string& hub_id,
                                                                     const WorkerTypes& types);

}  // namespace processhub::store
