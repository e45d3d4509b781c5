#include "core/runtime/admin/spec_check.hpp"

#include <algorithm>

#include "core/runtime/admin/admin_json.hpp"
#include "core/runtime/admin/admin_messages.hpp"
#include "core/runtime/admin/admin_rights.hpp"

namespace processhub::runtime {
namespace {

bool is_shown_as(const Json& value, const Json& shown) {
  if (shown == kMasked) return true;
  if (!value.is_structured() || value.type() != shown.type()) return value == shown;
  if (value.is_array())
    return std::equal(value.begin(), value.end(), shown.begin(), shown.end(), is_shown_as);
  for (const auto& [key, member] : value.items())
    if (!shown.contains(key) || !is_shown_as(member, shown[key])) return false;
  return value.size() == shown.size();
}

}  // namespace

bool runs_as(const ChildSpec& spec, const Bytes& looked_up) {
  auto ours = to_json_with_spec({.spec = spec});
  mask(ours, {});
  const auto theirs = json_of(looked_up);
  const auto fits = [&](const char* part) {
    return !theirs.contains(part) || is_shown_as(ours[part], theirs[part]);  // an earlier version tells less
  };
  return fits("spec") && (spec.metadata.empty() || fits("metadata"));
}

}  // namespace processhub::runtime
