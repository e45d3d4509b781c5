// Quorum: whether this side of the cluster may run children, and up to when its workers may start turns. What
// is enough, the partition tolerance says. How it is built: docs/internals/quorum.md.
//
//   The lease     A quorum that answered something sent at T knows this node up to then. It holds it down
//                 later at the earliest, and waits a whole lease from there before it takes children over: no
//                 turn here may start after T plus the lease.
//   The seats     The names that are counted. They are given and taken by the side with a quorum, in an
//                 agreed view where all know the same seats, by the present holder whose name comes first.
//   The roll      Where the plan says `by_vote`, incarnations are counted instead of names. The first voter
//                 proposes each change, and a majority decides (roll.hpp, seat_vote.hpp, vote_storage.hpp).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/quorum/seat_vote.hpp"
#include "core/protocol/quorum/seats.hpp"
#include "core/protocol/quorum/vote_storage.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/result.hpp"
#include "processhub/strategy/partition_tolerance.hpp"

namespace processhub::protocol {

/// A voter with stored votes is about to leave.
struct LeaveFacts {
  std::size_t voters = 0;     ///< that are counted, itself included
  std::size_t remaining = 0;  ///< the others, without those that leave too and whose names come later
  std::size_t staying = 0;    ///< the others that are present, and do not leave
  std::size_t initial_size = 1;
};
/// It gives its vote up if initial_cluster_size others remain, or if only that leaves them a majority.
inline bool keeps_vote(const LeaveFacts& f) {
  const auto voters_left = std::max(f.remaining + 1, std::min(f.voters, f.initial_size));
  return f.staying == 0 || (f.remaining < f.initial_size && 2 * f.staying != voters_left);
}

class QuorumEvents {
 public:
  virtual ~QuorumEvents() = default;
  /// Lost, or regained; or none at first, and then there.
  virtual void on_quorum(bool has) = 0;
  /// Others held this node down, unnoticed here: they may run by now what runs here.
  virtual void on_held_down(NodeId by) = 0;
};

class Quorum : private SeatVoteEvents {
 public:
  Quorum(Context& context, Links& links, Membership& membership, const PartitionTolerance& strategy,
         QuorumEvents& events);

  /// Takes over the stored votes of this node's earlier incarnations.
  void start();
  /// Another rule counts from now on. As at its start, this node waits until others have answered.
  void use(const PartitionTolerance& strategy);
  void on_member_up(NodeId node);
  void on_member_gone(NodeId node, bool left);
  void on(NodeId from, const QuorumProbe& probe);
  void on(NodeId from, const QuorumReply& reply);
  void on(NodeId from, const SeatList& list);
  void on(NodeId from, const RollNews& news);
  void on_stored(const store::PutNote& put, const store::PutNote::Answer& answer);
  void tick();
  Time next_deadline() const;
  /// The view has changed.
  void check();
  /// Perhaps what it waits for has come.
  void look_again() {
    if (waits_) check();
  }
  /// This node leaves: it keeps its vote for its next incarnation, or votes no more. False: that is still
  /// being stored, and leave() should wait.
  bool retire();
  /// This node is about to say that it leaves.
  void leave();
  /// By hand: from now on exactly the nodes up here are counted.
  Result<void> reset_size();

  bool asked_for() const { return plan_.lease > Duration(0); }
  bool lost() const { return lost_; }
  /// Before the present change: only who had one can lose it, and have it back.
  bool had() const { return had_; }
  /// This node has had a quorum, or knows that it has none.
  bool decided() const { return decided_ || !asked_for(); }
  /// No turn of a worker starts later.
  Time turns_until() const { return asked_for() ? turns_until_ : kNever; }
  /// A node out of reach may still run what it ran: nothing is taken over.
  bool must_wait() const;
  SeatVote& vote() { return vote_; }
  /// Somebody here is to be let in, or to go, by a vote that is not over.
  bool votes() const;
  /// A newcomer has yet to be admitted, and that may need this node, which leaves.
  bool owes_admission() const;
  /// Who is counted: names, or lives as "name/incarnation".
  std::vector<std::string> counted() const;
  /// "; the voters n1, n2 are absent", or nothing.
  std::string absent_text() const;
  void list(std::vector<Concern>& out) const;

