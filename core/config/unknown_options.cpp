// reject_unknown_options() lies here because its error needs the table of the node's own options.
#include <algorithm>

#include "core/base/text/strings.hpp"
#include "core/config/draft.hpp"
#include "core/config/option_table.hpp"
#include "processhub/strategy_catalog.hpp"

namespace processhub {

Result<void> reject_unknown_options(const StrategyOptions& options, const std::vector<std::string>& known) {
  for (const auto& [key, value] : options) {
    if (std::ranges::find(known, key) != known.end()) continue;
    auto text = "unknown option '" + key + "'; known: " + listed(known, [](const auto& k) { return k; });
    if (config::is_node_key(key))
      text += ". The node's own '" + key + "' belongs at the top of the file";
    else if (config::find_hub_option(key) != nullptr)
      text += ". The hub's own '" + key + "' belongs at the top of the file, or in its section [hub.ID]";
    return {ErrorCode::invalid, std::move(text)};
  }
  return {};
}

}  // namespace processhub
