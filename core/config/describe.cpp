// The listing of all options, with defaults or with the values of a configuration. It is a file itself: read
// back, it gives these values.
#include "core/config/describe.hpp"

#include <algorithm>
#include <map>
#include <sstream>

#include "core/config/child_options.hpp"
#include "core/config/draft.hpp"
#include "core/config/entity_options.hpp"
#include "core/config/forms/written_value.hpp"
#include "core/config/hook_options.hpp"
#include "core/config/option_table.hpp"
#include "processhub/config.hpp"

namespace processhub {
namespace {

using config::Option;
using config::Reading;

using Values = std::vector<std::string>;

/// One line per value, or one that shows the key without setting it.
std::string lines_of(std::string_view key, const Values& values, Reading reading = Reading::plain) {
  std::string lines;
  for (const auto& value : values) lines += std::string(key) + " = " + config::written(value, reading) + "\n";
  return lines.empty() ? "# " + std::string(key) + " =\n" : lines;
}

std::string described(std::string_view meaning, std::string_view unit, const std::string& lines) {
  return "# " + std::string(meaning) + " [" + std::string(unit) + "]\n" + lines + "\n";
}

std::string describe_option(const Option& option, const HubConfig& hub, std::string_view key) {
  const std::string unit = config::unit_text(option) + (option.repeatable() ? ", repeatable" : "");
  return described(option.help, unit, lines_of(key, config::option_values(hub, option)));
}

/// The sections of the strategies that have options. `prefix`: "hub.ID." where a file has several hubs.
std::string describe_strategies(const HubConfig& hub, const std::string& prefix) {
  std::string out;
  for (const auto& kind : config::strategy_kinds()) {
    const auto& options = (hub.*kind.choice).options;
    if (options.empty()) continue;
    out += "[" + prefix + std::string(kind.name) + "]\n";
    for (const auto& [key, value] : options) out += lines_of(key, {value}, Reading::foreign);
    out += "\n";
  }
  return out;
}

std::string describe_child(const ChildSpec& spec, const std::string& prefix) {
  std::string out = "[" + prefix + "child." + spec.id + "]\n";
  for (const auto& option : config::child_options()) {
    const auto reading = option.name == config::kArgs ? Reading::to_the_letter : Reading::plain;
    if (const auto value = option.get(spec); !value.empty()) out += lines_of(option.name, {value}, reading);
  }
  for (const auto& [key, value] : spec.metadata)
    out += lines_of(std::string(config::kMetadataPrefix) + key, {value}, Reading::to_the_letter);
  return out + "\n";
}

std::string describe_entity(const EntityChoice& entity, const std::string& prefix) {
  std::string out = "[" + prefix + "entity." + entity.type + "]\n";
  for (const auto& option : config::entity_options())
    if (const auto value = option.get(entity); !value.empty()) out += lines_of(option.name, {value});
  return out + "\n";
}

/// The entries of a section follow each other, and differ only in their message.
std::string describe_subscriptions(const std::vector<DurableSubscription>& all, const std::string& prefix) {
  std::string out;
  for (auto one = all.begin(); one != all.end();) {
    const auto& section = *one;
    Values messages;
    for (; one != all.end() && one->name == section.name; ++one) messages.push_back(one->message);
    out += "[" + prefix + "subscription." + section.name + "]\n" + lines_of("topic", {section.topic}) +
           lines_of("message", messages) + lines_of("to", {section.to}) + "\n";
  }
  return out;
}

std::string describe_hook(const HookChoice& hook, const std::string& prefix) {
  return "[" + prefix + "hook." + hook.id + "]\n" + lines_of(config::kHookFunction, {hook.function}) +
         lines_of(config::kHookEvent, hook.events) +
         lines_of(config::kHookPriority, {std::to_string(hook.priority)}) + "\n";
}

std::string describe_hub(const HubConfig& hub, bool one_of_several) {
  const std::string prefix = one_of_several ? "hub." + hub.hub_id + "." : "";
  std::string out = one_of_several ? "[hub." + hub.hub_id + "]\n" : "";
  for (const auto& option : config::hub_options()) {
    if (option.name != config::kHubId) out += describe_option(option, hub, option.name);
  }
  if (!one_of_several)
    out += "[hub]\n" + describe_option(*config::find_hub_option(config::kHubId), hub, "id");
  out += describe_strategies(hub, prefix);
  for (const auto& child : hub.static_children) out += describe_child(child, prefix);
  for (const auto& entity : hub.entities) out += describe_entity(entity, prefix);
  out += describe_subscriptions(hub.subscriptions, prefix);
  for (const auto& hook : hub.hooks) out += describe_hook(hook, prefix);
  return out;
}

std::string describe_plugin_options(const NodeConfig& node) {
  std::map<std::string, std::string> sections;
  for (const auto& [name, value] : node.plugin_options) {
    const auto dot = name.rfind('.');
    sections[name.substr(0, dot)] += lines_of(name.substr(dot + 1), {value}, Reading::foreign);
  }
  std::string out;
  for (const auto& [plugin, lines] : sections)
    out.append("[plugin.").append(plugin).append("]\n").append(lines).append("\n");
  return out;
}

std::string describe_node(const NodeConfig& node) {
  std::string out =
      described("this node's name, unique in the cluster; default: from its address, or new at each start",
                "text", lines_of(config::kName, node.name.empty() ? Values{} : Values{node.name}));
  out +=
      described("shared library with worker types, for hubd; a relative path starts at the working directory",
                "path, repeatable", lines_of(config::kPlugin, node.plugins));
  out += described("where hubd serves /metrics, /live and /ready, without authentication", "HOST:PORT",
                   lines_of(config::kMetrics, node.metrics.empty() ? Values{} : Values{node.metrics}));
  out += described("hubd writes each log line as a JSON object", "true or false",
                   lines_of(config::kLogJson, {node.log_json ? "true" : "false"}));
  out += described("file to which hubd logs instead of standard error; SIGHUP reopens it", "path",
                   lines_of(config::kLogFile, node.log_file.empty() ? Values{} : Values{node.log_file}));
  for (const auto& hub : node.hubs) out += describe_hub(hub, node.hubs.size() > 1);
  return out + describe_plugin_options(node);
}

std::string describe_child_section() {
  std::string out = "# [child.ID]  or, for several identical children, [children.PREFIX] with count\n";
  for (const auto& option : config::child_options())
    out += described(option.help, option.unit, lines_of(option.name, {}));
  out += described("one entry of the metadata of the child", "text", lines_of("metadata.NAME", {}));
  out += described("only in [children.PREFIX]: the number of children, named PREFIX-0, PREFIX-1, ...",
                   "count", lines_of(config::kCount, {}));
  return out;
}

std::string describe_entity_section() {
  std::string out = "# [entity.TYPE]  a message to TYPE/KEY activates a worker of this type\n";
  for (const auto& option : config::entity_options())
    out += described(option.help, option.unit, lines_of(option.name, {}));
  return out;
}

std::string describe_subscription_section() {
  return "# [subscription.NAME]  sends each matching publication to a durable entity or child\n" +
         described("pattern, in which one token may be {key}; as the last token it takes the rest; required",
                   "text", lines_of("topic", {})) +
         described("message that is sent; required", "name, repeatable", lines_of("message", {})) +
         described("id of the receiver, such as stock/{key}; required", "text", lines_of("to", {}));
}

std::string describe_hook_section() {
  return "# [hook.ID]  calls a function of a plugin for events\n" +
         described("name of the function, as registered by a plugin; required", "text",
                   lines_of(config::kHookFunction, {})) +
         described(
             "event for which it is called; child_data and child_starting each need a section of their own",
             "name, repeatable", lines_of(config::kHookEvent, {})) +
         described("lower numbers run first; default: 100", "count", lines_of(config::kHookPriority, {}));
}

/// What a listing sets: "[section] key" and all of its values.
std::map<std::string, std::string> settings_in(const std::string& listing) {
  std::map<std::string, std::string> out;
  std::istringstream lines(listing);
  std::string section;
  for (std::string line; std::getline(lines, line);) {
    if (line.empty() || line.front() == '#') continue;
    if (line.front() == '[') {
      section = line + " ";
      continue;
    }
    const auto key = line.substr(0, line.find(" = "));
    out[section + key] += line.substr(key.size()) + "\n";
  }
  return out;
}

constexpr const char* kFlags =
    "# On a command line: --key=value or --key value; a flag overrides the file, a list in flags replaces "
    "the file's.\n"
    "# In the environment: PROCESSHUB_KEY=value, as PROCESSHUB_LOG_LEVEL. A variable overrides the file, and "
    "a flag overrides both.\n"
    "# With several hubs each has a section [hub.ID], its options in it, and flags are "
    "--hub.ID.key=value.\n\n";

}  // namespace

std::string NodeConfig::describe_options() {
  NodeConfig defaults;
  defaults.hubs.emplace_back();
  return "# Every option: meaning [unit], then its default. Lines that start with # have none.\n" +
         std::string(kFlags) + describe_node(defaults) +
         "# [distribution], [redundancy], [migration], [synchronization], [partition_tolerance]\n"
         "# Options of the chosen strategy, also --distribution.key=value and so on.\n\n" +
         "# [plugin.NAME]\n"
         "# Options of the plugin libNAME.so, also --plugin.NAME.key=value.\n\n" +
         describe_child_section() + describe_entity_section() + describe_subscription_section() +
         describe_hook_section();
}

std::string config::describe(const NodeConfig& node) {
  return "# Every option: meaning [unit], then its value here. Lines that start with # have none.\n" +
         std::string(kFlags) + describe_node(node);
}

std::vector<std::string> config::differences(const NodeConfig& one, const NodeConfig& other) {
  const auto a = settings_in(describe_node(one));
  const auto b = settings_in(describe_node(other));
  std::vector<std::string> out;
  for (const auto& [key, values] : a)
    if (const auto there = b.find(key); there == b.end() || there->second != values) out.push_back(key);
  for (const auto& [key, values] : b)
    if (!a.contains(key)) out.push_back(key);
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace processhub
