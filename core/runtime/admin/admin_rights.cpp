#include "core/runtime/admin/admin_rights.hpp"

#include <algorithm>
#include <array>

#include "core/api/system_messages.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::runtime {
namespace {

void add_text(const Json& json, std::vector<std::string_view>& to) {
  if (const auto* text = json.get_ptr<const std::string*>()) to.emplace_back(*text);
}

/// Of a spec, or of a record that has one.
void add_parent(const Json& child, std::vector<std::string_view>& to) {
  const auto& spec = child.contains("spec") ? child["spec"] : child;
  const auto* parent = spec.contains("parent") ? spec["parent"].get_ptr<const std::string*>() : nullptr;
  if (parent != nullptr && !parent->empty()) to.emplace_back(*parent);
}

/// All children that the arguments name, wherever a verb names them. `touched`: also a prefix, which stands
/// for its children, and the parents that new children would have.
std::vector<std::string_view> ids_in(const AskedDeed& asked, bool touched) {
  std::vector<std::string_view> ids;
  if (asked.verb == "explain") ids.push_back(asked.subject);
  if (!asked.args.is_object()) return ids;
  for (const auto& [key, value] : asked.args.items()) {
    if (key == "id" || (touched && key == "prefix")) add_text(value, ids);
    if (!value.is_array()) continue;
    if (key == "ids")
      for (const auto& one : value) add_text(one, ids);
    if (key != "specs" && key != "children") continue;
    for (const auto& one : value) {
      if (one.contains("id")) add_text(one["id"], ids);
      if (touched) add_parent(one, ids);
    }
  }
  return ids;
}

Right right_for(Deed deed) {
  switch (deed) {
    case Deed::look_around:
    case Deed::look:
      return Right::read;
    case Deed::send:
      return Right::call;
    case Deed::look_inside:
    case Deed::change:
    case Deed::change_chosen:
      break;
  }
  return Right::operate;
}

}  // namespace

std::optional<Error> refusal(const Principal& who, const AskedDeed& asked) {
  const auto right = right_for(asked.deed);
  const auto text = [&](const char* key) {
    return asked.args.contains(key) ? asked.args[key].get_ptr<const std::string*>() : nullptr;
  };
  // These verbs answer all other system messages with `invalid`.
  if (const auto* name = text("message"); asked.deed == Deed::send && name != nullptr &&
                                          text("id") != nullptr &&
                                          kind_of_message(*name) <= MessageKind::send)
    return authorize(who, asked.verb == "call" ? MessageVerb::call : MessageVerb::cast, *text("id"), *name,
                     *name == kSendMessage ? bytes_of(asked.args.value("body", Json())) : Bytes());
  constexpr std::array<std::string_view, 6> kListIds{"entities", "messages", "dump", "events", "hot", "slow"};
  if (who.rights.only_subscribes() && std::ranges::count(kListIds, asked.verb) != 0)
    return Error{ErrorCode::refused, std::string(asked.verb) + " lists entities, and needs the right 'read'"};
  if ((asked.verb == "topics" || asked.verb == "flows") &&
      (who.rights.only_subscribes() || !who.rights.topics.empty()))
    return Error{ErrorCode::refused,
                 std::string(asked.verb) +
                     " lists all patterns, and needs the right 'read' without `ids` or `topics`"};
  if (who.rights.reaches_all() || asked.deed == Deed::look_around) return refusal(who, right, asked.verb);
  return refusal(who, right, asked.verb, ids_in(asked, true));
}

Change change_of(const Principal& who, const AskedDeed& asked) {
  Change change{who.str() + ": " + std::string(asked.verb), {}};
  constexpr std::size_t kLongestId = 255;
  constexpr std::array<const char*, 6> kTold{"prefix", "tag", "parent", "node", "endpoint", "reason"};
  for (const char* key : kTold)
    if (const auto value = asked.args.is_object() ? asked.args.value(key, Json()) : Json(); value.is_string())
      change.text += " " + std::string(key) + "=" + shortened(value.get_ref<const std::string&>());
  for (const auto id : ids_in(asked, false)) change.ids.push_back(shortened(id, kLongestId));
  return change;
}

}  // namespace processhub::runtime
