#include "core/protocol/durable/erasure_table.hpp"

#include <chrono>

namespace processhub::protocol {

void ErasureTable::reindex(Records::iterator record, const Erasure& before) {
  const auto& [uid, now] = *record;
  if (now.may_be_stored() && !before.may_be_stored()) stored_ids_.insert(now.id_hash);
  if (!now.may_be_stored() && before.may_be_stored()) stored_ids_.extract(now.id_hash);
  if (now.lingers() && !before.lingers()) lingering_.insert(uid);
  if (!now.lingers() && before.lingers()) lingering_.erase(uid);
  if (now.is_open() != before.is_open()) now.is_open() ? ++open_ : --open_;
  if (!now.may_be_stored() && !now.is_own && !now.is_withdrawal && !now.lingers()) records_.erase(record);
  PH_CHECK(open_ <= records_.size() && stored_ids_.size() <= records_.size());
}

void ErasureTable::await(const SpecPtr& spec, Time now) {
  change(spec->uid, spec->spec.id, [&](Erasure& erasure) { erasure.awaited = spec; });
  awaited_.emplace_back(now, spec->uid);
}

bool ErasureTable::on_tombstone(const Uid& uid) {
  saw_tombstone_ = true;
  const bool was_proxied = of(uid).proxied.has_value();
  change(uid, {}, [](Erasure& erasure) {
    erasure.awaited = nullptr;
    erasure.proxied.reset();
  });
  return was_proxied;
}

std::vector<SpecPtr> ErasureTable::take_overdue(Time now) {
  constexpr std::size_t kAtOnce = 2'000;  // more than a poll returns
  const auto patience = std::exchange(saw_tombstone_, false) ? Duration(std::chrono::minutes(1))
                                                             : Duration(std::chrono::milliseconds(500));
  std::vector<SpecPtr> overdue;
  for (std::size_t n = 0; n < kAtOnce && !awaited_.empty(); ++n, awaited_.pop_front()) {
    const auto [since, uid] = awaited_.front();
    if (!of(uid).awaited) continue;
    if (now - since < patience) break;
    change(uid, {}, [&](Erasure& erasure) { overdue.push_back(std::exchange(erasure.awaited, nullptr)); });
  }
  return overdue;
}

void ErasureTable::purge(Time asked_at, const std::function<bool(const Uid&)>& has_worker) {
  for (auto next = lingering_.begin(); next != lingering_.end();) {
    const auto uid = *next++;
    change(uid, {}, [&](Erasure& erasure) {
      if (erasure.proxied.value_or(kNever) < asked_at) erasure.proxied.reset();
      erasure.has_worker = erasure.has_worker && has_worker(uid);
    });
  }
}

}  // namespace processhub::protocol
