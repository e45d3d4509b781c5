#include "core/protocol/registry/file/registry_update.hpp"

#include <algorithm>

namespace processhub::protocol {

namespace {

constexpr std::string_view kSpecRow = "spec/";
constexpr std::string_view kValueRow = "value/";
constexpr std::string_view kStaticRow = "static/";
constexpr std::string_view kSeenRow = "seen";
constexpr std::string_view kLacksStoreRow = "lacks_store";

std::string row_key(std::string_view kind, const std::string& name) { return std::string(kind) + name; }

template <class T>
Bytes encode_row(const T& value) {
  Bytes bytes;
  Writer writer(bytes);
  put(writer, value);
  return bytes;
}

template <class T>
bool decode_row(std::string_view bytes, T& value) {
  Reader reader(bytes);
  get(reader, value);
  return !reader.bad();
}

}  // namespace

void add_rows(const RegistryUpdate& update, RegistryRows& rows) {
  const auto& changes = update.changes;
  for (const auto& spec : changes.added) rows[row_key(kSpecRow, spec->uid.str())] = encode_row(spec);
  for (const auto& value : changes.values) rows[row_key(kValueRow, value.uid.str())] = encode_row(value);
  for (const auto& value : changes.statics)
    rows[row_key(kStaticRow, value.id)] =
        value.is_temporary ? std::nullopt : std::optional(encode_row(value));
  for (const auto& uid : changes.removed)
    for (const auto kind : {kSpecRow, kValueRow}) rows[row_key(kind, uid.str())] = std::nullopt;
  // Release 0.3 refuses a row that it does not know, but ignores the end of this one.
  rows[std::string(kSeenRow)] = encode_row(update.seen) + encode_row(update.names);
  if (update.lacks_store) rows[std::string(kLacksStoreRow)] = encode_row(true);
}

bool read_row(std::string_view key, std::string_view value, RegistryUpdate& content) {
  auto& changes = content.changes;
  if (key.starts_with(kSpecRow)) return decode_row(value, changes.added.emplace_back());
  if (key.starts_with(kValueRow)) return decode_row(value, changes.values.emplace_back());
  if (key.starts_with(kStaticRow)) return decode_row(value, changes.statics.emplace_back());
  if (key == kLacksStoreRow) return decode_row(value, content.lacks_store);
  if (key != kSeenRow || !decode_row(value, content.seen)) return false;
  const auto names = value.substr(std::min(encode_row(content.seen).size(), value.size()));
  return names.empty() || decode_row(names, content.names);
}

}  // namespace processhub::protocol
