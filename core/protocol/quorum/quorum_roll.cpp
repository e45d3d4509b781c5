// The roll of a quorum: who proposes which change of it, and which of two rolls counts. See quorum.hpp.
#include <algorithm>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/text/strings.hpp"
#include "core/protocol/quorum/quorum.hpp"

namespace processhub::protocol {

bool Quorum::has_seat(NodeId life) const {
  return plan_.by_vote ? roll_.has(life) && !roll_.has_left(life) : seats_.has(life.name());
}

std::vector<std::string> Quorum::counted() const {
  if (!plan_.by_vote) return seats_.names();
  std::vector<std::string> out;
  for (const auto life : roll_.counted()) out.push_back(life.str());
  return out;
}

std::string Quorum::absent_text() const {
  auto absent = roll_.counted();
  std::erase_if(absent,
                [this](NodeId voter) { return voter.name() == ctx_.self().name() || has_come(voter); });
  if (absent.empty()) return {};
  return "; absent voters: " + listed(absent, [](NodeId voter) { return std::string(voter.name()); });
}

/// Another incarnation of its name that is here, and synced; null if there is none.
const std::pair<const NodeId, Quorum::Peer>* Quorum::successor_of(NodeId voter) const {
  const auto* member = membership_.up_life_of(voter);
  const auto peer =
      member == nullptr || member->record.id == voter ? peers_.end() : peers_.find(member->record.id);
  return peer != peers_.end() && counts(peer->first) ? &*peer : nullptr;
}

/// It is here, and synced.
bool Quorum::has_come(NodeId life) const {
  return life == ctx_.self() || (peers_.contains(life) && counts(life));
}

/// The present node that has inherited the vote of this incarnation; none if there is none.
NodeId Quorum::heir_of(NodeId voter) const {
  if (voter == vote_.inherited_seat()) return ctx_.self();
  const auto* next = successor_of(voter);
  return next != nullptr && next->second.voter == voter ? next->first : NodeId();
}

/// The first voter that is present in person; if there is none, the first heir.
bool Quorum::proposes() const {
  const auto voters = roll_.counted();
  for (const auto voter : voters)
    if (has_come(voter)) return voter == ctx_.self();
  for (const auto voter : voters)
    if (const auto heir = heir_of(voter)) return heir == ctx_.self();
  return false;
}

bool Quorum::may_decide(const SeatChange& change) const {
  std::set<NodeId> in_person;
  std::set<NodeId> inherited;
  for (const auto voter : roll_.counted()) {
    if (has_come(voter)) in_person.insert(voter);
    if (heir_of(voter)) inherited.insert(voter);
  }
  return decides(roll_, change, in_person, inherited);
}

/// A node that is about to regain its quorum does not refuse its program's first requests with `partitioned`.
bool Quorum::awaits_inherited_votes() const {
  if (!vote_.inherited_seat() || ctx_.now >= ctx_.began + 2 * hold()) return false;
  const auto here = present();
  const auto voters = roll_.counted();
  const auto back = std::ranges::count_if(voters, [&](NodeId voter) { return here.contains(voter.name()); });
  return static_cast<std::size_t>(back) * 2 > voters.size();
}

/// A voter that is gone but has not certainly ended may run behind a network partition, so only a side with a
/// majority removes it.
bool Quorum::is_to_vote_out(NodeId voter) const {
  if (roll_.has_left(voter) || (membership_.said_leave(voter) && !kept_votes_.contains(voter))) return true;
  return membership_.absences().is_name_gone(voter.name()) && (held() || membership_.has_left(voter));
}

/// What is to be changed next so that the roll has who is here and who may come back.
SeatChange Quorum::next_change() const {
  const auto is_synced = [this](NodeId node) {
    return membership_.members().at(node).record.status == MemberStatus::synced;
  };
  // A voter that has left and still counts goes first, or the other changes might lack a majority.
  auto voters = roll_.voters;
  std::ranges::stable_sort(voters, {}, [this](NodeId life) { return roll_.has_left(life); });
  for (const auto life : voters) {
    if (membership_.is_up(life) && !roll_.has_left(life)) continue;
    if (const auto* heir = successor_of(life); heir != nullptr && is_synced(heir->first))
      return {life, heir->first};
    if (life == vote_.inherited_seat()) return {life, ctx_.self()};
    if (is_to_vote_out(life)) return {life, {}};
  }
  for (const auto& [node, peer] : peers_) {
    const bool may_come = plan_.admits || roll_.knew(node.name());
    if (may_come && !roll_.holder(node.name()) && is_synced(node)) return {{}, node};
  }
  return {};
}

bool Quorum::votes() const { return plan_.by_vote && roll_.formed() && !lost_ && next_change(); }

bool Quorum::owes_admission() const {
  if (!plan_.by_vote || !plan_.admits || !held() || retired_at_ != kNever || !has_seat(ctx_.self()))
    return false;
  bool has_newcomer = false;
  for (const auto& [node, peer] : peers_) {
    if (membership_.is_leaving(node)) continue;
    if (has_seat(node) && !would_keep_vote()) return false;
    has_newcomer = has_newcomer || !has_seat(node);
  }
  return has_newcomer;
}

bool Quorum::would_keep_vote() const {
  if (!plan_.by_vote || !storage_.on() || !has_seat(ctx_.self())) return false;
  LeaveFacts f{.initial_size = plan_.formed_by};
  for (const auto voter : roll_.counted()) {
    ++f.voters;
    if (voter == ctx_.self()) continue;
    const bool leaves = has_come(voter) && membership_.is_leaving(voter);
    if (!leaves || voter < ctx_.self()) ++f.remaining;
    if (has_come(voter) && !leaves) ++f.staying;
  }
  return keeps_vote(f);
}

/// True when the cluster has formed just now. Everything else comes about by votes.
bool Quorum::advance_roll() {
  if (!roll_.formed() || (roll_is_stored_ && roll_.counted().empty())) {
    if (present().size() < plan_.formed_by || has_cut_join_short(membership_)) return false;
    reset_roll();
    return true;
  }
  if (!proposes()) return false;
  const auto change = next_change();
  if (!change) return false;
  if (may_decide(change)) {
    // Each of the two phases waits for a write of every voter.
    const auto patience = plan_.lease / 4 + 4 * storage_.last_write_took();
    if (storage_.is_current()) vote_.propose(change, ctx_.now, ctx_.now - patience);
  } else if (const auto concern = undecidable();
             concern && std::exchange(warned_roll_, roll_.key()) != roll_.key()) {
    ctx_.log(LogPart::quorum, LogLevel::error,
             concern->text + ": there will be a quorum only after reset-cluster-size");
  }
  return false;
}

/// The voter has ended, and nobody has inherited its vote or still can.
bool Quorum::is_vote_lost(NodeId voter) const {
  const auto* next = successor_of(voter);
  if ((!membership_.has_left(voter) && next == nullptr) || heir_of(voter)) return false;
  if (!storage_.on() || voter.name() == ctx_.self().name()) return true;
  return next != nullptr && next->second.voter_in == digest();
}

/// With too many lost votes nobody can be admitted, whoever comes back.
std::optional<Concern> Quorum::undecidable() const {
  std::set<NodeId> in_person;
  std::set<NodeId> inherited;
  std::vector<NodeId> lost;
  for (const auto voter : roll_.counted()) {
    if (is_vote_lost(voter))
      lost.push_back(voter);
    else
      (membership_.has_left(voter) ? inherited : in_person).insert(voter);
  }
  if (lost.empty() || decides(roll_, {lost.front(), {}}, in_person, inherited)) return std::nullopt;
  return Concern{"votes_lost", true,
                 std::to_string(lost.size()) + " of the " + std::to_string(roll_.counted().size()) +
                     " nodes that vote on the quorum have restarted without their votes, so it cannot be "
                     "known whether another "
                     "part of the cluster still runs",
                 "make sure that no other part runs, then: hubctl reset-cluster-size; with a store or a "
                 "crash_file on every "
                 "node the votes survive a restart"};
}

void Quorum::list(std::vector<Concern>& out) const {
  constexpr Duration kSlowWrite = std::chrono::seconds(3);
  if (auto concern = lost_ ? undecidable() : std::nullopt) out.push_back(std::move(*concern));
  if (storage_.waited() >= kSlowWrite)
    out.push_back({"votes_unsaved", true,
                   "its quorum votes have not been stored for " + seconds_text(storage_.waited()) +
                       ": until they are, it cannot vote to admit a node",
                   "the log of this node says why its store or crash_file does not answer"});
}

/// The first of all, or by hand: those that are here, without asking anybody.
void Quorum::reset_roll() {
  std::vector<NodeId> here{ctx_.self()};
  for (const auto& [node, peer] : peers_)
    if (counts(node)) here.push_back(node);
  auto fresh = Roll::of(std::move(here), roll_.formed() ? roll_.resets + 1 : 0);
  for (const auto& name : roll_.former) fresh.note_former(name);
  adopt(std::move(fresh));
}

void Quorum::adopt(Roll roll) {
  roll.note_left_of(roll_);
  std::erase_if(retired_candidates_,
                [this](const auto& one) { return !membership_.members().contains(one.first); });
  for (const auto& [node, root] : retired_candidates_)
    if (root == roll.root) roll.note_left({node, {}});
  roll_is_stored_ = roll_is_stored_ && roll.root == roll_.root;
  PH_CHECK_COSTLY(!roll.formed() || roll.is_well_formed());
  roll_ = std::move(roll);
  std::erase_if(kept_votes_, [this](NodeId voter) { return !roll_.has(voter); });
  for (const auto voter : roll_.counted()) membership_.expect(voter);
  vote_.follow(roll_);
  save_votes();
}

void Quorum::on_decided(const SeatChange& change) {
  PH_CHECK(plan_.by_vote && roll_.formed());
  adopt(roll_.after(change));
  tell();
  decide();
  waits_ = true;
}

/// It is not counted from now on: who hears its last word knows no earlier roll than the one it is about. If
/// the retirement is not stored, a successor may still vote for this node, and the others must remove it by a
/// vote.
void Quorum::leave() {
  if (keeps_vote_)
    for (const auto& [node, peer] : peers_)
      links_.send(node, Lane::control, RollNews{roll_, held(), roll_is_stored_, false, true});
  if (!asked_for() || !plan_.by_vote || (storage_.on() && !retirement_stored_)) return;
  const auto last = vote_.retire();
  if (roll_.formed() && !roll_.has(ctx_.self()))
    for (const auto& [node, peer] : peers_)
      links_.send(node, Lane::control, RollNews{roll_, held(), roll_is_stored_, true});
  if (!roll_.note_left(last)) return;
  vote_.follow(roll_);
  tell();
}

/// Of one sequence the later one. Of two sequences that which was begun by hand, then that which somebody has
/// a quorum of; every node decides alike.
bool Quorum::counts_more(const RollNews& news) const {
  const auto& other = news.roll;
  if (other.root == roll_.root) return other.epoch > roll_.epoch;
  // A stored roll may be long out of date: it never displaces one under which children run.
  if (news.stored != roll_is_stored_ && (news.stored ? held() : news.held)) return !news.stored;
  if (other.resets != roll_.resets) return other.resets > roll_.resets;
  if (news.held != held()) return news.held;
  if (news.stored && roll_is_stored_ && other.newest() != roll_.newest())
    return other.newest() > roll_.newest();
  return std::pair(other.voters.size(), other.root) > std::pair(roll_.voters.size(), roll_.root);
}

void Quorum::on(NodeId from, const RollNews& m) {
  const auto peer = peers_.find(from);
  const bool known = peer != peers_.end() || membership_.said_leave(from);
  if (!asked_for() || !plan_.by_vote || !known || !m.roll.is_well_formed()) return;
  const auto before = roll_.digest();
  const auto root_before = roll_.root;
  const auto epoch_before = roll_.epoch;
  if (m.retired) retired_candidates_[from] = m.roll.root;
  if (m.retired && roll_.has(from)) adopt(roll_);
  if (m.roll.key() != roll_.key() && (!roll_.formed() || counts_more(m))) {
    const bool stored = m.stored && (roll_is_stored_ || m.roll.root != roll_.root);
    adopt(m.roll);
    roll_is_stored_ = stored;
  } else if (roll_.note_left_of(m.roll)) {
    vote_.follow(roll_);
    save_votes();
  }
  if (m.keeps_vote) kept_votes_.insert(from);
  // Within one sequence, the voter configuration never goes back.
  PH_CHECK(root_before == 0 || roll_.root != root_before || roll_.epoch >= epoch_before);
  if (m.roll.root == roll_.root && !m.stored) roll_is_stored_ = false;
  if (peer != peers_.end()) {
    peer->second.root = m.roll.root;
    peer->second.epoch = m.roll.epoch;
    if (peer->second.seats) peer->second.seats = m.roll.digest();
  }
  if (roll_.digest() != before) {
    // Stored and running sequences can displace each other in a circle. If each change went to all peers, the
    // messages would multiply without end. The next probes spread the last change.
    constexpr unsigned kSwitchesPerProbe = 2;
    if (roll_.root == root_before || ++switches_ <= kSwitchesPerProbe) tell();
    check();
  } else if (m.roll.digest() != before && peer != peers_.end()) {
    tell_seats(from);
  }
}

}  // namespace processhub::protocol
