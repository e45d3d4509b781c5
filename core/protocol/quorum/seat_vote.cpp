#include "core/protocol/quorum/seat_vote.hpp"

#include <algorithm>

#include "core/base/check.hpp"
#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {
/// Besides the one with a seat. A node that crashes at every start must not grow its record for ever.
constexpr std::size_t kMostPredecessors = 8;
}  // namespace

bool VoteRecord::has_seat() const {
  return std::ranges::any_of(incarnations, [&](NodeId one) { return roll.has(one) && !roll.has_left(one); });
}

bool decides(const Roll& roll, const SeatChange& change, const std::set<NodeId>& in_person,
             const std::set<NodeId>& inherited) {
  std::size_t counted = 0, yes = 0, others = 0, others_in_person = 0;
  for (const auto voter : roll.counted()) {
    const bool agrees = in_person.contains(voter) || inherited.contains(voter);
    ++counted;
    if (agrees) ++yes;
    if (voter == change.out) continue;
    ++others;
    if (mutated(Mutation::counts_half_of_successors) ? agrees : in_person.contains(voter)) ++others_in_person;
  }
  return yes * 2 > counted || others_in_person * 2 > others;
}

void SeatVote::follow(const Roll& roll) {
  const bool same = roll.key() == roll_.key();
  if (same && roll.left.size() == roll_.left.size()) return;
  // While a cluster forms, a node can switch between two sequences and back. It keeps its vote if it has
  // certainly promised nothing that it could now forget.
  const auto holder = roll_.holder(self_.name());
  const bool has_never_voted = roll_.epoch == 0 && !own_.promised && (!holder || holder == self_);
  if (roll_.formed() && roll.root != roll_.root && !has_never_voted) abandon(roll_);
  roll_ = roll;
  phase_ = Phase::none;  // others are asked now
  if (same) return;
  if (!roll.has(seat_)) std::erase(predecessors_, seat_);
  own_ = {};
  // A promise is about one roll, so none is forgotten in a later one.
  if (roll.has(self_) && abandoned_.contains(roll.root) && roll.epoch > forgotten_upto_[roll.root])
    abandoned_.erase(roll.root);
  find_seat();
}

void SeatVote::abandon(const Roll& roll) {
  abandoned_.insert(roll.root);
  auto& upto = forgotten_upto_[roll.root];
  upto = std::max(upto, roll.epoch);
}

void SeatVote::find_seat() {
  const auto holder = roll_.holder(self_.name());
  const bool known = holder == self_ || std::ranges::find(predecessors_, holder) != predecessors_.end();
  seat_ = known && !abandoned_.contains(roll_.root) ? holder : NodeId();
}

void SeatVote::inherit(const VoteRecord& record) {
  PH_CHECK(predecessors_.empty() && !roll_.formed());
  const auto& all = record.incarnations;
  for (std::size_t i = 0; i < all.size(); ++i)
    if (record.roll.has(all[i]) || i + kMostPredecessors >= all.size()) predecessors_.push_back(all[i]);
}

void SeatVote::merge(const VoteRecord& record) {
  abandoned_.insert(record.abandoned.begin(), record.abandoned.end());
  // A second process of this name may have voted for this one, in any epoch.
  if (std::ranges::count(record.incarnations, self_) > 0)
    for (const auto root : record.abandoned) forgotten_upto_[root] = UINT64_MAX;
  // The next record replaces this one, and with it the promises in the other sequence.
  if (record.has_seat() && record.roll.root != roll_.root) abandon(record.roll);
  find_seat();
  if (record.roll.key() != roll_.key() || mutated(Mutation::forgets_stored_votes)) return;
  // An accepted ballot is a promise too, even if a damaged record has a lower one.
  const auto promised = std::max({own_.promised, record.said.promised, record.said.accepted});
  if (own_.accepted < record.said.accepted) own_ = record.said;
  own_.promised = promised;
  highest_ = std::max(highest_, promised.count);
}

