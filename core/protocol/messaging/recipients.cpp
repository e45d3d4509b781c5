#include "core/protocol/messaging/recipients.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::protocol {

const Entry* Recipients::active(const Child& child) const {
  const auto* own = prefer_local_ ? child.entry_of(ctx_.self()) : nullptr;
  if (own != nullptr && serves(*own)) return own;
  return child.latest([this](const Entry& e) { return serves(e); });
}

const Entry* Recipients::named(const Target& to, const Child& child) const {
  if (to.which == To::Which::node)
    return child.latest([&](const Entry& e) { return answers(e) && to.names(e.node.name()); });
  const auto* own = child.entry_of(ctx_.self());
  return own != nullptr && answers(*own) ? own : nullptr;
}

bool Recipients::starts_here(const Child& child, const Entry& other) const {
  const auto* own = child.entry_of(ctx_.self());
  return own != nullptr && own->state == InstanceState::starting && own->role != Role::passive &&
         other.generation() < own->generation();
}

std::string Recipients::none_on(const std::string& node, const std::string& id, const Child* child) const {
  if (child == nullptr) return "no child '" + shortened(id) + "'";
  std::string on;
  for (const auto& e : child->entries())
    if (answers(e)) on += (on.empty() ? "" : ", ") + std::string(e.node.name());
  return "'" + id + "' does not run on node '" + node + "'" +
         (on.empty() ? ", nor elsewhere" : "; it runs on " + on);
}

}  // namespace processhub::protocol
