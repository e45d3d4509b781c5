// The lines of an export, in both directions: what the store has of a child, an entity, a table entry, a sent
// message or an idempotency key, as JSON. docs/durable-format.md describes them. Reading throws BadRequest.
// Any thread.
#pragma once

#include <cstddef>
#include <exception>

#include "core/runtime/admin/admin.hpp"
#include "core/runtime/admin/admin_json.hpp"
#include "core/worker/durable/record.hpp"

namespace processhub::runtime {

/// Of a child, or of an entity if the row has no uid. Null: it has ended, and an import would bring it back.
Json line_of_row(const AdminHub& hub, const store::Row& row);
Json line_of_entry(const store::EntrySet& set, const store::TableEntry& entry);
Json line_of_message(const AdminHub& hub, const store::Message& message, bool dead);
Json line_of_key(const store::KeyRow& row);

/// The uids of imported children begin with it.
NodeId new_import_origin();
/// A child gets `uid`. `index` stands in errors. The record has no view yet: see ImportedViews.
store::Contents::Owner owner_of_line(const Json& line, const Uid& uid, std::size_t index);
store::TableEntry entry_of_line(const Json& line);
store::Message message_of_line(const Json& line);
store::KeyRow key_of_line(const Json& line);
/// A hash of 63 bits. It is written as hex16(), because many JSON tools round large numbers.
std::uint64_t take_hash(AdminArgs& args, std::string_view name);

/// Why a class with WorkerClass::check_state would refuse this state.
Result<void> check_record(const WorkerClass& type, const Record& record,
                          const std::vector<store::TableEntry>& entries,
                          processhub::detail::UnknownName unknown);
/// What the owner's class would not read, or would read as a default. `lenient`: see first_mistake().
Result<void> check_with_class(const AdminHub& hub, const store::Contents::Owner& owner, bool lenient);
/// Of an owner with a record. Throws what the class throws.
void load_exported(const WorkerClass& type, Worker& worker, const store::Contents::Owner& owner);
/// {"index", "error"}
Json mistake_at(std::size_t index, const std::exception& error);

}  // namespace processhub::runtime
