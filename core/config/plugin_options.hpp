// Which plugin an option belongs to: [plugin.NAME] KEY in a file, --plugin.NAME.KEY, or
// PROCESSHUB_PLUGIN_NAME_KEY.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/config.hpp"
#include "processhub/export.hpp"
#include "processhub/plugin_options.hpp"

namespace processhub::config {

inline constexpr std::string_view kPluginPrefix = "plugin.";

/// "/opt/shop/libbank.so" -> "bank"
std::string plugin_name(const std::string& path);

struct PluginKey {
  std::string plugin{};
  std::string key{};  ///< in lower case, and without dots
};
/// `written`: "bank.url", or "bank_url" from the environment. Nothing: it names none of the plugins.
std::optional<PluginKey> find_plugin_key(const std::vector<std::string>& plugins, std::string_view written);

PROCESSHUB_API PluginOptions options_of_plugin(const NodeConfig& node, const std::string& path);

}  // namespace processhub::config
