#include "processhub/strategy/distribution.hpp"

#include <string>

#include "core/base/text/listed.hpp"

namespace processhub {

std::string names_of(const HubView& view) {
  return listed(
      view.members, [](const MemberView& member) { return member.id.name(); }, "");
}

bool Distribution::note(const ChildKey&, ChildEvent) { return false; }

bool Distribution::best_of(const ChildKey&, std::size_t, std::vector<NodeId>&) const { return false; }

void Distribution::scores(const ChildKey&, std::span<const NodeLoad>, std::vector<NodeScore>&) const {}

Result<void> Distribution::check(const ChildSpec& spec, std::size_t, const HubView&) const {
  if (spec.nodes.empty()) return {};
  return {ErrorCode::invalid, "child '" + spec.id + "': nodes is for the distribution 'guided', not for '" +
                                  std::string(name()) + "'"};
}

}  // namespace processhub
