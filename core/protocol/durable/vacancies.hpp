// Vacancies: ids whose durable child has gone, until the store has told all that it had by then. Another
// child may have the id there: the heir of one whose file was edited, or a rival that won.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/base/hash.hpp"

namespace processhub::protocol {

class Vacancies {
 public:
  void add(const std::string& id) { fresh_.insert(hash64(id)); }
  /// Whether it is one. If so, `close` names it.
  bool seek(const std::string& id) {
    const auto hash = hash64(id);
    if (!fresh_.contains(hash) && !asked_.contains(hash)) return false;
    sought_.insert(id);
    return true;
  }
  /// The store is asked: the answer counts for those that there are now.
  void on_look() {
    if (asked_.empty()) return asked_.swap(fresh_);
    asked_.insert(fresh_.begin(), fresh_.end());
    fresh_.clear();
  }
  /// It has told all.
  std::vector<std::string> close() {
    asked_.clear();
    const auto sought = std::exchange(sought_, {});
    return {sought.begin(), sought.end()};
  }

 private:
  /// A stop may leave a million. Two ids of one hash cost a look.
  using Hashes = HashSet<std::uint64_t, absl::Hash<std::uint64_t>>;

  Hashes fresh_{};
  Hashes asked_{};
  std::set<std::string> sought_{};
};

}  // namespace processhub::protocol
