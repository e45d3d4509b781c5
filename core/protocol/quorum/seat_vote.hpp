// SeatVote: decides which change follows a voter configuration (a Roll), by single-decree Paxos among its
// voters. Loop thread.
//
// A voter is an incarnation of a node. If the node stores its VoteRecord before each answer, its next
// incarnation inherits the vote and can help to decide its own admission. Without a record the vote ends with
// the process.
//
// A ballot succeeds with either
//   * more than half of the counted voters, inherited votes included, or
//   * more than half of the counted voters other than the one that is replaced, all of them voting in person.
// Two such sets have a voter in common. The exception would be two halves that each replace a voter of the
// other half, and then one of those voters would have answered after its own end. A voter that has left is
// not counted; its last state stands for its answer.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/protocol/wire/quorum_messages.hpp"
#include "core/protocol/wire/roll.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

/// What a node must remember of its votes.
struct VoteRecord {
  /// The incarnations of this node whose votes are all in this record, oldest first.
  std::vector<NodeId> incarnations{};
  Roll roll{};
  VoterState said{};                       ///< about the change that follows `roll`
  std::vector<std::uint64_t> abandoned{};  ///< roots of the sequences in which it must not vote again
  PROCESSHUB_FIELDS(incarnations, roll, said, abandoned)

  /// One of the incarnations is counted in the roll.
  bool has_seat() const;
};

/// Whether the votes `in_person` and `inherited` decide this change of the roll.
bool decides(const Roll& roll, const SeatChange& change, const std::set<NodeId>& in_person,
             const std::set<NodeId>& inherited);

class SeatVoteEvents {
 public:
  virtual ~SeatVoteEvents() = default;
  /// To whichever node votes for `voter`.
  virtual void send_vote(NodeId voter, const SeatMessage& m) = 0;
  /// Must reach the proposer, which may be this node, only after SeatVote::record() is stored.
  virtual void answer_vote(NodeId proposer, const SeatMessage& m) = 0;
  /// The roll it follows is to be followed by this change of it.
  virtual void on_decided(const SeatChange& change) = 0;
};

class SeatVote {
 public:
  SeatVote(NodeId self, SeatVoteEvents& events) : self_(self), events_(events) {}

  /// Another roll, or one more voter of it has left.
  void follow(const Roll& roll);
  /// Takes over the votes of earlier incarnations. Call it before the first follow(), and merge() after that.
  void inherit(const VoteRecord& record);
  /// Honours the promises of a stored record. Call follow() first if its roll is a later one.
  void merge(const VoteRecord& record);
  /// An inherited vote is not cast before this call.
  void allow_inherited_vote() { may_use_inherited_ = true; }
  /// The earlier incarnation for which this node votes in the current roll; none if there is none.
  NodeId inherited_seat() const { return seat_ == self_ ? NodeId() : seat_; }
  VoteRecord record() const;

  /// Proposes the change, unless it has proposed one later than `late`: answers may be on their way.
  void propose(const SeatChange& change, Time now, Time late);
  /// From now on this node does not vote.
  LastWord retire();
  void on(NodeId from, const SeatPrepare& m);
  void on(NodeId from, const SeatPromise& m);
  void on(NodeId from, const SeatAccept& m);
  void on(NodeId from, const SeatAccepted& m);

 private:
  enum class Phase : std::uint8_t { none, preparing, accepting };
  bool votes() const { return seat_ && !retired_ && (seat_ == self_ || may_use_inherited_); }
  void abandon(const Roll& roll);
  void find_seat();
  void begin(Phase phase);
  template <class M>
  void ask_all(const M& m);
  void prepare(const SeatChange& change);
  void hear(const VoterState& said);
  bool count_yes(NodeId from, NodeId voter);

  const NodeId self_;
  SeatVoteEvents& events_;
  Roll roll_{};
  /// Roots of sequences it has turned away from: what it promised there is forgotten, so it votes there only
  /// once a later roll counts this incarnation.
  std::set<std::uint64_t> abandoned_{};
  /// By root: the last epoch in which a forgotten promise may have been made for this incarnation.
  std::map<std::uint64_t, std::uint64_t> forgotten_upto_{};
  std::vector<NodeId> predecessors_{};  ///< earlier incarnations whose votes it knows, oldest first
  NodeId seat_{};                       ///< the voter of the roll for which it answers; none: it has no vote
  bool may_use_inherited_ = false;
  bool retired_ = false;
  VoterState own_{};
  // What it proposes.
  Phase phase_ = Phase::none;
  SeatBallot ballot_{};
  std::uint64_t highest_ = 0;  ///< of all ballots it heard of
  SeatChange wanted_{};
  VoterState latest_{};  ///< of those that answered the one that accepted the highest ballot
  std::set<NodeId> yes_in_person_{};
  std::set<NodeId> yes_inherited_{};
  Time since_{};
};

}  // namespace processhub::protocol
