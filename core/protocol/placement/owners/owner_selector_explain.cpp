// What people are told of who may run a child, and why nobody does.
#include <algorithm>

#include "core/base/hash.hpp"
#include "core/protocol/placement/owners/owner_selector.hpp"

namespace processhub::protocol {

/// Why the node can never run it under this view; empty: it could.
std::string OwnerSelector::unable(NodeId node, const ChildSpec& kind) const {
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
      why += ", of which a better node is chosen already";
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
