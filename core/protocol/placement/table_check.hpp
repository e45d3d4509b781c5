// TableCheck: confirms a decision on tables that were pulled after it was made. The rows of a move come from
// two nodes, so for a moment an instance can seem to run on neither or on both. Starting or ending a replica
// for that reason would lose a state. One round of pulls serves all children that wait. Loop thread only.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/placement/next_step.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"

namespace processhub::protocol {

class TableCheck {
 public:
  TableCheck(const Membership& membership, RegistrySync& registry_sync)
      : membership_(membership), registry_sync_(registry_sync) {}

  /// A check holds until the child takes another step. `ask_last_words` does not count: it waits for all
  /// pulls, so two children would make each other begin again without end.
  void on_step(const Uid& uid, Act act) {
    if (act == Act::check_tables) {
      if (round_of_.try_emplace(uid, begun_ + 1).second) next_.push_back(uid);
    } else if (act != Act::ask_last_words) {
      forget(uid);
    }
  }
  bool is_done(const Uid& uid) const {
    const auto found = round_of_.find(uid);
    return found != round_of_.end() && found->second <= completed_;
  }
  void forget(const Uid& uid) {
    if (!round_of_.empty()) round_of_.erase(uid);
  }

  /// Begins the next round if one is due. Returns the children whose round has ended.
  std::vector<Uid> flush() {
    if (current_.empty() && !next_.empty()) {
      current_.swap(next_);
      ++begun_;
      for (const auto peer : membership_.up_peers()) registry_sync_.pull(peer, false);
    }
    if (current_.empty() || registry_sync_.is_pulling()) return {};
    completed_ = begun_;
    return std::exchange(current_, {});
  }

 private:
  const Membership& membership_;
  RegistrySync& registry_sync_;
  HashMap<Uid, std::uint64_t> round_of_{};
  std::vector<Uid> current_{};  ///< of the round that runs
  std::vector<Uid> next_{};
  std::uint64_t begun_ = 0;
  std::uint64_t completed_ = 0;
};

}  // namespace processhub::protocol
