#include "core/protocol/membership/suspicions.hpp"

#include <optional>
#include <utility>

#include "core/base/check.hpp"

namespace processhub::protocol {

/// The last frames of a killed node may be read after its address has refused. So they clear it only when no
/// other member has confirmed the refusal in time.
void Suspicions::on_heard(NodeId node) {
  auto* m = members_.find(node);
  if (m == nullptr) return;
  m->last_heard = ctx_.now;
  if (m->liveness == Liveness::suspect && !m->refused) clear(*m);
}

void Suspicions::on_published(NodeId node) {
  auto* m = members_.find(node);
  if (m == nullptr) return;
  m->last_heard = ctx_.now;
  if (m->liveness == Liveness::suspect && !m->refused && !m->indirect && !blocked(node)) clear(*m);
}

bool Suspicions::blocked(NodeId node) const {
  return links_.stuck(node, ctx_.config.suspect_after + ctx_.config.probe_timeout);
}

/// A relayed frame proves that it lives, not that it is within reach.
void Suspicions::on_heard_through(NodeId node) {
  auto* m = members_.find(node);
  if (m != nullptr && m->liveness == Liveness::suspect) still_alive(*m);
}

void Suspicions::still_alive(Member& m) {
  PH_CHECK(m.liveness == Liveness::suspect);
  m.suspect_until = ctx_.now + ctx_.config.probe_timeout + ctx_.config.suspect_after;
  m.refused = false;
  if (std::exchange(m.indirect, true)) return;
  ctx_.log(LogPart::membership, LogLevel::warn,
           "node " + m.record.id.str() + " is out of reach, but others reach it");
  core_.on_suspicion();
}

void Suspicions::clear(Member& m) {
  PH_CHECK(m.liveness == Liveness::suspect);  // a member that is down returns only with a new session
  if (m.indirect)
    ctx_.log(LogPart::membership, LogLevel::info, "node " + m.record.id.str() + " is within reach again");
  m.liveness = Liveness::up;
  m.refused = m.indirect = m.accused = false;
  if (!ctx_.gossips()) note_due(m.last_heard + ctx_.config.suspect_after);
  if (links_.has_session(m.record.id)) watched_.erase(m.record.id);
  links_.relay_no_more(m.record.id);
  answer_helpers(m.record.id, Verdict::alive);
  core_.on_suspicion();
}

void Suspicions::suspect(Member& m, bool refused) {
  if (m.liveness != Liveness::up && !(m.liveness == Liveness::suspect && refused && !m.refused)) return;
  m.liveness = Liveness::suspect;
  m.refused = refused;
  watched_.insert(m.record.id);
  m.suspect_until = ctx_.now + ctx_.config.probe_timeout;
  note_due(m.suspect_until);
  ctx_.hook(hook::NodeSuspected{m.record.id});
  core_.on_suspicion();
  if (refused && view_.size() <= 2) return events_.on_gone(m, false, "its address refuses connections");
  probe(m);
}

std::uint64_t Suspicions::send_probe(NodeId node) {
  const auto number = ++last_probe_;
  links_.send(node, Lane::control, Probe{number, node});
  return number;
}

void Suspicions::probe(Member& m) {
  m.probe_due = ctx_.now + ctx_.config.probe_timeout;
  note_due(m.probe_due);
  send_probe(m.record.id);
  links_.touch_directly(m.record.id);
  ask_helpers(m);
}

void Suspicions::ask_helpers(const Member& m) {
  auto peers = members_.up_peers();
  std::erase(peers, m.record.id);
  for (std::uint32_t k = 0; k < ctx_.config.probe_peers && !peers.empty(); ++k) {
    auto pick = static_cast<std::ptrdiff_t>(ctx_.rng.below(peers.size()));
    links_.send(peers[static_cast<std::size_t>(pick)], Lane::control, Probe{++last_probe_, m.record.id});
    peers.erase(peers.begin() + pick);
  }
}

void Suspicions::on_link_lost(NodeId node, bool refused) {
  auto* m = members_.find(node);
  if (m == nullptr || !members_.is_up(node) || !refused) return;
  suspect(*m, true);
}

void Suspicions::on(NodeId from, const Probe& p) {
  if (p.target == ctx_.self()) {
    links_.send(from, Lane::control, ProbeReply{p.nonce, p.target, Verdict::alive, core_.own_heartbeat()});
    return;
  }
  const auto* m = members_.find(p.target);
  if (m == nullptr || !members_.is_up(p.target)) {
    auto verdict = m != nullptr && m->liveness == Liveness::left ? Verdict::left : Verdict::silent;
    if (m != nullptr && links_.refused(p.target)) verdict = Verdict::refused;
    links_.send(from, Lane::control, ProbeReply{p.nonce, p.target, verdict, std::nullopt});
    return;
  }
  if (links_.refused(p.target) || links_.relayed(p.target)) {
    auto verdict =
        links_.refused(p.target) ? Verdict::refused : Verdict::silent;  // no help: we need some too
    links_.send(from, Lane::control, ProbeReply{p.nonce, p.target, verdict, std::nullopt});
    return;
  }
  helping_.push_back({from, p.target, p.nonce, ctx_.now + ctx_.config.probe_timeout});
  note_due(helping_.back().until);
  send_probe(p.target);
}

void Suspicions::answer_helpers(NodeId target, Verdict verdict) {
  std::optional<Heartbeat> last;
  if (const auto* m = members_.find(target); m != nullptr && m->announced) last = m->last;
  for (const auto& h : helping_) {
    if (h.target == target) links_.send(h.asker, Lane::control, ProbeReply{h.nonce, target, verdict, last});
  }
  std::erase_if(helping_, [&](const auto& h) { return h.target == target; });
}

void Suspicions::on(NodeId from, const ProbeReply& r) {
  if (r.target == from) {
    if (r.last) events_.on_told(from, *r.last);
    answer_helpers(from, Verdict::alive);
    return;
  }
  auto* m = members_.find(r.target);
  if (m == nullptr || m->liveness != Liveness::suspect) return;
  if (r.verdict == Verdict::alive) {
    // Only others reach it: it stays in the view as long as they say so, and we keep asking.
    still_alive(*m);
    links_.relay_through(r.target, from);
    if (r.last) events_.on_told(r.target, *r.last);
    if (links_.refused(r.target)) links_.open(r.target, m->record.router);
  } else if (r.verdict == Verdict::left) {
    events_.on_gone(*m, true, "");
  } else if (r.verdict == Verdict::refused && m->refused) {
    events_.on_gone(*m, false, "its address refuses connections, " + std::string(from.name()) + " confirms");
  }
}

/// In gossip mode nobody is heard all the time: silent is who does not confirm what was sent to it.
bool Suspicions::silent(const Member& m) const {
  if (ctx_.gossips()) return links_.stuck(m.record.id, ctx_.config.suspect_after);
  return ctx_.now - m.last_heard > ctx_.config.suspect_after || blocked(m.record.id);
}

std::vector<NodeId> Suspicions::worth_watching() const {
  if (!ctx_.gossips()) return members_.up_peers();
  std::vector<NodeId> out(watched_.begin(), watched_.end());
  for (const auto& [due, id] : links_.waiting())
    if (!watched_.contains(id) && members_.is_up(id) && id != ctx_.self()) out.push_back(id);
  return out;
}

void Suspicions::check_silence() {
  std::vector<NodeId> dead;
  for (auto id : worth_watching()) {
    auto& m = members_.all().at(id);
    if (m.liveness == Liveness::up && silent(m)) suspect(m, false);
    if (m.liveness != Liveness::suspect) continue;
    PH_CHECK_COSTLY(watched_.contains(id));  // or find_due() would miss its deadline
    const bool heard_since_refusal = m.refused && m.last_heard + ctx_.config.probe_timeout > m.suspect_until;
    if (ctx_.now >= m.suspect_until && heard_since_refusal) {
      clear(m);
    } else if (ctx_.now >= m.suspect_until) {
      dead.push_back(id);
    } else if (ctx_.now >= m.probe_due) {
      probe(m);
    }
  }
  for (auto id : dead) {
    auto& m = members_.all()[id];
    events_.on_gone(m, false,
                    m.refused ? "its address refuses connections"
                              : "silent for " + seconds_text(ctx_.now - m.last_heard));
  }
  for (const auto& h : helping_) {
    if (ctx_.now >= h.until)
      links_.send(h.asker, Lane::control, ProbeReply{h.nonce, h.target, Verdict::silent, std::nullopt});
  }
  std::erase_if(helping_, [&](const auto& h) { return ctx_.now >= h.until; });
}

void Suspicions::check() {
  check_silence();
  due_ = find_due();
}

/// Costs what the cluster does, so it is not asked in every turn: meanwhile who was heard makes it later,
/// which only means to look in vain once. In gossip mode a heartbeat's tick finds who is silent: that
/// somebody is waited for is no reason to look.
Time Suspicions::find_due() const {
  Time due = kNever;
  for (auto id : watched_) {
    const auto& m = members_.all().at(id);
    PH_CHECK(is_up(m));
    if (m.liveness == Liveness::suspect) due = std::min({due, m.suspect_until, m.probe_due});
  }
  if (!ctx_.gossips()) {
    for (const auto& [id, m] : members_.all())
      if (m.liveness == Liveness::up) due = std::min(due, m.last_heard + ctx_.config.suspect_after);
  }
  for (const auto& h : helping_) due = std::min(due, h.until);
  return due;
}

void Suspicions::forgive() {
  for (auto& [id, m] : members_.all()) {
    if (!is_up(m)) continue;
    m.last_heard = ctx_.now;
    m.liveness = Liveness::up;
    m.refused = m.indirect = m.accused = false;
    if (links_.has_session(id)) watched_.erase(id);
  }
  helping_.clear();
}

}  // namespace processhub::protocol
