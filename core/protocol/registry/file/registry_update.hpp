// RegistryUpdate: one atomic change of a node's `registry_file`, or the whole content of that file, and its
// encoding as rows. The format is in docs/durable-format.md. Any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

struct RegistryUpdate {
  SpecDelta changes{};
  /// An ordinary child with one of these dots is in the file after this update, or it has been removed.
  std::vector<SeenDots> seen{};
  /// The node has no store, but has known a durable child. Once set, it stays in the file.
  bool lacks_store = false;
  /// The names under which this file's node has written static values, and its present one.
  std::vector<std::string> names{};
};

/// By key. No value: the row is deleted.
using RegistryRows = std::map<std::string, std::optional<Bytes>>;

/// Later updates may be added to the same rows.
void add_rows(const RegistryUpdate& update, RegistryRows& rows);
/// Adds one row of a file to its content. False: the row cannot be decoded.
bool read_row(std::string_view key, std::string_view value, RegistryUpdate& content);

}  // namespace processhub::protocol
