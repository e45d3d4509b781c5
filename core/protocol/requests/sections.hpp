// Sections: the static children of this node's config file, with the hashes that nodes compare. Immutable.
#pragma once

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/hash.hpp"
#include "core/protocol/requests/section_rules.hpp"

namespace processhub::protocol {

class Sections {
 public:
  explicit Sections(std::span<const ChildSpec> specs) : specs_(specs), by_id_(specs.size()) {
    for (const auto& spec : specs) {
      ids_.push_back(hash64(spec.id));
      hashes_.push_back(spec_hash(spec));
      if (spec.durable) durable_hashes_.push_back(hashes_.back());
    }
    std::iota(by_id_.begin(), by_id_.end(), 0U);
    std::ranges::sort(by_id_, {}, [this](std::uint32_t index) { return ids_[index]; });
    std::ranges::sort(ids_);
    std::ranges::sort(durable_hashes_);
  }

  /// In the order of the file.
  std::size_t size() const { return specs_.size(); }
  const ChildSpec& operator[](std::size_t index) const { return specs_[index]; }
  std::uint64_t hash_at(std::size_t index) const { return hashes_[index]; }
  /// The hashes of the ids, sorted.
  const std::vector<std::uint64_t>& ids() const { return ids_; }
  /// Null: there is none.
  const ChildSpec* find(std::string_view id) const {
    const auto found = std::ranges::lower_bound(ids_, hash64(id));
    if (found == ids_.end()) return nullptr;
    const auto& spec = specs_[by_id_[static_cast<std::size_t>(found - ids_.begin())]];
    return spec.id == id ? &spec : nullptr;
  }
  bool has_durable(std::uint64_t hash) const { return std::ranges::binary_search(durable_hashes_, hash); }

 private:
  std::span<const ChildSpec> specs_;
  std::vector<std::uint64_t> ids_{};
  std::vector<std::uint32_t> by_id_;  ///< the index of each of `ids_`
  std::vector<std::uint64_t> hashes_{};
  std::vector<std::uint64_t> durable_hashes_{};  ///< sorted
};

}  // namespace processhub::protocol