/// A voter that has retired leaves no vote behind: others rely on its last state being final.
VoteRecord SeatVote::record() const {
  PH_CHECK(own_.accepted <= own_.promised);
  VoteRecord out{predecessors_, roll_, own_, {abandoned_.begin(), abandoned_.end()}};
  if (retired_)
    out.roll.note_left({self_, own_});
  else
    out.incarnations.push_back(self_);
  return out;
}

LastWord SeatVote::retire() {
  retired_ = true;
  return {self_, own_};
}

void SeatVote::begin(Phase phase) {
  phase_ = phase;
  yes_in_person_.clear();
  yes_inherited_.clear();
}

template <class M>
void SeatVote::ask_all(const M& m) {
  for (const auto voter : roll_.counted()) {
    if (voter == seat_)
      on(self_, m);
    else
      events_.send_vote(voter, m);
  }
}

void SeatVote::propose(const SeatChange& change, Time now, Time late) {
  if (!votes() || (phase_ != Phase::none && since_ > late)) return;
  PH_CHECK(seat_.name() == self_.name());
  PH_CHECK_COSTLY(roll_.has(seat_) && !abandoned_.contains(roll_.root));
  since_ = now;
  prepare(change);
}

void SeatVote::prepare(const SeatChange& change) {
  for (const auto& last : roll_.left) highest_ = std::max(highest_, last.said.promised.count);
  ballot_ = {++highest_, self_};
  begin(Phase::preparing);
  wanted_ = change;
  latest_ = {};
  for (const auto& last : roll_.left) hear(last.said);
  ask_all(SeatPrepare{roll_.key(), ballot_});
}

void SeatVote::hear(const VoterState& said) {
  if (said.accepted && latest_.accepted < said.accepted) latest_ = said;
}

/// True: the ballot has enough votes.
bool SeatVote::count_yes(NodeId from, NodeId voter) {
  PH_CHECK(phase_ != Phase::none && ballot_.by == self_);
  if (!voter) yes_in_person_.insert(from);
  if (voter && voter.name() == from.name()) yes_inherited_.insert(voter);
  return decides(roll_, wanted_, yes_in_person_, yes_inherited_);
}

void SeatVote::on(NodeId from, const SeatPrepare& m) {
  highest_ = std::max(highest_, m.ballot.count);
  if (m.roll != roll_.key() || !votes()) return;
  own_.promised = std::max(own_.promised, m.ballot);
  events_.answer_vote(from, SeatPromise{m.roll, own_, inherited_seat()});
}

void SeatVote::on(NodeId from, const SeatPromise& m) {
  highest_ = std::max(highest_, m.said.promised.count);
  if (m.roll != roll_.key() || phase_ != Phase::preparing || m.said.promised != ballot_) return;
  hear(m.said);
  if (!count_yes(from, m.voter)) return;
  // That one may have been decided already. Others may be asked for it.
  if (latest_.accepted && latest_.change != wanted_ && !mutated(Mutation::forgets_votes))
    return prepare(SeatChange(latest_.change));
  begin(Phase::accepting);
  ask_all(SeatAccept{roll_.key(), ballot_, wanted_});
}

void SeatVote::on(NodeId from, const SeatAccept& m) {
  highest_ = std::max(highest_, m.ballot.count);
  if (m.roll != roll_.key() || !votes() || m.ballot < own_.promised) return;
  PH_CHECK(own_.accepted <= m.ballot);
  own_ = {m.ballot, m.ballot, m.change};
  events_.answer_vote(from, SeatAccepted{m.roll, m.ballot, inherited_seat()});
}

void SeatVote::on(NodeId from, const SeatAccepted& m) {
  if (m.roll != roll_.key() || phase_ != Phase::accepting || m.ballot != ballot_) return;
  if (!count_yes(from, m.voter)) return;
  phase_ = Phase::none;
  events_.on_decided(SeatChange(wanted_));
}

}  // namespace processhub::protocol
