#include "core/node/legacy.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace processhub::runtime {

std::vector<std::string> LegacyKeeper::unsaved() {
  std::vector<std::string> out;
  for (const auto serial : unsaved_) out.push_back(ids_[serial]);
  return out;
}

void LegacyKeeper::take_from(protocol::event::WorkerDown& down) {
  unsaved_.erase(down.serial);
  if (ids_.contains(down.serial)) legacy_.exits[down.serial] = down.exit;
  let_go(down.serial, down.leftovers);
}

void LegacyKeeper::take_from(protocol::event::WorkerFrozen& frozen) {
  unsaved_.erase(frozen.serial);
  if (frozen.has_state)
    legacy_.states[frozen.serial] = std::make_shared<const Bytes>(std::move(frozen.state));
  let_go(frozen.serial, frozen.leftovers);
}

/// The casts that a worker had not begun may be handled by its successor.
void LegacyKeeper::let_go(std::uint64_t serial, std::vector<protocol::PostedMessage>& leftovers) {
  const auto id = ids_.find(serial);
  for (auto& m : leftovers) {
    if (m.reply || id == ids_.end()) continue;
    m.unshare();
    legacy_.casts.push_back({m.take(), id->second});
  }
}

Legacy LegacyKeeper::take() {
  std::move(late_casts_.begin(), late_casts_.end(), std::back_inserter(legacy_.casts));
  return std::move(legacy_);
}

}  // namespace processhub::runtime
