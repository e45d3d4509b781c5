#include "core/protocol/children/stored_spec.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

std::shared_ptr<const Bytes> stored_spec(const SpecRecord& record) {
  Bytes bytes;
  Writer w(bytes);
  put(w, record);
  return std::make_shared<const Bytes>(std::move(bytes));
}

SpecPtr read_spec(const Bytes& stored, std::uint64_t epoch) {
  Reader r(stored);
  SpecRecord record;
  get(r, record);
  record.epoch_floor = std::max(record.epoch_floor, epoch);
  return r.bad() ? nullptr : counted(std::move(record));
}

SpecPtr read_spec(const store::Row& row) {
  auto record = row.spec ? read_spec(*row.spec, row.generation.epoch) : nullptr;
  return record && record->uid == row.uid && record->spec.id == row.id ? record : nullptr;
}

SpecValue read_edited_value(const store::Row& row) {
  SpecValue value;
  const auto version = row.spec ? store::spec_version(*row.spec) : 0;
  if (const auto record = version != 0 ? read_spec(row) : nullptr)
    value.noted = {version, {}, record->spec.kind->metadata};
  return value;
}

/// The hash follows the record, so it takes no memory in the registry and no field number on the wire.
std::shared_ptr<const Bytes> stored_spec(const SpecRecord& record, std::uint64_t section) {
  Bytes bytes;
  Writer w(bytes);
  put(w, record);
  put(w, section);
  return std::make_shared<const Bytes>(std::move(bytes));
}

std::uint64_t read_stopped_section(const Bytes& stored) {
  Reader r(stored);
  SpecRecord record;
  std::uint64_t section = 0;
  get(r, record);
  get(r, section);
  return r.bad() ? 0 : section;
}

}  // namespace processhub::protocol
