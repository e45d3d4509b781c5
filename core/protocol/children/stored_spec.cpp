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

}  // namespace processhub::protocol
