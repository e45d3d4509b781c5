// How a store keeps what a child is: its whole record, so that nodes which learn of it there take it for the
// same as those that were told.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "core/protocol/wire/messages.hpp"
#include "core/store/store.hpp"

namespace processhub::protocol {

/// The node name in the uid of a child that `hubctl import` has written.
inline constexpr std::string_view kImportOrigin = "import";

std::shared_ptr<const Bytes> stored_spec(const SpecRecord& record);
/// Null: nobody here can read it. `epoch`: one that was given out since.
SpecPtr read_spec(const Bytes& stored, std::uint64_t epoch = 0);
SpecPtr read_spec(const store::Row& row);
/// The last change of metadata that the store has, without its writer. Not set if there was none.
SpecValue read_edited_value(const store::Row& row);

/// The stored spec of a child whose stop keeps a section of a config file stopped. `section`: the hash of
/// that section's spec, as in StaticValue.
std::shared_ptr<const Bytes> stored_spec(const SpecRecord& record, std::uint64_t section);
/// That hash; 0: the stored spec has none.
std::uint64_t read_stopped_section(const Bytes& stored);

}  // namespace processhub::protocol
