#include "core/protocol/placement/owners/owner_selector.hpp"

#include <algorithm>
#include <exception>
#include <optional>
#include <utility>

#include "core/base/hash.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::protocol {

ChildKey key_of(const Child& child) {
  const auto& spec = child.spec->spec;
  auto key = key_of(spec.id, hash64(spec.id), *spec.kind);
  key.explicit_node = child.value->placement;
  key.placed = child.placed();
  if (const auto& metadata = child.value->noted.metadata) key.metadata = &*metadata;
  return key;
}

ChildKey key_of(std::string_view id, std::uint64_t id_hash, const ChildSpec& kind) {
  return {id, id_hash, {}, kind.nodes, {}, kind.type, kind.tag, &kind.metadata};
}

namespace {
std::uint64_t store_offer() {
  static const auto offer = hash64(kStoreOffer);
  return offer;
}
}  // namespace

OwnerSelector::OwnerSelector(Context& context, const Membership& membership, Balancer& balancer,
                             StrategySet& strategies)
    : ctx_(context), membership_(membership), balancer_(balancer), strategies_(strategies) {
  ask({}, [&](auto& d) { d.prepare(view_); });
}

/// One of a user's own may throw: then its children wait, and the log says why.
template <class Ask>
void OwnerSelector::ask(std::string_view child, Ask ask) const {
  auto& distribution = *strategies_.distribution;
  try {
    ask(distribution);
  } catch (const std::exception& e) {
    const auto text = "the distribution '" + std::string(distribution.name()) + "' threw: " + e.what();
    if (child.empty()) return ctx_.log(LogPart::moves, LogLevel::error, text);
    ctx_.note(LogPart::moves, LogLevel::error, text, std::string(child));
  }
}

void OwnerSelector::set_view(HubView view) {
  note_newcomers(view);
  view_ = std::move(view);
  auto offers = membership_.offers().of(view_);
  const bool same_offers =
      offers.without_store() == offers_.without_store() && offers.withdrawn() == offers_.withdrawn();
  offers_ = std::move(offers);
  alike_ = offers_.alike() && offers_.withdrawn().empty();
  ask({}, [&](auto& d) { d.prepare(view_); });
  zones_.prepare(view_);
  const auto replicas = std::max<std::size_t>(1, strategies_.redundancy->replicas(view_));
  only_members_changed_ = only_members_changed_ && replicas == replicas_ && same_offers;
  replicas_ = replicas;
  balancer_.on_view_changed(view_);
}

void OwnerSelector::on_strategies_changed() {
  only_members_changed_ = false;
  ask({}, [&](auto& d) { d.prepare(view_); });
}

void OwnerSelector::note_newcomers(const HubView& view) {
  HashSet<NodeId> members;
  for (const auto& member : view.members) {
    members.insert(member.id);
    if (!in_view_.contains(member.id)) newcomers_.push_back(member.id);
  }
  std::erase_if(newcomers_, [&](NodeId node) { return !members.contains(node); });
  in_view_ = std::move(members);
}

void OwnerSelector::on_all_found() {
  newcomers_.clear();
  only_members_changed_ = true;
}

bool OwnerSelector::note(const Child& child, ChildEvent event) {
  bool others = false;
  ask(child.spec->spec.id, [&](auto& d) { others = d.note(key_of(child), event); });
  if (others) only_members_changed_ = false;
  return others;
}

void OwnerSelector::find(const Child& child, bool anew, std::vector<NodeId>& out) const {
  if (!anew && renew(child, out)) return;
  out.clear();
  find(key_of(child), *child.spec->spec.kind, out);
}

/// Its owners are compared with those who came since, not with all: whom they came before then, they come
/// before now. False: that is not enough.
bool OwnerSelector::renew(const Child& child, std::vector<NodeId>& out) const {
  const auto is_member = [&](NodeId node) { return in_view_.contains(node); };
  const bool few = newcomers_.size() * 4 <= in_view_.size();  // else it is quicker to look at all
  if (!few || !only_members_changed_ || child.owners().empty() ||
      !std::all_of(child.owners().begin(), child.owners().end(), is_member))
    return false;
  const auto& kind = *child.spec->spec.kind;
  out.assign(child.owners().begin(), child.owners().end());
  for (const auto node : newcomers_)
    if (!child.has_owner(node) && is_able(node, kind)) out.push_back(node);
  const bool spread = spreads(kind);
  bool found = false;
  ask(child.spec->spec.id,
      [&](auto& d) { found = d.best_of(key_of(child), spread ? out.size() : replicas(kind), out); });
  if (!found) return false;
  if (spread) zones_.choose(out, replicas(kind));
  return true;
}

