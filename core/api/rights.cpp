#include "core/api/rights.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/text/strings.hpp"

namespace processhub {
namespace {

constexpr std::array kNames{std::pair(Right::read, "read"), std::pair(Right::call, "call"),
                            std::pair(Right::operate, "operate"), std::pair(Right::node, "node"),
                            std::pair(Right::query, "query")};

std::string begins(const Rights& rights) {
  return listed(rights.ids, [](const std::string& begin) { return begin + "*"; });
}

std::string credential_of(const Principal& who) {
  return "the " + std::string(who.credential) + " '" + who.key + "'";
}

}  // namespace

std::string_view to_string(Right right) {
  return std::find_if(kNames.begin(), kNames.end(), [&](const auto& one) { return one.first == right; })
      ->second;
}

bool Rights::has(Right right) const {
  return listed.empty() || right == Right::read ||
         std::any_of(listed.begin(), listed.end(), [&](Right given) {
           return given == right || given == Right::node ||
                  (given == Right::operate && right == Right::query);
         });
}

bool Rights::reaches(std::string_view id) const {
  return ids.empty() ||
         std::any_of(ids.begin(), ids.end(), [&](const auto& begin) { return id.starts_with(begin); });
}

std::string Principal::str() const {
  const auto name = key.empty() ? std::string("a client") : key;
  return from.empty() ? name : name + " (" + from + ")";
}

const PrincipalPtr& anonymous_principal() {
  static const auto& anonymous = *new PrincipalPtr(std::make_shared<const Principal>());  // outlives all hubs
  return anonymous;
}

std::optional<Error> node_refusal(const Principal& who, std::string_view node) {
  if (auto no = refusal(who, Right::node, "to be a node")) return no;
  if (who.rights.listed.empty() || who.key == node) return std::nullopt;
  return Error{ErrorCode::refused,
               credential_of(who) + " is for the node of that name, not for '" + shortened(node) + "'"};
}

std::optional<Error> refusal(const Principal& who, Right needed, std::string_view what) {
  if (who.rights.has(needed)) return std::nullopt;
  return Error{ErrorCode::refused, credential_of(who) + " may not do this: " + std::string(what) +
                                       " needs the right '" + std::string(to_string(needed)) + "'"};
}

std::optional<Error> refusal(const Principal& who, Right needed, std::string_view what,
                             std::span<const std::string_view> ids) {
  if (auto no = refusal(who, needed, what)) return no;
  if (who.rights.ids.empty()) return std::nullopt;
  const auto reach = credential_of(who) + " reaches " + begins(who.rights) + " only";
  if (ids.empty())
    return Error{ErrorCode::refused, reach + ", and " + std::string(what) + " concerns others, too"};
  const auto other = std::find_if(ids.begin(), ids.end(), [&](auto id) { return !who.rights.reaches(id); });
  if (other == ids.end()) return std::nullopt;
  return Error{ErrorCode::refused, reach + ", not '" + shortened(*other) + "'"};
}

}  // namespace processhub
