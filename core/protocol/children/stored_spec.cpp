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

std::shared_ptr<SpecRecord> read_spec(const Bytes& stored) {
  Reader r(stored);
  auto record = std::make_shared<SpecRecord>();
  get(r, *record);
  return r.bad() ? nullptr : record;
}

std::shared_ptr<SpecRecord> read_spec(const store::Row& row) {
  auto record = row.spec ? read_spec(*row.spec) : nullptr;
  if (!record || record->uid != row.uid || record->spec.id != row.id) return nullptr;
  record->epoch_floor = std::max(record->epoch_floor, row.generation.epoch);
  return record;
}

}  // namespace processhub::protocol
