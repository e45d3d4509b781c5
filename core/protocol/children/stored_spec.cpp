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

SpecPtr read_spec(const Bytes& stored) {
  Reader r(stored);
  SpecRecord record;
  get(r, record);
  return r.bad() ? nullptr : counted(std::move(record));
}

SpecPtr read_spec(const store::Row& row) {
  if (!row.spec) return nullptr;
  Reader r(*row.spec);
  SpecRecord record;
  get(r, record);
  if (r.bad() || record.uid != row.uid || record.spec.id != row.id) return nullptr;
  record.epoch_floor = std::max(record.epoch_floor, row.generation.epoch);
  return counted(std::move(record));
}

}  // namespace processhub::protocol
