#include "core/config/rights_text.hpp"

#include <array>
#include <utility>

#include "core/base/text/strings.hpp"
#include "core/config/forms/text.hpp"
#include "core/config/forms/written_value.hpp"

namespace processhub::config {
namespace {

constexpr std::array kRights{Right::read, Right::call, Right::query, Right::operate, Right::node};

Result<Right> right_of(const std::string& word) {
  const auto name = lower_case(word);
  for (const auto right : kRights)
    if (name == to_string(right)) return right;
  return {ErrorCode::invalid, "`rights`: '" + shortened(word) + "' is none of " +
                                  listed(kRights, [](Right right) { return to_string(right); })};
}

}  // namespace

Result<Rights> read_rights(const std::string& rights, const std::string& ids) {
  Rights out;
  if (!rights.empty()) {
    const auto words = words_of(rights);
    if (!words) return {ErrorCode::invalid, "`rights`: " + words.error().message};
    if (words->empty()) return {ErrorCode::invalid, "`rights` lists nothing"};
    for (const auto& word : *words) {
      const auto right = right_of(word);
      if (!right) return right.error();
      out.listed.push_back(*right);
    }
  }
  if (ids.empty()) return out;
  const auto begins = words_of(ids);
  if (!begins) return {ErrorCode::invalid, "`ids`: " + begins.error().message};
  if (begins->empty()) return {ErrorCode::invalid, "`ids` lists nothing"};
  for (auto begin : *begins) {
    if (begin.ends_with('*')) begin.pop_back();
    if (begin.empty() || begin.find('*') != std::string::npos)
      return {ErrorCode::invalid, "`ids` lists how ids begin, such as shop-*"};
    out.ids.push_back(std::move(begin));
  }
  if (out.has(Right::node))
    return {ErrorCode::invalid, "`ids` needs `rights`, and those of a node reach every child"};
  return out;
}

}  // namespace processhub::config
