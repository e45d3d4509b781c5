#include "core/protocol/hub/census.hpp"

#include <algorithm>

#include "core/base/hash.hpp"

namespace processhub::protocol {

namespace {

void count_among(SomeChildren& some, const Child& child) {
  if (some.count++ == 0) some.one = child.spec->spec.id;
}

}  // namespace

std::optional<Census::Count> Census::work(bool once) {
  if (count_.queries.empty()) count_.queries.swap(waiting_);
  auto& troubled = count_.troubled;
  const ChildSpec* last = nullptr;  // most children are of few kinds
  bool unmade = false;
  for (const auto end = std::min(registry_.slot_end(), next_ + kSlice); next_ < end; ++next_) {
    const auto* child = registry_.at(next_);
    if (child == nullptr || !child->spec || child->is_entity()) continue;
    note_instances(*child, once);
    const auto* kind = child->spec->spec.kind.get();
    if (std::exchange(last, kind) != kind) unmade = is_unmade(*kind);
    if (!unmade) continue;
    if (troubled.unmade.count == 0) troubled.lacks = kind->type;
    count_among(troubled.unmade, *child);
  }
  if (next_ < registry_.slot_end()) return std::nullopt;
  next_ = 0;
  return std::exchange(count_, {});
}

void Census::note_instances(const Child& child, bool once) {
  const auto listed = [&](const Entry& e) { return e.listed() && is_up_(e.node); };
  const auto runs = [&](const Entry& e) { return e.runs() && is_up_(e.node); };
  const auto& entries = child.entries();
  auto& troubled = count_.troubled;
  if (child.value->quarantined()) return;  // reported with its crash mark
  if (child.value->failed)
    count_among(troubled.failed, child);
  else if (std::none_of(entries.begin(), entries.end(), listed))
    count_among(troubled.nowhere, child);
  if (once && entries.size() > 1 && std::count_if(entries.begin(), entries.end(), runs) > 1)
    count_among(troubled.twice, child);
}

bool Census::is_unmade(const ChildSpec& kind) const {
  const auto has = [](const std::vector<std::string>& some, std::string_view one) {
    return std::find(some.begin(), some.end(), one) != some.end();
  };
  return own_.types && !std::binary_search(own_.types->begin(), own_.types->end(), hash64(kind.type)) &&
         (kind.requires_role.empty() || has(roles_, kind.requires_role)) &&
         (kind.nodes.empty() || has(kind.nodes, own_.self.name()));
}

}  // namespace processhub::protocol
