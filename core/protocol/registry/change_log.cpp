#include "core/protocol/registry/change_log.hpp"

#include <algorithm>
#include <span>

namespace processhub::protocol {

void ChangeLog::add(std::uint64_t version, const Uid& row) {
  if (blocks_.empty() || blocks_.back().size() == kBlock) blocks_.push_back({});
  blocks_.back().emplace_back(version, row);
  ++size_;
}

void ChangeLog::keep(std::size_t most) {
  for (; size_ > most; --size_) {
    const auto& first = blocks_.front();
    complete_after_ = first[forgotten_++].first;
    if (forgotten_ < first.size()) continue;
    blocks_.pop_front();
    forgotten_ = 0;
  }
  // A node has a log for each member, and most are short: they shall not grow to a whole block.
  if (blocks_.size() == 1 && forgotten_ > size_ / 4) {
    auto& only = blocks_.front();
    only.erase(only.begin(), only.begin() + static_cast<std::ptrdiff_t>(std::exchange(forgotten_, 0)));
  }
}

void ChangeLog::restart(std::uint64_t version) {
  blocks_.clear();
  forgotten_ = size_ = 0;
  complete_after_ = version;
}

std::vector<ChangeLog::Change> ChangeLog::since(std::uint64_t version, std::size_t skip,
                                                std::size_t most) const {
  const auto is_later = [](std::uint64_t than, const Change& change) { return than < change.first; };
  std::vector<Change> out;
  for (auto block = blocks_.begin(); block != blocks_.end() && out.size() < most; ++block) {
    if (block->back().first <= version) continue;
    const auto known = std::span(*block).subspan(block == blocks_.begin() ? forgotten_ : 0);
    const std::span later(std::upper_bound(known.begin(), known.end(), version, is_later), known.end());
    const auto skipped = std::min(skip, later.size());
    skip -= skipped;
    const auto taken = later.subspan(skipped, std::min(later.size() - skipped, most - out.size()));
    out.insert(out.end(), taken.begin(), taken.end());
  }
  return out;
}

}  // namespace processhub::protocol
