#include "core/protocol/placement/conflicts.hpp"

#include <algorithm>
#include <utility>

#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"
#include "core/protocol/links/batches.hpp"
#include "core/protocol/placement/rivals.hpp"
#include "core/protocol/wire/note_text.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kClaimAgain = std::chrono::milliseconds(300);
}  // namespace

bool Conflicts::takes_claims(NodeId node) const {
  static const auto offer = hash64(kClaimsOffer);
  const auto& types = node == ctx_.self() ? ctx_.identity.types : membership_.members().at(node).record.types;
  return (!types || offers(types, offer)) && !mutated(Mutation::first_copy_wins);
}

bool Conflicts::all_take_claims() const {
  return takes_claims(ctx_.self()) && std::ranges::all_of(membership_.members(), [this](const auto& member) {
           return !is_up(member.second) || takes_claims(member.first);
         });
}

const Entry* Conflicts::speaker(const Child& child) const {
  const auto lists = [this](const Entry& e) { return e.listed() && membership_.is_up(e.node); };
  const auto* active = child.latest([&](const Entry& e) { return lists(e) && e.role == Role::active; });
  return active != nullptr ? active : child.latest(lists);
}

bool Conflicts::loses(const LocalChild& local, const Uid& rival, const Entry& higher) {
  if (!local.has_worked() || !takes_claims(higher.node)) return true;
  auto& contest = contests_[local.uid];
  if (contest.rival != rival || contest.node != higher.node || contest.epoch != higher.epoch)
    contest = {rival, higher.node, higher.epoch};
  if (contest.outcome != Contest::open) return true;
  if (ctx_.now < contest.ask_again) return false;
  contest.ask_again = ctx_.now + kClaimAgain;
  claims_[higher.node].push_back({local.uid, rival});
  return false;
}

std::vector<Uid> Conflicts::flush() {
  std::vector<Uid> decided;
  for (auto& [node, claims] : std::exchange(claims_, {})) {
    if (node == ctx_.self()) {
      decided = on(node, CopyClaims{std::move(claims)});
    } else if (membership_.is_up(node)) {
      for (auto& batch : in_batches(std::move(claims)))
        links_.send(node, Lane::control,
                    CopyClaims{std::move(batch), membership_.members().at(node).own_side});
    }
  }
  return decided;
}

/// Nothing: the copy here is on its way, or makes way already. The claim is repeated.
std::optional<CopyVerdict> Conflicts::decide(NodeId from, const CopyClaim& claim, std::uint32_t side) {
  auto* child = registry_.find(claim.rival);
  const auto* claimant = registry_.find(claim.uid);
  if (child == nullptr || !child->spec || claimant == nullptr || !claimant->spec) return std::nullopt;
  const auto* local = supervisor_.find(claim.rival);
  const auto* row = child->entry_of(ctx_.self());
  if (row == nullptr || !row->listed() || handover_.goes_to(claim.rival) ||
      (local != nullptr && local->state == LocalState::stopping))
    return std::nullopt;
  const bool is_same_start = claim.uid == claim.rival;
  if (!is_same_start && yields_to(*child) != nullptr) return std::nullopt;
  const auto* member = from == ctx_.self() ? nullptr : &membership_.members().at(from);
  const auto met = member == nullptr ? ctx_.now : member->up_since;
  if (!claimant_stays(
          {local != nullptr && local->worked_since < met, member == nullptr ? 1 : member->own_side, side}))
    return CopyVerdict{claim.uid, claim.rival};
  const auto epoch = is_same_start ? child->highest_epoch() + 1 : 0;
  if (is_same_start) registry_.note_epoch(*child, epoch);
  contests_[claim.rival] = {claim.uid, from, epoch, Contest::yielded};
  return CopyVerdict{claim.uid, claim.rival, true, epoch};
}

std::vector<Uid> Conflicts::on(NodeId from, const CopyClaims& m) {
  if (!membership_.is_up(from)) return {};
  CopyVerdicts verdicts;
  std::vector<Uid> yielding;
  for (const auto& claim : m.claims) {
    const auto verdict = decide(from, claim, m.side);
    if (verdict) verdicts.verdicts.push_back(*verdict);
    if (verdict && verdict->stays) yielding.push_back(claim.rival);
  }
  if (from == ctx_.self()) return yielding.append_range(on(from, verdicts)), yielding;
  if (!verdicts.verdicts.empty()) links_.send(from, Lane::control, verdicts);
  return yielding;
}

std::vector<Uid> Conflicts::on(NodeId from, const CopyVerdicts& m) {
  std::vector<Uid> decided;
  for (const auto& verdict : m.verdicts) {
    const auto found = contests_.find(verdict.uid);
    auto* local = supervisor_.find(verdict.uid);
    if (found == contests_.end() || local == nullptr) continue;
    auto& contest = found->second;
    if (contest.outcome != Contest::open || contest.node != from || contest.rival != verdict.rival) continue;
    decided.push_back(verdict.uid);
    if (!verdict.stays) {
      contest.outcome = Contest::lost;
    } else if (verdict.epoch > local->epoch && !handover_.is_committed(verdict.uid)) {
      ctx_.note(LogPart::moves, LogLevel::info, "stays, and its copy on " + from.str() + " stops",
                local->spec->spec.id);
      supervisor_.raise_epoch(*local, verdict.epoch);
      contests_.erase(found);
    }
  }
  return decided;
}

bool Conflicts::is_contested(const Child& child) const {
  if (child.durable() || mutated(Mutation::loser_stays)) return false;
  if (child.has_rival()) return true;
  return child.owners().size() == 1 && running_copies(child, membership_) > 1;
}

bool Conflicts::has_yielded(const Uid& uid) const {
  const auto found = contests_.find(uid);
  return found != contests_.end() && found->second.outcome == Contest::yielded;
}

const Child* Conflicts::yields_to(const Child& child) const {
  if (contests_.empty() || !has_yielded(child.uid)) return nullptr;
  const auto* rival = registry_.find(contests_.at(child.uid).rival);
  return rival != nullptr && rival != &child && rival->spec && speaker(*rival) != nullptr ? rival : nullptr;
}

void Conflicts::note_rivals(const Child& one, const Child& other) { rivals_.insert({one.uid, other.uid}); }

void Conflicts::on_child_going(const Child& child) {
  if (rivals_.empty() || rivals_.erase(child.uid) == 0) return;
  const auto& id = child.spec->spec.id;
  const auto slots = registry_.all_of(id);
  const auto* const first = registry_.at(slots[0]);
  const auto* const winner = first != &child ? first : slots.size() > 1 ? registry_.at(slots[1]) : nullptr;
  if (winner == nullptr) return;
  if (slots.size() == 2) rivals_.erase(winner->uid);
  supervisor_.find(child.uid) != nullptr ? void(losers_.insert(child.uid)) : forget(child.uid);
  ctx_.hook(hook::ChildConflict{id, winner->uid, child.uid});
  // Equal specs: several nodes declare it and had not met yet. Nobody's wish is lost.
  const bool equal = encode_body(winner->spec->spec) == encode_body(child.spec->spec);
  ctx_.note(
      LogPart::moves, equal ? LogLevel::info : LogLevel::warn,
      std::string(equal ? "started by several nodes" : "started twice with different specs") +
          (winner->durable() && !child.durable() ? ", the durable one wins"
                                                 : ", the start by " + winner->uid.origin.str() + " wins"),
      id);
}

}  // namespace processhub::protocol
