// KeepLease in PostgreSQL, which is the same in all formats from 2 on.
#pragma once

#include <memory>
#include <string>

#include "core/store/backend.hpp"
#include "core/store/postgresql/connection.hpp"

namespace processhub::store {

/// The answer is complete when the transaction finishes.
void queue_renewal(Connection& db, const KeepLease& keep, KeepLease::Answer& answer);

/// See Backend::open_for_leases(). It connects at its first request.
std::unique_ptr<Backend> postgresql_lease_backend(std::string where, std::string store_id);

}  // namespace processhub::store
