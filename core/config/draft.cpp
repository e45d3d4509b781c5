#include "core/config/draft.hpp"

#include <algorithm>
#include <utility>

#include "core/api/subscriptions.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/values.hpp"
#include "core/config/forms/written_value.hpp"
#include "core/config/option_table.hpp"
#include "core/config/plugin_options.hpp"

namespace processhub::config {
namespace {

/// Several may stand in one line, but for paths, which may have blanks and commas.
Result<std::vector<std::string>> values_of(const Option& option, const std::string& text) {
  if (!option.repeatable() || option.unit == Unit::file) return std::vector{text};
  return words_of(text);
}

/// "KIND.key": an option of a strategy. Its value is kept as text.
Result<void> set_strategy_option(HubConfig& config, const Setting& setting) {
  const auto dot = setting.key.find('.');
  const auto* kind = find_strategy_kind(setting.key.substr(0, dot));
  if (!kind || dot == std::string::npos || dot + 1 == setting.key.size()) {
    const auto hint = setting.key == "id" ? "; the id of the hub belongs in the section [hub]"
                                          : suggestion(setting.key, hub_option_names());
    return {ErrorCode::invalid, setting.where + ": unknown option" + hint};
  }
  (config.*kind->choice).options[setting.key.substr(dot + 1)] = setting.value;
  return {};
}

Error located(const NodeDraft& node, const HubDraft& hub, const Problem& problem) {
  const auto from = [&](const std::vector<std::string>& places, std::size_t index) {
    return places.at(std::min(index, places.size() - 1));
  };
  const auto known = hub.where.find(problem.option);
  std::string where;
  if (problem.option == "child" && !hub.child_where.empty()) {
    where = from(hub.child_where, problem.index);
  } else if (problem.option == "hook" && !hub.hook_where.empty()) {
    where = from(hub.hook_where, problem.index);
  } else if (problem.option == "subscription" && !hub.subscription_where.empty()) {
    where = from(hub.subscription_where, problem.index);
  } else if (known != hub.where.end()) {
    where = from(known->second, problem.index);
  } else {
    where = (node.path.empty() ? "" : node.path + ": ") + problem.option;
  }
  return {ErrorCode::invalid, where + ": " + problem.text};
}

Result<void> check_distinct_hubs(const NodeDraft& node) {
  for (std::size_t i = 0; i < node.hubs.size(); ++i) {
    for (std::size_t j = 0; j < i; ++j) {
      if (node.hubs[i].config.hub_id != node.hubs[j].config.hub_id) continue;
      return located(node, node.hubs[i],
                     {std::string(kHubId), 0, "two hubs have the id '" + node.hubs[i].config.hub_id + "'"});
    }
  }
  return {};
}

std::optional<PluginKey> plugin_key_of(const NodeDraft& node, const Setting& setting) {
  return find_plugin_key(node.plugins, std::string_view(setting.key).substr(kPluginPrefix.size()));
}

/// What others get to see of the process.
Result<void> set_outlet(NodeDraft& node, const Setting& setting) {
  if (setting.key == kLogJson) {
    const auto flag = parse_flag(setting.value);
    if (!flag.ok()) return flag.error();
    node.log_json = *flag;
    return {};
  }
  if (setting.key == kLogFile) {
    node.log_file = setting.value;
    return {};
  }
  const bool has_scheme = setting.value.find("://") != std::string::npos;
  if (has_scheme || !parse_endpoint("tcp://" + setting.value)) return expected("HOST:PORT", setting.value);
  node.metrics = setting.value;
  node.metrics_where = setting.where;
  return {};
}

}  // namespace

bool is_node_key(std::string_view key) {
  return key == kName || key == kPlugin || key == kMetrics || key == kLogJson || key == kLogFile ||
         key.starts_with(kPluginPrefix);
}

Result<void> apply_settings(HubDraft& hub, const std::vector<Setting>& settings) {
  std::map<std::string, std::vector<std::string>> values;
  std::map<std::string, std::vector<std::string>> places;
  for (const auto& setting : settings) {
    const auto* option = find_hub_option(setting.key);
    if (!option) {
      if (auto ok = set_strategy_option(hub.config, setting); !ok) return ok;
      hub.where[setting.key] = {setting.where};
      continue;
    }
    const auto written = values_of(*option, setting.value);
    if (!written) return {ErrorCode::invalid, setting.where + ": " + written.error().message};
    for (const auto& value : *written) {
      values[setting.key].push_back(value);
      places[setting.key].push_back(setting.where);
    }
    if (auto ok = set_option(hub.config, *option, values[setting.key]); !ok) {
      return {ok.error().code, setting.where + ": " + ok.error().message};
    }
  }
  for (auto& [key, where] : places) hub.where[key] = std::move(where);
  return {};
}

Result<void> apply_node_settings(NodeDraft& node, const std::vector<Setting>& settings) {
  bool first_plugin = true;
  for (const auto& setting : settings) {
    if (!is_node_key(setting.key)) continue;
    if (setting.key == kName) {
      node.name = setting.value;
      node.name_where = setting.where;
    } else if (setting.key.starts_with(kPluginPrefix)) {
      node.plugin_options.push_back(setting);
    } else if (setting.key != kPlugin) {
      if (auto ok = set_outlet(node, setting); !ok)
        return {ok.error().code, setting.where + ": " + ok.error().message};
    } else {
      if (std::exchange(first_plugin, false)) {
        node.plugins.clear();
        node.plugin_where.clear();
      }
      node.plugins.push_back(setting.value);
      node.plugin_where.push_back(setting.where);
    }
  }
  return {};
}

Result<NodeConfig> finish(NodeDraft node) {
  if (!node.name.empty()) {
    if (auto text = name_problem(node.name); !text.empty())
      return {ErrorCode::invalid, node.name_where + ": " + text};
  }
  if (auto ok = check_distinct_hubs(node); !ok) return ok.error();
  NodeConfig out;
  for (auto& hub : node.hubs) {
    hub.config.name = node.name;
    if (const auto problem = find_problem(hub.config)) return located(node, hub, *problem);
    out.hubs.push_back(std::move(hub.config));
  }
  for (const auto& setting : node.plugin_options) {
    const auto found = plugin_key_of(node, setting);
    if (!found) {
      return {ErrorCode::invalid,
              setting.where + ": " + setting.key +
                  " names no plugin that is loaded; there are: " + listed(node.plugins, plugin_name, "none")};
    }
    out.plugin_options[found->plugin + '.' + found->key] = setting.value;
  }
  out.name = std::move(node.name);
  out.plugins = std::move(node.plugins);
  out.metrics = std::move(node.metrics);
  out.log_json = node.log_json;
  out.log_file = std::move(node.log_file);
  return out;
}

namespace {

/// Without the key or section, which the error names in its own words.
std::string line_of(const std::string& where) { return where.substr(0, where.rfind(": ")); }

}  // namespace

Places::Places(const NodeDraft& node) {
  auto& own = hubs_[""];
  if (!node.metrics.empty()) own[std::string(kMetrics)] = line_of(node.metrics_where);
  for (std::size_t i = 0; i < node.plugins.size(); ++i) {
    const auto subject = "plugin '" + node.plugins[i] + "'";
    own[subject] = line_of(node.plugin_where[i]);
    for (const auto& setting : node.plugin_options)
      if (const auto found = plugin_key_of(node, setting);
          found && found->plugin == plugin_name(node.plugins[i]))
        own[subject + '.' + found->key] = line_of(setting.where);
  }
  for (const auto& hub : node.hubs) {
    auto& places = hubs_[hub.config.hub_id];
    for (const auto& [option, where] : hub.where) places[option] = line_of(where.front());
    for (std::size_t i = 0; i < hub.hook_where.size(); ++i)
      places["hook '" + hub.config.hooks[i].id + "'"] = line_of(hub.hook_where[i]);
    for (std::size_t i = 0; i < hub.entity_where.size(); ++i)
      places["entity '" + hub.config.entities[i].type + "'"] = line_of(hub.entity_where[i]);
    for (std::size_t i = 0; i < hub.subscription_where.size(); ++i)
      places[describe_subscription(hub.config.subscriptions[i])] = line_of(hub.subscription_where[i]);
    for (std::size_t i = 0; i < hub.child_where.size(); ++i)
      places["child '" + hub.config.static_children[i].id + "'"] = line_of(hub.child_where[i]);
  }
}

std::string Places::of(const std::string& hub_id, const std::string& error) const {
  const auto hub = hubs_.find(hub_id);
  const auto colon = error.find(": ");
  if (hub == hubs_.end() || colon == std::string::npos) return {};
  const auto subject = error.substr(0, colon);  // "distribution 'load_balancer'", "hook 'x'"
  const auto text = error.substr(colon + 2);
  const auto kind = subject.substr(0, subject.find(' '));
  auto place = hub->second.find(subject);
  if (place == hub->second.end()) place = hub->second.find(kind);
  const auto options = (kind == kPlugin ? subject : kind) + ".";
  for (auto at = hub->second.lower_bound(options); at != hub->second.end(); ++at) {
    if (!at->first.starts_with(options)) break;
    const auto option = at->first.substr(options.size());
    const bool first = text.starts_with(option + " ") || text.starts_with(option + ":");
    if (first || text.find("'" + option + "'") != std::string::npos) place = at;
  }
  return place == hub->second.end() ? "" : place->second + ": ";
}

}  // namespace processhub::config
