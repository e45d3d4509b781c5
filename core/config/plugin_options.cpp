#include "core/config/plugin_options.hpp"

#include <algorithm>
#include <filesystem>

#include "core/config/forms/text.hpp"
#include "core/config/forms/values.hpp"
#include "processhub/plugin_options.hpp"
#include "processhub/strategy_catalog.hpp"

namespace processhub {

namespace {

template <class T>
T value_of_option(const std::string& key, const Result<T>& parsed) {
  if (!parsed.ok()) throw PluginOptions::Mistake(key + ": " + parsed.error().message);
  return *parsed;
}

/// An environment variable has neither letter case, nor dots or hyphens.
std::string as_variable(std::string_view text) {
  auto out = config::lower_case(text);
  std::ranges::replace_if(
      out, [](char c) { return c == '.' || c == '-'; }, '_');
  return out;
}

}  // namespace

PluginOptions::PluginOptions(const std::map<std::string, std::string>& values) {
  for (const auto& [key, value] : values) values_[as_variable(key)] = value;
}

const std::string* PluginOptions::find(const std::string& key) {
  const auto found = values_.find(*asked_.insert(as_variable(key)).first);
  return found == values_.end() ? nullptr : &found->second;
}

const std::string& PluginOptions::require(const std::string& key) {
  if (const auto* text = find(key)) return *text;
  std::vector<std::string> others;
  for (const auto& [other, value] : values_)
    if (!asked_.contains(other)) others.push_back(other);
  const auto misspelt = config::nearest(key, others);
  throw Mistake(key + " is not set" + (misspelt.empty() ? "" : ", but '" + misspelt + "' is"));
}

void PluginOptions::read(const std::string& key, const std::string& text, bool& out) {
  out = value_of_option(key, config::parse_flag(text));
}

void PluginOptions::read(const std::string& key, const std::string& text, double& out) {
  out = value_of_option(key, config::parse_real(text));
}

void PluginOptions::read(const std::string& key, const std::string& text, std::chrono::milliseconds& out) {
  out = value_of_option(key, config::parse_duration(text));
}

std::int64_t PluginOptions::read_integer(const std::string& key, const std::string& text, std::int64_t least,
                                         std::int64_t most) {
  const bool negative = text.starts_with('-');
  const auto limit = negative ? 0 - static_cast<std::uint64_t>(least) : static_cast<std::uint64_t>(most);
  if (const auto amount = config::parse_count(std::string_view(text).substr(negative ? 1 : 0), limit))
    return static_cast<std::int64_t>(negative ? 0 - *amount : *amount);
  const auto range = "a whole number from " + std::to_string(least) + " to " + std::to_string(most);
  throw Mistake(key + ": " + config::expected(range, text).message);
}

Result<void> PluginOptions::check_all_known() const {
  return reject_unknown_options(values_, {asked_.begin(), asked_.end()});
}

std::string config::plugin_name(const std::string& path) {
  auto name = std::filesystem::path(path).filename().string();
  name.resize(std::min(name.size(), name.find(".so", 1)));
  return name.starts_with("lib") && name.size() > 3 ? name.substr(3) : name;
}

/// The longest name wins, because "bank_eu_url" also begins with "bank_".
std::optional<config::PluginKey> config::find_plugin_key(const std::vector<std::string>& plugins,
                                                         std::string_view written) {
  std::optional<PluginKey> best;
  const bool has_dot = written.find('.') != std::string_view::npos;
  for (const auto& path : plugins) {
    const auto name = plugin_name(path);
    if (written.size() <= name.size() + 1 || (has_dot && written[name.size()] != '.')) continue;
    if (!as_variable(written).starts_with(as_variable(name) + '_')) continue;
    if (!best || name.size() > best->plugin.size())
      best = {name, as_variable(written.substr(name.size() + 1))};
  }
  return best;
}

PluginOptions config::options_of_plugin(const NodeConfig& node, const std::string& path) {
  const auto prefix = plugin_name(path) + '.';
  std::map<std::string, std::string> own;
  for (const auto& [key, value] : node.plugin_options)
    if (key.rfind('.') + 1 == prefix.size() && key.starts_with(prefix))
      own[key.substr(prefix.size())] = value;
  return PluginOptions(own);
}

}  // namespace processhub