 private:
  struct Peer {
    Time proven{Time::min()};              ///< the latest moment at which something it answered was sent
    std::optional<std::uint64_t> seats{};  ///< digest of those it knows
    std::uint32_t losses = 0;              ///< of this node, as it said last
    std::uint64_t root = 0;                ///< of its roll
    std::uint64_t epoch = 0;
    NodeId voter{};              ///< the earlier incarnation for which it votes …
    std::uint64_t voter_in = 0;  ///< … in the roll with this digest
  };
  Duration hold() const { return plan_.lease + plan_.lease / 10; }  ///< with a margin for clocks that drift
  using Names = std::set<std::string_view>;
  bool counts(NodeId peer) const;
  Names present() const;
  QuorumView view() const;
  Time lease_of(std::size_t needed) const;
  void decide();
  void time_the_lost();
  bool alike() const;
  bool change_seats();
  bool has_seat(NodeId life) const;
  bool is_formed() const { return plan_.by_vote ? roll_.formed() : seats_.formed(); }
  std::uint64_t digest() const { return plan_.by_vote ? roll_.digest() : seats_.digest(); }
  bool held() const { return decided_ && !lost_; }
  bool has_come(NodeId life) const;
  NodeId heir_of(NodeId voter) const;
  bool proposes() const;
  bool may_decide(const SeatChange& change) const;
  bool awaits_inherited_votes() const;
  bool is_vote_lost(NodeId voter) const;
  bool is_to_vote_out(NodeId voter) const;
  bool would_keep_vote() const;
  const std::pair<const NodeId, Peer>* successor_of(NodeId voter) const;
  SeatChange next_change() const;
  bool advance_roll();
  std::optional<Concern> undecidable() const;
  void take_record(const VoteRecord& record);
  void save_votes();
  void adopt(Roll roll);
  bool counts_more(const RollNews& news) const;
  void send_vote(NodeId voter, const SeatMessage& m) override;
  void answer_vote(NodeId proposer, const SeatMessage& m) override;
  void deliver_answer(NodeId proposer, const SeatMessage& m);
  void on_decided(const SeatChange& change) override;
  void reset_roll();
  bool admit();
  bool forget_lost(const Names& here);
  void tell();
  void tell_seats(NodeId peer);
  void probe(NodeId peer);

  Context& ctx_;
  Links& links_;
  Membership& membership_;
  const PartitionTolerance* strategy_;
  QuorumEvents& events_;
  QuorumPlan plan_;
  std::map<NodeId, Peer> peers_{};  ///< members that are up
  /// Lost lives that may still run what they ran, until then. kNever: the view without them is not agreed.
  std::map<NodeId, Time> out_of_reach_{};
  std::map<NodeId, std::uint32_t> losses_{};  ///< how often each life was lost
  /// Nodes that have left before they were voters, with their sequence. A vote that has begun may admit them.
  std::map<NodeId, std::uint64_t> retired_candidates_{};
  Seats seats_{};
  Roll roll_{};
  SeatVote vote_;
  VoteStorage storage_;
  bool roll_is_stored_ = false;  ///< as RollNews::stored
  Time retired_at_ = kNever;
  bool retirement_stored_ = false;
  bool keeps_vote_ = false;
  std::set<NodeId> kept_votes_{};  ///< of voters that have left gracefully
  std::uint64_t warned_roll_ = 0;  ///< key of the last one that was logged as undecidable
  std::map<std::string, Time, std::less<>> absent_since_{};  ///< holders of seats
  bool decided_ = false;
  bool lost_ = false;
  bool had_ = false;
  bool waits_ = true;  ///< for an agreement, an answer, or time to pass
  Time turns_until_{Time::min()};
  Time probe_due_{};
  unsigned switches_ = 0;  ///< to another sequence of rolls, since the last probes
};

}  // namespace processhub::protocol