bool OwnerSelector::has_role(NodeId node, const std::string& role) const {
  if (role.empty()) return true;
  const auto at = std::lower_bound(view_.members.begin(), view_.members.end(), node,
                                   [](const MemberView& m, NodeId id) { return m.id < id; });
  return at != view_.members.end() && at->id == node &&
         std::find(at->roles.begin(), at->roles.end(), role) != at->roles.end();
}

/// The distribution's choice among the nodes that have the worker type and the role; if nobody has, the child
/// waits.
void OwnerSelector::find(const ChildKey& key, const ChildSpec& kind, std::vector<NodeId>& out) const {
  const bool spread = spreads(kind);
  if (alike_ && kind.requires_role.empty() && !spread) {
    if (is_foreign(kind)) return;
    return ask(key.id, [&](auto& d) { d.owners(key, replicas(kind), out); });
  }
  find_able(key, kind, out);
  zones_.choose(out, replicas(kind));
}

bool OwnerSelector::is_able(NodeId node, const ChildSpec& kind) const {
  if (!has_role(node, kind.requires_role) || has_withdrawn(node, kind)) return false;
  return alike_ || (offers_.has(node, hash64(kind.type)) && (!kind.durable || has_store(node)));
}

bool OwnerSelector::has_store(NodeId node) const { return offers_.has(node, store_offer()); }

bool OwnerSelector::has_withdrawn(NodeId node, const ChildSpec& kind) const {
  const auto& all = offers_.withdrawn();
  return !all.empty() && std::ranges::count(all, WithdrawnType(node, hash64(kind.type))) != 0;
}

/// Nobody could run it, whatever its role.
bool OwnerSelector::is_foreign(const ChildSpec& kind) const {
  return offers_.nobody_has(hash64(kind.type)) || (kind.durable && offers_.nobody_has(store_offer()));
}

/// All that have the worker type and the role, as the distribution ranks them.
void OwnerSelector::find_able(const ChildKey& key, const ChildSpec& kind, std::vector<NodeId>& out) const {
  if (is_foreign(kind)) return;
  ask(key.id, [&](auto& d) { d.owners(key, view_.members.size(), out); });
  if (alike_ && kind.requires_role.empty()) return;
  std::erase_if(out, [&](NodeId node) { return !is_able(node, kind); });
}

std::span<const NodeId> OwnerSelector::find_new(const ChildSpec& spec) {
  auto& out = found_new_;
  out.clear();
  const auto key = key_of(spec.id, hash64(spec.id), spec);
  if (!balancer_.on()) {
    find(key, spec, out);
    return out;
  }
  find_able(key, spec, out);
  balancer_.rank(out, spreads(spec) ? out.size() : replicas(spec));
  zones_.choose(out, replicas(spec));
  for (const auto node : out) balancer_.give(node);
  // The first one is the active one: each node shall be that of its share.
  if (!out.empty())
    std::rotate(out.begin(), out.begin() + static_cast<std::ptrdiff_t>(key.id_hash % out.size()), out.end());
  return out;
}

/// A node that is named must be able to run it, too: the child would wait there for ever.
Result<void> OwnerSelector::check(const ChildSpec& spec) const {
  if (spec.durable && !strategies_.redundancy->one_active())
    return {ErrorCode::invalid,
            "child '" + spec.id + "' is durable, so only one instance may be active, but the redundancy '" +
                std::string(strategies_.redundancy->name()) + "' makes all instances active"};
  std::optional<Result<void>> good;
  ask(spec.id, [&](auto& d) { good = d.check(spec, replicas(spec), view_); });
  if (!good)
    return {ErrorCode::invalid, "child '" + spec.id + "': the distribution '" +
                                    std::string(strategies_.distribution->name()) + "' threw, see the log"};
  if (!*good || spec.nodes.empty()) return *good;
  for (const auto& member : view_.members) {
    if (std::find(spec.nodes.begin(), spec.nodes.end(), member.id.name()) == spec.nodes.end()) continue;
    if (const auto why = unable(member.id, spec); !why.empty())
      return {ErrorCode::invalid,
              "child '" + spec.id + "': nodes: '" + std::string(member.id.name()) + "' " + why};
  }
  return {};
}

Result<NodeId> OwnerSelector::target(std::string_view name, const Child& child) const {
  const auto& spec = child.spec->spec;
  const auto node = "node '" + shortened(name) + "'";
  const auto member = std::find_if(view_.members.begin(), view_.members.end(),
                                   [&](const MemberView& m) { return m.id.name() == name; });
  if (member == view_.members.end()) {
    const bool there =
        std::any_of(membership_.members().begin(), membership_.members().end(),
                    [&](const auto& m) { return m.first.name() == name && membership_.is_up(m.first); });
    const auto why = there ? node + " accepts no children now: it is joining, drained or leaving"
                           : "no " + node + " may own children";
    return {ErrorCode::invalid, why + "; there are: " + names_of(view_)};
  }
  std::vector<NodeId> owners;
  auto key = key_of(child);
  key.explicit_node = member->id;
  find(key, *spec.kind, owners);
  if (!owners.empty() && owners.front() == member->id) return member->id;
  if (const auto why = unable(member->id, *spec.kind); !why.empty())
    return {ErrorCode::invalid, node + " " + why};
  return {ErrorCode::invalid, "the distribution '" + std::string(strategies_.distribution->name()) +
                                  "' does not put '" + spec.id + "' on " + node};
}

