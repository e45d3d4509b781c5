// What Links does in every turn: send what is queued, and know when it must be woken next. A turn costs
// what the peers need that something happened to, whatever the size of the cluster.
#include <algorithm>

#include "core/protocol/links/links.hpp"

namespace processhub::protocol {

void Links::tick() {
  forget_strangers();
  touch_due();
  std::ranges::sort(touched_);
  for (auto id : std::vector(touched_)) {  // a relayed hello touches another peer
    auto it = peers_.find(id);
    if (it == peers_.end()) continue;
    auto& peer = it->second;
    if (peer.wanted && !peer.session && peer.link != 0 && ctx_.now >= peer.hello_due) say_hello(id, peer);
  }
  for (auto it = seeds_.begin(); it != seeds_.end();)
    it =
        ctx_.now < it->second.hello_due || try_seed(it->first, it->second) ? std::next(it) : seeds_.erase(it);
  clients_.tick();
}

/// False: whoever listens there is met already.
bool Links::try_seed(const std::string& endpoint, Seed& seed) {
  const bool met = std::any_of(peers_.begin(), peers_.end(), [&](const auto& p) {
    return p.second.session && p.second.endpoint == endpoint;
  });
  if (seed.link != 0 && met) ctx_.emit(effect::Disconnect{seed.link});
  if (seed.link != 0 && !met) say_hello_to_seed(seed);
  return !met;
}

void Links::touch_due() {
  for (auto it = due_.begin(); it != due_.end() && it->first <= ctx_.now; ++it)
    touch(it->second, peers_.at(it->second));
}

void Links::flush_touched(bool through_others) {
  // NOLINTNEXTLINE(modernize-loop-convert): a relayed frame touches another peer
  for (std::size_t at = 0; at < touched_.size(); ++at) {
    const auto id = touched_[at];
    if (relayed(id) != through_others) continue;
    if (auto it = peers_.find(id); it != peers_.end()) flush_peer(id, it->second);
  }
}

void Links::flush() {
  touch_due();
  if (touched_.empty()) return clients_.flush();
  if (touched_.size() > 1) std::ranges::sort(touched_);
  // What is relayed becomes a message of another session: first, so that it leaves in this turn.
  if (relays_.any()) flush_touched(true);
  flush_touched(false);
  for (auto id : touched_)
    if (const auto it = peers_.find(id); it != peers_.end()) reschedule(id, it->second);
  touched_.clear();
  clients_.flush();
}

Time Links::deadline_of(const Peer& peer) const {
  if (peer.session) return peer.session->next_deadline();
  return peer.wanted && peer.link != 0 ? peer.hello_due : kNever;
}

/// On the data path every frame postpones the deadline. Waking once in vain is cheaper than following that.
void Links::reschedule(NodeId id, Peer& peer) {
  peer.touched = false;
  const auto due = deadline_of(peer);
  const bool is_postponed = due != kNever && due > peer.due && peer.due > ctx_.now;
  if (due == peer.due || (is_postponed && !ctx_.housekeeping.is_active())) return;
  due_.erase({peer.due, id});
  if (due != kNever) due_.insert({due, id});
  peer.due = due;
  PH_CHECK(due_.size() <= peers_.size());
}

Time Links::next_deadline() const {
  Time due = due_.empty() ? kNever : due_.begin()->first;
  for (const auto& [endpoint, seed] : seeds_)
    if (seed.link != 0) due = std::min(due, seed.hello_due);
  return std::min(due, clients_.next_deadline());
}

std::optional<Time> Links::last_data_progress() const {
  std::optional<Time> last;
  for (const auto& [id, peer] : peers_)
    if (peer.session && peer.session->queued_bytes(Lane::data) != 0)
      last = std::max(last, std::optional(peer.session->last_progress(ctx_.now)));
  return last;
}

bool Links::all_idle() const {
  return std::all_of(peers_.begin(), peers_.end(),
                     [](const auto& p) { return !p.second.session || p.second.session->idle(); });
}

void Links::list(std::vector<LinkInfo>& out) const {
  for (const auto& [id, peer] : peers_) {
    LinkInfo info;
    info.peer = id;
    info.endpoint = peer.endpoint;
    info.link = peer.link;
    info.session = peer.session != nullptr;
    info.refused = peer.refused;
    info.relayed = relayed(id);
    if (peer.without_session != kNever) info.without_session = ctx_.now - peer.without_session;
    if (peer.session) {
      info.queued_control = peer.session->queued_bytes(Lane::control);
      info.queued_data = peer.session->queued_bytes(Lane::data);
      info.resends = peer.session->resends();
      info.sent_control = peer.session->sent(Lane::control);
      info.sent_data = peer.session->sent(Lane::data);
      info.received_control = peer.session->received(Lane::control);
      info.received_data = peer.session->received(Lane::data);
    }
    out.push_back(std::move(info));
  }
}

}  // namespace processhub::protocol
