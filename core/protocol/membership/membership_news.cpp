// What others tell Membership: their heartbeats, who is there, who is gone, and that this node is refused.
#include <algorithm>
#include <utility>

#include "core/protocol/membership/membership.hpp"

namespace processhub::protocol {

void Membership::on_refused(const Refusal& r, const std::string& seed) {
  if (joins_.on_refused(r, seed)) return;
  const bool news = refusals_.insert(r.from.str() + r.why).second;
  if (news) ctx_.log(LogPart::membership, LogLevel::error, "refused by " + r.from.str() + ": " + r.why);
  if (!r.final) return;
  // A member that already works with others is not thrown out by one peer's opinion; a newcomer cannot go on.
  // Nor is there room for two lives of one name: the earlier one goes, whatever it believes.
  const bool outlived = r.highest_incarnation > ctx_.self().incarnation();
  if (outlived || up_count() == 1 || !joined())
    events_.terminate("refused by " + r.from.str() + ": " + r.why);
}

void Membership::on(NodeId from, const Heartbeat& h) {
  auto* known = members_.find(from);
  if (known == nullptr) return;
  auto& m = *known;
  // Overtaken on another way: a later one is here, and nobody may repeat it.
  if (m.announced && h.number < m.last.number) return events_.on_heartbeat(from, m.last);
  m.last = h;
  m.announced = true;
  ++changes_;
  if (h.refutation > m.record.refutation) m.record.refutation = h.refutation;
  const bool new_status = h.status_version > m.record.status_version;
  // A node of release 0.2 forwards a record without its unready types.
  const bool new_unready = h.status_version >= m.record.status_version && h.unready != m.record.unready;
  if (new_unready) m.record.unready = h.unready;
  if (new_status) {
    m.record.store = h.store;
    m.record.status_version = h.status_version;
    m.record.status = h.status;
    m.record.joined = h.joined;
  }
  view_.count(m);
  if (new_status && is_up(from)) events_.on_status(from, h.status);
  if (new_status || new_unready) refresh_digest();
  events_.on_heartbeat(from, h);
  check_joined();
}

void Membership::on(NodeId from, const MemberNews& news) {
  if (news.node == ctx_.self()) {
    if (news.verdict == Verdict::alive || from == ctx_.self()) return;
    if (self_.status == MemberStatus::leaving && news.verdict == Verdict::left) return;
    self_.refutation = std::max(self_.refutation, news.refutation) + 1;  // we live: say so
    events_.publish_heartbeat();
    return;
  }
  if (news.verdict == Verdict::forgotten) {
    if (absences_.give_up(news.node))
      ctx_.log(LogPart::membership, LogLevel::info,
               "node " + news.node.str() + " was marked as permanently gone (hubctl forget)");
    return report_given_up();
  }
  auto* known = members_.find(news.node);
  if (known == nullptr) return;
  auto& m = *known;
  if (news.verdict == Verdict::left) {
    if (m.liveness != Liveness::left) on_gone(m, true, "");
    return;
  }
  // Somebody else's verdict is a reason to look, not a fact.
  if (news.verdict != Verdict::alive && m.liveness == Liveness::up &&
      ctx_.now - m.last_heard > ctx_.config.heartbeat_interval) {
    suspicions_.suspect(m, links_.refused(news.node));
    m.accused = m.liveness == Liveness::suspect;
  }
  // Who vouched for it may have done so just before it died.
  if (news.verdict == Verdict::refused && m.indirect && links_.refused(news.node))
    suspicions_.suspect(m, true);
}

void Membership::on(NodeId from, const Members& news) {
  for (auto id : news.left) {
    auto* m = members_.find(id);
    if (m == nullptr) absences_.on_left(id);
    if (m != nullptr && m->liveness != Liveness::left) on_gone(*m, true, "");
  }
  for (auto id : news.gone) absences_.give_up(id);
  for (const auto& r : news.up) {
    if (r.id.name() == ctx_.self().name()) {
      if (r.id.incarnation() > ctx_.self().incarnation()) {
        return events_.terminate("a newer incarnation of this node, " + r.id.str() + ", is in the cluster");
      }
      continue;
    }
    const auto* known = members_.find(r.id);
    if (known != nullptr && known->liveness == Liveness::left) continue;
    if (has_left(r.id)) continue;
    learn(r);
    if (is_up(r.id)) continue;
    links_.open(r.id, r.router);
    // Not always the last: who tells may need a relay to it, too, and may ever be the last.
    if (auto& teller = members_.all()[r.id].told_by; !teller || ctx_.rng.below(2) == 0) teller = from;
  }
  refresh_digest();
}

void Membership::on(NodeId from, const Leaving& leaving) {
  auto* m = members_.find(leaving.node);
  if (m == nullptr || leaving.node != from) return;
  on_gone(*m, true, "");
}

void Membership::on(NodeId from, const ProbeReply& r) {
  if (r.target == from) {
    if (auto it = challengers_.find(from); it != challengers_.end() && it->second.probe == r.nonce)
      it->second.answered = true;
  }
  suspicions_.on(from, r);
}

void Membership::on(NodeId from, Declares& declares) {
  auto* m = members_.find(from);
  if (m == nullptr) return;
  if (!declares.goes_on) m->declares.clear();
  m->declares.insert(m->declares.end(), declares.ids.begin(), declares.ids.end());
  m->declares_more = declares.more;
}

}  // namespace processhub::protocol
