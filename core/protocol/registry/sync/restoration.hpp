// Restoration: the time in which a node has the children of its `registry_file`, and has not compared them
// with those of the running cluster. The file may be old, so no running member learns of them meanwhile: it
// would let an old child displace the present one. Nodes in the same state tell each other everything. Loop
// thread.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class Restoration {
 public:
  Restoration(Registry& registry, const Membership& membership)
      : registry_(registry), membership_(membership) {}

  void begin() { is_open_ = true; }
  bool is_open() const { return is_open_; }
  /// True: the pull is answered after end().
  bool holds(NodeId from, const Pull& pull) {
    if (is_open_ && !pull.is_restoring) held_[from] = pull;
    return is_open_ && !pull.is_restoring;
  }
  void on_session_end(NodeId peer) { held_.erase(peer); }
  void on_complete(NodeId peer) {
    const auto member = membership_.members().find(peer);
    knows_cluster_ = knows_cluster_ || (member != membership_.members().end() &&
                                        member->second.record.status != MemberStatus::joining);
  }
  bool may_end(bool is_pulling) const {
    return is_open_ && (membership_.joined() || (knows_cluster_ && !is_pulling));
  }
  std::map<NodeId, Pull> end() { return is_open_ = false, std::exchange(held_, {}); }

  /// The children that only files know, and whose id has a child that runs or was started since.
  std::vector<Uid> outdated_children() const {
    std::vector<Uid> outdated;
    for (Slot slot = 0; slot < registry_.slot_end(); ++slot) {
      const auto* child = registry_.at(slot);
      if (child == nullptr || !child->spec || !child->has_rival()) continue;
      const auto is_from_file = [this](Slot one) { return is_only_in_files(*registry_.at(one)); };
      if (is_from_file(slot) && !std::ranges::all_of(registry_.all_of(child->spec->spec.id), is_from_file))
        outdated.push_back(child->uid);
    }
    return outdated;
  }

 private:
  bool is_only_in_files(const Child& child) const {
    return is_ordinary(*child.spec) && registry_.restored_seen().contains(child.uid) &&
           std::ranges::none_of(child.entries(),
                                [this](const Entry& row) { return membership_.is_up(row.node); });
  }

  Registry& registry_;
  const Membership& membership_;
  bool is_open_ = false;
  bool knows_cluster_ = false;  ///< it has the registry of a member that has joined
  std::map<NodeId, Pull> held_{};
};

}  // namespace processhub::protocol
