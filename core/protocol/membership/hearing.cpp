#include "core/protocol/membership/hearing.hpp"

#include <algorithm>
#include <string>

#include "core/protocol/report.hpp"

namespace processhub::protocol {

Duration Hearing::patience() const {
  return std::max<Duration>(ctx_.config.suspect_after, 5 * Duration(ctx_.config.heartbeat_interval));
}

void Hearing::on_published(NodeId from, std::uint64_t number) {
  auto& peer = peers_[from];
  peer.heard = ctx_.now;
  peer.upto = std::max(peer.upto, number);
  if (!std::exchange(peer.asked, false)) return;
  links_.send(from, Lane::control, Deaf{false});
  ctx_.log(LogPart::links, LogLevel::info, "the publications of " + from.str() + " arrive again");
}

void Hearing::on_session_end(NodeId peer) { peers_.erase(peer); }

/// Who publishes in each heartbeat interval is heard in each. In gossip mode a node publishes what is new,
/// and says how much that was.
bool Hearing::misses(const Member& member, Peer& peer) const {
  const auto since = std::max({peer.heard, member.up_since, since_});
  if (!ctx_.gossips()) return ctx_.now - since > patience();
  const auto said = member.announced ? member.last.published : 0;
  if (ctx_.now - std::max(member.up_since, since_) <= patience()) peer.upto = std::max(peer.upto, said);
  if (said <= peer.upto)
    peer.behind = kNever;
  else if (peer.behind == kNever)
    peer.behind = ctx_.now;
  return peer.behind != kNever && ctx_.now - peer.behind > patience();
}

void Hearing::tick() {
  if (ctx_.now < due_) return;
  due_ = ctx_.now + patience() / 4;
  for (const auto id : membership_.up_peers()) {
    const auto& member = membership_.members().at(id);
    auto& peer = peers_[id];
    if (peer.asked || !links_.has_session(id) || links_.relayed(id) || !misses(member, peer)) continue;
    peer.asked = links_.send(id, Lane::control, Deaf{true});
    if (peer.asked)
      ctx_.log(LogPart::links, LogLevel::warn,
               "the publications of " + id.str() + " at " + member.record.pub +
                   " do not arrive: they are received over the slower request connection instead");
  }
}

std::size_t Hearing::unheard() const {
  return static_cast<std::size_t>(
      std::count_if(peers_.begin(), peers_.end(), [](const auto& peer) { return peer.second.asked; }));
}

void Hearing::list(std::vector<Concern>& out) const {
  for (const auto& [id, peer] : peers_) {
    if (!peer.asked || !membership_.is_up(id)) continue;
    out.push_back({"publications_blocked", false,
                   "the publications of " + std::string(id.name()) + " at " +
                       membership_.members().at(id).record.pub +
                       " do not arrive, and are received over the slower request connection instead",
                   "open this port in the firewall; pub_listen sets a fixed port, and pub_advertise "
                   "announces another address"});
  }
}

}  // namespace processhub::protocol
