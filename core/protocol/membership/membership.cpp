#include "core/protocol/membership/membership.hpp"

#include <algorithm>
#include <utility>

#include "core/api/store_id.hpp"
#include "core/base/check.hpp"
#include "core/base/hash.hpp"
#include "core/protocol/cluster_options.hpp"

namespace processhub::protocol {

namespace {

/// Whether the incremental counters of the view equal a count from scratch.
bool view_matches_members(const AgreedView& view, const MemberTable& members) {
  std::size_t size = 1;
  bool agreed = true;
  for (const auto& [id, member] : members.all()) {
    if (!members.is_up(id)) continue;
    ++size;
    agreed = agreed && member.announced && member.last.view_digest == view.digest();
  }
  return size == view.size() && agreed == view.agreed();
}

bool has_unique_names(const std::vector<NodeId>& sorted) {
  return std::ranges::adjacent_find(sorted, {}, &NodeId::name) == sorted.end();
}

}  // namespace

Membership::Membership(Context& context, Links& links, MembershipEvents& events)
    : ctx_(context),
      links_(links),
      events_(events),
      members_(context),
      suspicions_(context, links, members_, view_, events, *this),
      search_(context, links, seeds_, members_, view_, events),
      joins_(context, links, seeds_, members_, view_, events) {
  self_.id = ctx_.self();
  self_.router = ctx_.identity.router_endpoint;
  self_.pub = ctx_.identity.pub_endpoint;
  self_.weight = ctx_.config.weight;
  self_.zone = ctx_.config.zone;
  self_.roles = ctx_.config.roles;
  self_.types = ctx_.identity.types;
  self_.has_default_name = ctx_.identity.has_default_name;
  self_.status_version = 1;
  self_.options = hash64(cluster_wide_options(ctx_.config));
}

void Membership::start() {
  heartbeat_due_ = ctx_.now;
  search_.start();
  for (const auto& seed : ctx_.config.seeds)
    if (seed != self_.router) seeds_.add(seed);
  refresh_digest();
  if (self_.router.empty()) seeds_.clear();
  for (const auto& seed : seeds_.all()) links_.try_endpoint(seed.endpoint);
  check_joined();
}

/// Earlier incarnations of a name are over once a later one is up. One with a higher number has ended before
/// its clock went back, or is a second process of that name, which may still introduce itself.
void Membership::end_other_lives(NodeId node) {
  const auto now = members_.all().find(node);
  const auto outlive = [&](Member& m) {
    m.is_outlived = true;
    // If the new incarnation publishes at the same address, it needs the existing subscription.
    if (m.record.pub != now->second.record.pub && !publishes(m.record.pub))
      ctx_.emit(effect::Unsubscribe{m.record.pub});
    links_.close(m.record.id);
  };
  for (auto it = std::next(now); it != members_.all().end() && it->first.name() == node.name(); ++it)
    outlive(it->second);
  for (auto it = now; it != members_.all().begin() && std::prev(it)->first.name() == node.name();) {
    auto& [id, m] = *--it;
    if (m.liveness != Liveness::down) m.down_since = ctx_.now;
    m.liveness = Liveness::left;
    ++changes_;
    view_.count(m);
    suspicions_.watch_no_more(id);
    outlive(m);
  }
}

void Membership::supersede_at_addresses() {
  for (const auto node : absences_.find_superseded())
    if (absences_.give_up(node))
      ctx_.log(LogPart::membership, LogLevel::info,
               "node " + node.str() + " is gone: it had a default name, and another node has its address");
}

void Membership::report_given_up() {
  for (const auto node : absences_.take_gone()) {
    const auto* member = members_.find(node);
    // A node that has joined since may never have met it.
    for (const auto peer : member != nullptr ? up_peers() : std::vector<NodeId>())
      if (members().at(peer).up_since + ctx_.config.join_timeout > member->down_since)
        links_.send(peer, Lane::control, Members{.gone = {node}});
    if (member != nullptr && member->liveness == Liveness::down) {
      links_.close(node);
      if (!publishes(member->record.pub)) ctx_.emit(effect::Unsubscribe{member->record.pub});
    }
    ++changes_;
    events_.on_given_up(node);
  }
}

bool Membership::newcomer_expected() const {
  return std::any_of(members().begin(), members().end(), [&](const auto& m) {
    if (is_up(m.first)) return m.second.record.status == MemberStatus::joining;
    return m.second.liveness == Liveness::left && ctx_.now - m.second.down_since < ctx_.config.join_timeout;
  });
}

void Membership::refresh_digest() {
  // Members of an earlier version announce a view without it.
  const bool all_know = options_ != 0 && std::none_of(members().begin(), members().end(), [](const auto& m) {
                          return protocol::is_up(m.second) && m.second.record.options == 0;
                        });
  const bool other_offers = offers_.refresh();
  const bool other_view = view_.refresh(self_, (all_know ? options_ : 0) + offers_.withdrawn_digest());
  if (other_view) events_.publish_heartbeat();
  if (other_view || other_offers) events_.on_view_changed();
}

HubView Membership::eligible_view() const {
  HubView view;
  view.self = ctx_.self();
  view.now = ctx_.now;
  view.up_count = up_count();
  auto add = [&](const MemberRecord& r) {
    if (r.status == MemberStatus::synced) view.members.push_back({r.id, r.weight, r.zone, r.roles, r.joined});
  };
  add(self_);
  for (const auto& [id, m] : members())
    if (is_up(m)) add(m.record);
  std::sort(view.members.begin(), view.members.end(),
            [](const auto& a, const auto& b) { return a.id < b.id; });
  return view;
}

std::vector<NodeInfo> Membership::infos() const {
  auto own = self_.status == MemberStatus::joining   ? NodeState::joining
             : self_.status == MemberStatus::leaving ? NodeState::leaving
                                                     : NodeState::up;
  std::vector<NodeInfo> out{{self_.id, self_.router, own, self_.zone, self_.weight}};
  for (const auto& [id, m] : members()) {
    NodeState state = NodeState::up;
    if (m.liveness == Liveness::known) continue;
    // One life of a name: the one that is up, else the latest.
    if (!is_up(id) && (absences_.is_unlisted(id) || members_.up_life_of(id) != nullptr)) continue;
    if (m.liveness == Liveness::down) state = NodeState::down;
    if (m.liveness == Liveness::left || absences_.is_gone(id)) state = NodeState::left;
    if (m.liveness == Liveness::up && m.record.status == MemberStatus::joining) state = NodeState::joining;
    if (m.liveness == Liveness::up && m.record.status == MemberStatus::leaving) state = NodeState::leaving;
    if (m.liveness == Liveness::suspect) state = m.indirect ? NodeState::indirect : NodeState::suspect;
    out.push_back({id, m.record.router, state, m.record.zone, m.record.weight});
  }
  std::sort(out.begin(), out.end(), [](const NodeInfo& a, const NodeInfo& b) { return a.id < b.id; });
  return out;
}

void Membership::learn(const MemberRecord& record) {
  if (!record.id || record.id == ctx_.self()) return;
  view_.count(members_.learn(record));
}

Refusal Membership::refusal(NodeId to, std::string why) const {
  Refusal r;
  r.hub_id = ctx_.config.hub_id;
  r.to = to;
  r.from = ctx_.self();
  r.why = std::move(why);
  return r;
}

Refusal Membership::outlived_by(NodeId newer, NodeId to) const {
  auto r = refusal(to, "a newer incarnation of '" + std::string(to.name()) + "' is a member");
  r.highest_incarnation = newer.incarnation();
  return r;
}

LinkEvents::Admission Membership::on_hello(const Hello& h) {
  LinkEvents::Admission out;
  auto id = h.self.id;
  if (id.name() == ctx_.self().name()) {
    if (id.incarnation() > ctx_.self().incarnation() && joined()) {
      // We live and were there first: the newcomer has to go, and both ends say so.
      ctx_.log(LogPart::membership, LogLevel::error,
               "refused a second node named '" + std::string(id.name()) + "' at " + h.self.router);
    }
    out.refusal = refusal(
        id, "the name '" + std::string(id.name()) + "' is taken by a running node at " + self_.router);
    return out;
  }
  if (use_different_stores(self_.types, h.self.types, ctx_.identity.store)) {
    out.refusal =
        refusal(id, "the joining node's store differs from that of " + self_.router + " (" +
                        store::shown_store(ctx_.config.store) +
                        "), or is a copy of it: all nodes need the same file, or the same database");
    return out;
  }
  const auto* old = members_.up_life_of(id);
  if (const auto* known = members_.find(id); known != nullptr && known->liveness == Liveness::left) {
    if (old != nullptr && old->record.id > id) out.refusal = outlived_by(old->record.id, id);
    return out;  // or it said goodbye: a late hello
  }
  if (old != nullptr && old->record.id != id) return challenge(*old, h);
  learn(h.self);
  refresh_digest();  // a later hello of a member may bring a new status
  if (h.target_name.empty()) members_.all().at(id).asks = true;
  out.accept = true;
  return out;
}

/// The newcomer waits until its old life has proved itself, or is gone.
LinkEvents::Admission Membership::challenge(const Member& old, const Hello& h) {
  PH_CHECK(is_up(old) && old.record.id != h.self.id);
  LinkEvents::Admission out;
  const auto id = h.self.id;
  auto& challenge = challengers_[old.record.id];
  if (challenge.newcomer == id && challenge.answered) {
    challengers_.erase(old.record.id);
    if (old.record.id > id) return out.refusal = outlived_by(old.record.id, id), out;
    out.refusal = refusal(
        id, "the name '" + std::string(id.name()) + "' is taken by a running node at " + old.record.router);
    ctx_.log(LogPart::membership, LogLevel::error,
             "refused a second node named '" + std::string(id.name()) + "' at " + h.self.router);
    return out;
  }
  if (challenge.newcomer == id) return out;  // it keeps asking until the verdict on its old life is there
  challenge = {id, suspicions_.send_probe(old.record.id), false};
  if (old.liveness == Liveness::up)
    suspicions_.suspect(members_.all()[old.record.id], links_.refused(old.record.id));
  return out;
}

void Membership::on_own_endpoint(const std::string& endpoint) {
  if (search_.on_own_endpoint(endpoint)) return;
  joins_.on_own_endpoint(endpoint);
  check_joined();
}

void Membership::on_seed_answered(const std::string& seed, NodeId node) {
  if (auto* known = seeds_.find(seed)) {
    known->led_to = node;
    known->refuses = false;
  }
  // Not before: whoever is let in but has no session yet would take itself for alone.
  if (members_.is_up(node)) seeds_.let_in(node);
  joins_.on_seed_answered(seed, node);
}

void Membership::on_session_up(NodeId node) {
  auto* m = members_.find(node);
  if (m == nullptr) return;
  m->last_heard = ctx_.now;
  if (agreed()) agreed_size_ = static_cast<std::uint32_t>(up_count());
  m->own_side = is_up(*m) ? 1 : agreed_size_;  // only the others have noticed a pause of this node
  if (m->liveness != Liveness::up) make_up(*m);
  seeds_.let_in(node);
  suspicions_.watch_no_more(node);
  // In gossip mode a newcomer is told once, by who it came to: else a cluster of N that boots tells N³
  // records.
  if (std::exchange(m->asks, false) || !ctx_.gossips()) tell_members(node);
  links_.send(node, Lane::control, events_.own_heartbeat());
}

void Membership::on_session_end(NodeId node) {
  const auto* m = members_.find(node);
  if (m != nullptr && is_up(*m)) suspicions_.watch(node);
}

void Membership::on_stranger_gone(NodeId node) {
  const auto* m = members_.find(node);
  if (m == nullptr || m->liveness != Liveness::known || m->told_by) return;
  members_.forget(node);
}

void Membership::tell_members(NodeId peer) {
  Members news;
  news.up.push_back(self_);
  for (const auto& [id, other] : members()) {
    if (id == peer) continue;
    if (is_up(other)) news.up.push_back(other.record);
    if (other.liveness == Liveness::left) news.left.push_back(id);
    if (absences_.is_gone(id) && !members_.superseded(id)) news.gone.push_back(id);
  }
  links_.send(peer, Lane::control, news);
}

void Membership::make_up(Member& m) {
  PH_CHECK(m.liveness != Liveness::up && m.record.id != ctx_.self());
  auto id = m.record.id;
  ++changes_;
  bool returning = m.liveness == Liveness::suspect;
  search_.on_met();
  if (!returning) ctx_.hook(hook::PreClusterJoin{id});
  m.liveness = Liveness::up;
  m.last_heard = ctx_.now;
  m.refused = m.indirect = m.accused = m.is_outlived = false;
  if (!returning) {
    m.announced = false;
    m.up_since = ctx_.now;
    if (!ctx_.gossips()) suspicions_.note_due(ctx_.now + ctx_.config.suspect_after);
  }
  view_.count(m);
  for (const auto other : absences_.expected(id.name()))
    absences_.on_up(other);  // also one with a higher number
  absences_.on_up(id);
  end_other_lives(id);
  supersede_at_addresses();
  events_.on_member_up(id);
  refresh_digest();
  if (!returning) {
    ++ctx_.meters.members_up;
    ctx_.hook(hook::PostClusterJoin{id});
    ctx_.log(LogPart::membership, LogLevel::info, "node " + id.str() + " is up");
  }
}

void Membership::on_gone(Member& m, bool left, const std::string& why) {
  auto id = m.record.id;
  ++changes_;
  bool was_up = is_up(id);
  if (was_up) ctx_.hook(hook::PreClusterLeave{id, left});
  m.liveness = left ? Liveness::left : Liveness::down;
  view_.count(m);
  m.down_since = ctx_.now;
  m.announced = m.indirect = false;
  suspicions_.watch_no_more(id);
  m.told_by = {};
  expect(id, left);
  supersede_at_addresses();
  if (left) {
    links_.close(id);
  } else {
    links_.end_session(id);
  }
  suspicions_.answer_helpers(id, left ? Verdict::left : m.refused ? Verdict::refused : Verdict::silent);
  if (was_up) {
    ++(left ? ctx_.meters.members_left : ctx_.meters.members_down);
    events_.on_member_gone(id, left);
    MemberNews news{id,
                    left        ? Verdict::left
                    : m.refused ? Verdict::refused
                                : Verdict::silent,
                    m.record.refutation};
    // In gossip mode who was told by another has nothing new to say.
    if (!(ctx_.gossips() && std::exchange(m.accused, false))) events_.publish_news(news);
    refresh_digest();
    ctx_.hook(hook::PostClusterLeave{id, left});
    ctx_.log(LogPart::membership, left ? LogLevel::info : LogLevel::warn,
             "node " + id.str() + (left ? " left" : " is down: " + why));
  }
  if (auto c = challengers_.find(id); c != challengers_.end()) challengers_.erase(c);
  check_joined();
}

void Membership::set_status(MemberStatus status) {
  PH_CHECK(status != MemberStatus::joining);  // an incarnation joins only once
  if (self_.status == status) return;
  self_.status = status;
  ++self_.status_version;
  events_.on_status(ctx_.self(), status);
  refresh_digest();
}

void Membership::set_store_reach(StoreReach reach) {
  if (self_.store == reach) return;
  self_.store = reach;
  ++self_.status_version;
  events_.publish_heartbeat();
  refresh_digest();
}

void Membership::set_host_ready(std::uint64_t type, bool is_ready) {
  auto& unready = self_.unready;
  const auto at = std::ranges::lower_bound(unready, type);
  if (is_ready == (at == unready.end() || *at != type)) return;
  is_ready ? unready.erase(at) : unready.insert(at, type);
  ++self_.status_version;
  events_.publish_heartbeat();
  refresh_digest();
}

void Membership::say_leave(std::uint64_t table_version) {
  has_said_leave_ = true;
  for (auto peer : up_peers()) links_.send(peer, Lane::control, Leaving{ctx_.self(), table_version});
  events_.publish_news({ctx_.self(), Verdict::left, self_.refutation});
}

Result<void> Membership::forget(std::string_view name) {
  const auto node = "node '" + std::string(name) + "'";
  if (std::ranges::count(up_peers(), name, &NodeId::name) != 0)
    return {ErrorCode::invalid, node + " is up: only a node that is down can be forgotten"};
  const auto lost = absences_.expected(name);
  if (lost.empty()) return {ErrorCode::invalid, "no " + node + " is down"};
  for (const auto id : lost) {
    const MemberNews news{id, Verdict::forgotten, 0};
    for (const auto peer : up_peers()) links_.send(peer, Lane::control, news);
    on(ctx_.self(), news);
  }
  return {};
}

void Membership::check_joined() {
  if (joined() || search_.awaits_anybody()) return;
  search_.warn_if_alone();
  for (const auto& [id, m] : members())
    if (is_up(m)) self_.joined = std::max(self_.joined, m.record.joined);
  ++self_.joined;
  set_status(MemberStatus::synced);
}

void Membership::discover() {
  PH_CHECK_COSTLY(view_matches_members(view_, members_));
  PH_CHECK_COSTLY(has_unique_names(up_peers()));
  search_.try_seeds();
  for (const auto& [id, m] : members()) {
    if (!(m.liveness == Liveness::down || m.liveness == Liveness::known) || absences_.is_gone(id)) continue;
    links_.open(id, m.record.router);
    if (is_up(m.told_by)) links_.relay_through(id, m.told_by);
  }
  // Views that stay different may lack a member that only some can reach. (Gossip compares them anyway.)
  if (!ctx_.gossips() && !agreed())
    for (auto peer : up_peers()) tell_members(peer);
}

void Membership::tick() {
  const bool beat = ctx_.now >= heartbeat_due_;
  if (beat) {
    heartbeat_due_ = ctx_.now + ctx_.config.heartbeat_interval;
    if (agreed()) agreed_size_ = static_cast<std::uint32_t>(up_count());
    if (ctx_.gossips())
      events_.gossip();
    else if (!self_.router.empty())
      events_.publish_heartbeat();
  }
  // Nobody answers a node that has left, though it may still be serving its event streams.
  if (!has_said_leave_ && (beat || ctx_.now >= suspicions_.next_deadline())) suspicions_.check();
  report_given_up();
  check_joined();
  joins_.check();
  if (search_.take_turn()) discover();
}

Time Membership::next_deadline() const {
  return std::min({heartbeat_due_, has_said_leave_ ? kNever : suspicions_.next_deadline(),
                   search_.next_deadline(joined()), joins_.next_deadline(), absences_.next_deadline()});
}

}  // namespace processhub::protocol
