// Vacancies: the ids whose durable child has gone, until the store has reported all that it had by then.
// Another child may have the id there: the successor after an edit of a config file, or a rival that won.
// Loop thread.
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
  void add(const std::string& id) { fresh_.insert(local_hash(id)); }
  /// Whether the id is vacant. If so, close() returns it.
  bool seek(const std::string& id) {
    const auto hash = local_hash(id);
    if (!fresh_.contains(hash) && !asked_.contains(hash)) return false;
    sought_.insert(id);
    return true;
  }
  /// The answer to this poll counts for the ids that are vacant now.
  void on_poll() {
    if (asked_.empty()) return asked_.swap(fresh_);
    asked_.insert(fresh_.begin(), fresh_.end());
    fresh_.clear();
  }
  /// The store has reported all rows.
  std::vector<std::string> close() {
    asked_.clear();
    const auto sought = std::exchange(sought_, {});
    return {sought.begin(), sought.end()};
  }

 private:
  /// A stop may leave a million. Two ids of one hash cost a poll.
  using Hashes = HashSet<std::uint64_t>;

  Hashes fresh_{};
  Hashes asked_{};
  std::set<std::string> sought_{};
};

}  // namespace processhub::protocol
