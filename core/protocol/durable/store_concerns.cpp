#include "core/protocol/durable/store_concerns.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

namespace {

/// A node that has ended counts as alive in the store for five seconds.
constexpr Duration kStranger = std::chrono::seconds(8);
constexpr Duration kSlow = std::chrono::seconds(1);

std::vector<store::Finding> findings_of(const store::Look::Answer& poll) {
  auto findings = poll.findings;
  if (poll.risk != nullptr)
    findings.push_back(
        {"store_unsafe",
         std::string("the store can lose changes that durable children have acknowledged: ") + poll.risk,
         "turn fsync and synchronous_commit on, and name standbys in synchronous_standby_names"});
  return findings;
}

Concern concern_of(NodeId stranger, bool member) {
  if (member)
    return {"store_copied", true,
            stranger.str() +
                " does not write to this node's store, but to a copy of it: durable children "
                "lose changes when they move",
            "compare `store` of the two, and stop the node that has the wrong one"};
  return {
      "store_shared", true,
      stranger.str() +
          " uses this store, but is not a member of this cluster: each durable child runs on one side only",
      "if there is a network partition, fix it; otherwise these are two clusters: merge them with hubctl "
      "join, or give each its own store"};
}

}  // namespace

void StoreConcerns::list(const std::string& silence, std::vector<Concern>& out) const {
  if (!silence.empty())
    out.push_back({"store_silent", true, silence + ": durable children on this node cannot answer",
                   "this node's log has the store's error; if there is none, check the store's disk, its "
                   "server, its locks and its synchronous standbys"});
  else if (slowest_ >= kSlow)
    out.push_back({"store_slow", false,
                   "the store took " + seconds_text(slowest_) +
                       " to answer, and so does every call that changes a durable child",
                   "check the load on the store's disk or server"});
  if (!refused_.empty()) out.push_back(refusal());
  if (ctx_.now < conflicts_shown_until_)
    out.push_back(
        {"store_went_back", true,
         "the store has lost saves or messages of " + children_text(conflicts_) + ", most recently '" +
             last_conflict_ + "': they have restarted from their stored state",
         "after a restore or a failover to a standby that lagged, answered changes are lost: check them "
         "against your own records"});
  for (const auto& [code, text, advice] : findings_) out.push_back({code, false, text, advice});
  const auto stranger =
      std::ranges::find_if(strangers_, [](const auto& one) { return one.second.is_logged; });
  if (stranger != strangers_.end()) out.push_back(concern_of(stranger->first, stranger->second.member));
  if (!unreadable_.empty())
    out.push_back({"store_damaged", true,
                   "the store has " + children_text(unreadable_.size()) +
                       " whose spec cannot be read, the first is '" + unreadable_.begin()->second + "'",
                   "restore the store from a backup, or run the version that wrote it; hubctl export shows "
                   "what is left"});
}

void StoreConcerns::note_conflict(const std::string& id) {
  constexpr Duration kShown = std::chrono::minutes(10);
  conflicts_ = ctx_.now < conflicts_shown_until_ ? conflicts_ + 1 : 1;
  last_conflict_ = id;
  conflicts_shown_until_ = ctx_.now + kShown;
  ctx_.note(LogPart::children, LogLevel::error,
            "restarts from the store, which has lost its last save or a message that it had handled", id);
}

void StoreConcerns::note_unreadable(const Uid& uid, const std::string& id) {
  unreadable_.emplace(uid, id);
  ctx_.log(LogPart::children, LogLevel::error,
           "the store has a child that this version cannot read: '" + id + "'");
}

void StoreConcerns::on_polled(const store::Look::Answer& answer, Duration took) {
  constexpr Duration kSlowIsShown = std::chrono::seconds(5);
  took = std::max(took, answer.slowest);
  if (took >= kSlow || ctx_.now - slowest_at_ > kSlowIsShown) {
    slowest_ = took;
    slowest_at_ = ctx_.now;
  }
  note_refused(answer.refused);
  for (const auto& finding : answer.findings)
    if (std::ranges::count(findings_, finding.code, &store::Finding::code) == 0)
      ctx_.log(LogPart::children, LogLevel::warn, finding.text);
  findings_ = findings_of(answer);
}

Concern StoreConcerns::refusal() const {
  const auto& first = refused_.front();
  const auto* child = registry_.find(first.uid);
  const auto id = child != nullptr && child->spec ? std::string(child->spec->spec.id) : first.id;
  const auto others = refused_.size() == 1 ? "" : " and " + std::to_string(refused_.size() - 1) + " more";
  return {"store_refuses", true,
          "the store refuses a request for " + (id.empty() ? "this node" : "child '" + id + "'") + others +
              ": " + first.why,
          "the request is retried, and other children are not affected; end the session that has the lock, "
          "or fix what the error names"};
}

void StoreConcerns::note_refused(const std::vector<store::Refused>& refused) {
  const bool changed =
      refused.empty() != refused_.empty() || (!refused.empty() && refused[0].uid != refused_[0].uid);
  refused_ = refused;
  if (!changed) return;
  if (refused_.empty())
    return ctx_.log(LogPart::children, LogLevel::info, "the store accepts all requests again");
  ctx_.log(LogPart::children, LogLevel::error, refusal().text);
}

void StoreConcerns::see_strangers(const std::vector<NodeId>& alive, bool has_quorum) {
  auto before = std::exchange(strangers_, {});
  const auto see = [&](NodeId node, bool member) {
    const auto known = before.find(node);
    const bool stays = known != before.end() && known->second.member == member;
    auto& stranger = strangers_[node] = stays ? known->second : Stranger{ctx_.now, member};
    if (ctx_.now - stranger.since >= kStranger && !std::exchange(stranger.is_logged, true))
      ctx_.log(LogPart::children, LogLevel::warn, concern_of(node, member).text);
  };
  for (const auto node : alive)
    if (node && node != ctx_.self() && !membership_.is_up(node)) see(node, false);
  if (!has_quorum) return;  // without a quorum no member registers in the store
  for (const auto& [node, member] : membership_.members())
    if (member.liveness == Liveness::up && member.record.store == StoreReach::steady &&
        !std::binary_search(alive.begin(), alive.end(), node))
      see(node, true);
}

}  // namespace processhub::protocol
