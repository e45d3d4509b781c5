// Creates, checks and upgrades the tables and functions of a store in PostgreSQL. All of this throws what
// goes wrong. The thread of the connection.
#pragma once

#include <cstdint>
#include <string>

#include "core/store/postgresql/connection.hpp"

namespace processhub::store {

/// From format N on, the text in comments of the form /*N … */ counts.
std::string for_format(std::string sql, std::uint32_t format);

bool has_tables(Connection& db);
void make_tables(Connection& db, const std::string& hub_id, std::uint32_t format);
/// Returns the id of the store, if a node of this hub can use it with this role.
std::string check_tables(Connection& db, const std::string& hub_id);
/// Logical replication copies no sequences. The error has the statement that repairs them.
void check_sequences(Connection& db, std::uint32_t format);

/// The address may lead elsewhere by now. Throws if that is another store, which would call all children
/// removed, or if a later version has changed the tables.
std::uint32_t read_format(Connection& db, const std::string& store_id);
/// The same, when the transaction finishes.
void queue_format(Connection& db, const std::string& store_id, std::uint32_t& format);

/// Replaces the functions of an earlier version, if this role may.
void update_functions(Connection& db, std::uint32_t format);
/// The tables and functions of later formats that the restore of a backup has left. True: there were some.
bool drop_leftovers(Connection& db, std::uint32_t format);
/// Throws StatementRefused if no node has been allowed to update the functions of format 3.
void refuse_old_functions(Connection& db);
/// `unknown`: the server has refused, and the answer says why.
Upgrade::Answer upgrade_tables(Connection& db, const std::string& store_id, const Upgrade& upgrade);

}  // namespace processhub::store
