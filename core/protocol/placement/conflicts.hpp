// Conflicts: which of two copies of a child stays when they meet. The copies are two starts of one id, or two
// generations of one start. The registry ranks them without knowing their work, so a lower copy that has
// worked claims its place at the node of the higher one, which decides. docs/internals/placement.md has the
// steps. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/protocol/handover/handover.hpp"

namespace processhub::protocol {

/// What the node of the higher copy knows when a claim arrives.
struct ClaimFacts {
  bool has_worked = false;     ///< the higher copy, before the two nodes met
  std::uint32_t own_side = 1;  ///< nodes, while they were apart
  std::uint32_t claimant_side = 1;
};
inline bool claimant_stays(const ClaimFacts& f) { return !f.has_worked || f.claimant_side > f.own_side; }

class Conflicts {
 public:
  Conflicts(Context& context, Registry& registry, Links& links, const Membership& membership,
            Supervisor& supervisor, const Handover& handover)
      : ctx_(context),
        registry_(registry),
        links_(links),
        membership_(membership),
        supervisor_(supervisor),
        handover_(handover) {}

  /// ROLLS_WITH_0_5: its nodes answer no claim, and remove the lower of two starts at once.
  bool takes_claims(NodeId node) const;
  bool all_take_claims() const;
  /// The instance that stands for a child: the latest on a living node, and an active one if there is one.
  const Entry* speaker(const Child& child) const;

  /// Of a local copy that ranks below the instance `higher` of the child `rival`. False: it has claimed its
  /// place, and waits for the verdict.
  bool loses(const LocalChild& local, const Uid& rival, const Entry& higher);
  /// Two copies of it run. Neither moves until that is decided, because only their nodes know their sides.
  bool is_contested(const Child& child) const;
  /// The start for which this one makes way although it ranks higher; null: there is none.
  const Child* yields_to(const Child& child) const;
  /// The copy here has made way for a claim. Unless it has worked, its state is of no use to the other.
  bool has_yielded(const Uid& uid) const;

  /// These are two starts of one id, and one of them is about to be removed.
  void note_rivals(const Child& one, const Child& other);
  /// The reason for the worker of a child that is removed.
  StopReason stop_reason(const Uid& uid) const {
    return losers_.contains(uid) ? StopReason::conflict : StopReason::user;
  }
  void on_child_going(const Child& child);
  /// Its worker on this node is gone.
  void forget(const Uid& uid) { contests_.erase(uid), losers_.erase(uid); }

  /// These return the children that are to be judged again.
  std::vector<Uid> on(NodeId from, const CopyClaims& m);
  std::vector<Uid> on(NodeId from, const CopyVerdicts& m);
  std::vector<Uid> flush();

 private:
  struct Contest {
    enum Outcome : std::uint8_t { open, lost, yielded };
    Uid rival{};
    NodeId node{};            ///< of the rival
    std::uint64_t epoch = 0;  ///< of its instance
    Outcome outcome = open;
    Time ask_again{};
  };
  std::optional<CopyVerdict> decide(NodeId from, const CopyClaim& claim, std::uint32_t side);

  Context& ctx_;
  Registry& registry_;
  Links& links_;
  const Membership& membership_;
  Supervisor& supervisor_;
  const Handover& handover_;
  std::map<Uid, Contest> contests_{};                  ///< of copies on this node
  std::map<NodeId, std::vector<CopyClaim>> claims_{};  ///< of this turn
  std::set<Uid> rivals_{};
  std::set<Uid> losers_{};  ///< removed rivals whose worker here has yet to end
};

}  // namespace processhub::protocol