// What people are told of who may run a child, and why nobody does.

/// Why the node can never run it under this view; empty: it could.
std::string OwnerSelector::unable(NodeId node, const ChildSpec& kind) const {
  if (has_withdrawn(node, kind)) return "has no working host for the type '" + kind.type + "'";
  if (!offers_.has(node, hash64(kind.type))) return "has no worker type '" + kind.type + "'";
  if (kind.durable && !has_store(node)) return "has no store";
  if (!has_role(node, kind.requires_role)) return "lacks the role '" + kind.requires_role + "'";
  return {};
}

/// Where zones decide, the owners are not always those that come first.
void OwnerSelector::explain_zones(const ChildSpec& kind, const std::vector<NodeId>& able,
                                  std::vector<CandidateInfo>& candidates) const {
  if (!spreads(kind)) return;
  auto chosen = able;
  zones_.choose(chosen, replicas(kind));
  const auto is_chosen = [&](NodeId node) {
    return std::find(chosen.begin(), chosen.end(), node) != chosen.end();
  };
  for (auto node = able.begin(); node != able.end(); ++node) {
    const auto member = std::find_if(view_.members.begin(), view_.members.end(),
                                     [&](const MemberView& m) { return m.id == *node; });
    if (member == view_.members.end() || member->zone.empty()) continue;
    auto& why = candidates[static_cast<std::size_t>(node - able.begin())].why;
    why += (why.empty() ? "zone " : ", zone ") + member->zone;
    if (!is_chosen(*node) && std::any_of(node, able.end(), is_chosen))
      why += ", where a better node is already chosen";
  }
}

void OwnerSelector::explain(const Child& child, ChildReport& out) const {
  const auto& distribution = *strategies_.distribution;
  const auto& kind = *child.spec->spec.kind;
  const auto key = key_of(child);
  out.distribution = std::string(distribution.name());
  std::vector<NodeScore> scores;
  distribution.scores(key, balancer_.loads(), scores);
  const auto add = [&](NodeId node, std::string unable) {
    CandidateInfo info{std::string(node.name()), {}, {}, std::move(unable)};
    const auto scored =
        std::find_if(scores.begin(), scores.end(), [&](const NodeScore& s) { return s.node == node; });
    if (scored != scores.end()) {
      info.score = scored->score;
      info.why = scored->why;
    }
    out.candidates.push_back(std::move(info));
  };
  std::vector<NodeId> able;
  find_able(key, kind, able);
  for (const NodeId node : able) add(node, {});
  explain_zones(kind, able, out.candidates);
  for (const auto& member : view_.members) {
    if (std::find(able.begin(), able.end(), member.id) != able.end()) continue;
    const auto why = unable(member.id, kind);
    add(member.id, why.empty() ? "is not chosen by " + out.distribution : why);
  }
  for (const auto& node : membership_.infos()) {
    const bool eligible = std::any_of(view_.members.begin(), view_.members.end(),
                                      [&](const MemberView& m) { return m.id == node.id; });
    if (!eligible && node.state != NodeState::left) add(node.id, "is " + std::string(to_string(node.state)));
  }
}

std::string OwnerSelector::nobody_has(const ChildSpec& spec) const {
  const auto type = hash64(spec.type);
  const auto& role = spec.requires_role;
  if (offers_.nobody_has(type)) return "no node has the worker type '" + spec.type + "'";
  const auto stores = std::any_of(view_.members.begin(), view_.members.end(),
                                  [&](const MemberView& m) { return has_store(m.id); });
  if (spec.durable && !stores) return "it is durable, and no node has a store";
  const bool anywhere = std::any_of(view_.members.begin(), view_.members.end(),
                                    [&](const MemberView& m) { return has_role(m.id, role); });
  if (!anywhere) return "no node has the role '" + role + "'";
  if (alike_ && role.empty())
    return "the distribution '" + std::string(strategies_.distribution->name()) + "' names no node for it";
  const auto type_name = "the worker type '" + spec.type + "'";
  if (role.empty()) return "no node that may run it has " + type_name;
  return "no node that may run it has both " + type_name + " and the role '" + role + "'";
}

}  // namespace processhub::protocol
