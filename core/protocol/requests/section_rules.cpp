#include "core/protocol/requests/section_rules.hpp"

#include <algorithm>

#include "core/base/hash.hpp"

namespace processhub::protocol {

std::uint64_t spec_hash(const SharedSpec& spec) {
  Bytes bytes;
  Writer w(bytes);
  put(w, spec);
  return hash64(bytes);
}

bool differs(const SpecRecord& child, const ChildSpec& section, std::uint64_t section_hash,
             const StaticValue* value) {
  if (loses_state(child, section)) return true;
  if (is_started_by_hand(child, value)) return false;
  const auto started = value != nullptr && !value->stopped && value->spec_hash != kSectionRemoved
                           ? value->spec_hash
                           : section_hash;
  if (started == kApplied) return true;
  if (!child.spec.kind->durable) return spec_hash(child.spec) != section_hash;
  // The stored spec has the metadata that users have set since, so only the value shows an edit of that.
  auto spec = child.spec.whole();
  spec.metadata = section.metadata;
  return started != section_hash || spec_hash(spec) != section_hash;
}

FormerDeclarers::FormerDeclarers(const Membership& membership) : membership_(membership) {
  for (const auto& [node, member] : membership.members())
    if (!is_up(member) && !member.record.declares.empty())
      (membership.absences().is_gone(node) ? replaced_ : absent_).push_back(&member);
  std::ranges::stable_sort(absent_, {}, &Member::last_heard);
}

NodeId FormerDeclarers::longest_absent(std::uint64_t id_hash) const {
  const auto found =
      std::ranges::find_if(absent_, [id_hash](const Member* one) { return one->may_declare(id_hash); });
  return found != absent_.end() ? (*found)->record.id : NodeId();
}

bool FormerDeclarers::is_replaced(std::uint64_t id_hash) const {
  return std::ranges::any_of(replaced_, [id_hash](const Member* one) { return one->may_declare(id_hash); });
}

bool FormerDeclarers::is_back(NodeId node) const {
  return membership_.is_up(node) || membership_.up_life_of(node) != nullptr ||
         membership_.absences().is_gone(node);
}

NodeId FormerDeclarers::to_await(const StaticValue& value) const {
  const auto hash = hash64(value.id);
  const auto longest = longest_absent(hash);
  const auto is_awaited = [&](const Member* one) { return one->record.id == value.awaits; };
  if (longest == value.awaits ||
      (value.awaits && !is_back(value.awaits) && std::ranges::none_of(absent_, is_awaited)))
    return {};
  // The restart of the only declarer needs no write.
  const auto absent =
      std::ranges::count_if(absent_, [hash](const Member* one) { return one->may_declare(hash); });
  const bool is_only_one = absent == 1 && !value.awaits && longest.name() == value.writer.name() &&
                           std::ranges::none_of(replaced_, [&](const Member* one) {
                             return one->may_declare(hash) && one->record.id.name() != longest.name();
                           });
  return is_only_one ? NodeId() : longest;
}

}  // namespace processhub::protocol
