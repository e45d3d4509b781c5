#include "tools/hubctl/line/contexts.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "core/config/forms/ini_file.hpp"
#include "core/config/forms/values.hpp"
#include "core/config/program_options.hpp"

namespace processhub::hubctl {
namespace {

std::string at_home(const std::string& path) {
  return path.starts_with("~/") ? variable("HOME") + path.substr(1) : path;
}

Result<NamedContext> read_context(const config::IniFile& file, const config::IniSection& section) {
  static const config::AllowedKeys kKeys{{"key", "server_key"}, {"connect"}, {}, config::Reading::plain};
  const auto settings = config::parse_section(file, section, kKeys);
  if (!settings) return settings.error();
  NamedContext out{section.name, {}, {}, {}};
  for (const auto& setting : *settings) {
    if (setting.key == "connect") out.connect += (out.connect.empty() ? "" : ",") + setting.value;
    if (setting.key == "key") out.key = at_home(setting.value);
    if (setting.key == "server_key") out.server_key = at_home(setting.value);
  }
  std::erase(out.connect, ' ');
  if (out.connect.empty())
    return {ErrorCode::invalid,
            file.where(section) + ": connect is missing: list the addresses of the nodes"};
  return out;
}

}  // namespace

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string contexts_file() {
  const auto config = variable("XDG_CONFIG_HOME");
  return (config.empty() ? variable("HOME") + "/.config" : config) + "/processhub/contexts.ini";
}

Result<std::vector<NamedContext>> read_contexts() {
  const auto path = contexts_file();
  std::vector<NamedContext> out;
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return out;
  const auto file = config::read_ini(path);
  if (!file) return file.error();
  for (const auto& section : file->sections) {
    if (section.name.empty() && section.entries.empty()) continue;
    if (section.name.empty())
      return {ErrorCode::invalid, file->where(section.entries.front()) + ": belongs in a section, [NAME]"};
    auto context = read_context(*file, section);
    if (!context) return context.error();
    out.push_back(std::move(*context));
  }
  return out;
}

Result<NamedContext> context_named(const std::string& name) {
  const auto all = read_contexts();
  if (!all) return all.error();
  std::vector<std::string> known;
  for (const auto& context : *all) {
    if (context.name == name) return context;
    known.push_back(context.name);
  }
  if (known.empty())
    return {ErrorCode::invalid, "there is no context '" + name + "': " + contexts_file() + " has none"};
  std::string names;
  for (const auto& one : known) names += (names.empty() ? "" : ", ") + one;
  return {ErrorCode::invalid, "there is no context '" + name + "'; " + contexts_file() + " has: " + names};
}

}  // namespace processhub::hubctl
