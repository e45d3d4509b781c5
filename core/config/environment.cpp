#include "core/config/environment.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <string_view>

#include "core/config/forms/text.hpp"
#include "core/config/forms/values.hpp"

namespace processhub::config {
namespace {

constexpr std::string_view kPrefix = "PROCESSHUB_";

/// "redundancy.factor" -> "PROCESSHUB_REDUNDANCY_FACTOR"
std::string variable_of(std::string_view key) {
  std::string name(kPrefix);
  for (const char c : key)
    name += c == '.' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return name;
}

/// A service named processhub-web, say, is told to every container as PROCESSHUB_WEB_PORT and so on.
bool is_of_kubernetes(const std::string& name) {
  constexpr const char* kService =
      "*_@(SERVICE_HOST|SERVICE_PORT?(_*)|PORT?(_+([0-9])_@(TCP|UDP|SCTP)?(_*)))";
  return ::fnmatch(kService, name.c_str(), FNM_EXTMATCH) == 0;
}

Result<std::string> key_of(const std::string& name, const AllowedKeys& allowed) {
  std::vector<std::string> known;
  for (const auto* keys : {&allowed.single, &allowed.repeatable}) {
    for (const auto& key : *keys) {
      if (key.back() == '*') continue;
      if (variable_of(key) == name) return key;
      known.push_back(variable_of(key));
    }
  }
  if (is_of_kubernetes(name)) return std::string();
  for (const auto& key : allowed.single) {
    if (key.back() != '*') continue;
    const auto begin = key.substr(0, key.size() - 1);
    const auto prefix = variable_of(begin);
    if (name.starts_with(prefix) && name.size() > prefix.size())
      return begin + lower_case(std::string_view(name).substr(prefix.size()));
  }
  return {ErrorCode::invalid, name + ": there is no such option" + suggestion(name, known)};
}

}  // namespace

Result<std::vector<Setting>> parse_environment(const char* const* variables, const AllowedKeys& allowed) {
  std::vector<Setting> settings;
  for (; variables != nullptr && *variables != nullptr; ++variables) {
    const std::string_view text = *variables;
    const auto is = text.find('=');
    if (!text.starts_with(kPrefix) || is == std::string_view::npos || is + 1 == text.size()) continue;
    const std::string name(text.substr(0, is));
    auto key = key_of(name, allowed);
    if (!key) return key.error();
    if (key->empty()) continue;
    Setting setting{std::move(*key), std::string(text.substr(is + 1)), name};
    if (is_quoted(setting.value))
      return {ErrorCode::invalid,
              name + ": write the value without quotes; the variable's value contains them"};
    settings.push_back(std::move(setting));
  }
  return settings;
}

std::vector<std::string> ignored_variables(const char* const* variables) {
  constexpr std::string_view kServiceHost = "SERVICE_HOST";
  std::vector<std::string> names;
  std::vector<std::string> services;  // Kubernetes sets NAME_SERVICE_HOST for each of them
  for (; variables != nullptr && *variables != nullptr; ++variables) {
    const std::string_view text = *variables;
    const auto name = text.substr(0, text.find('='));
    if (name.size() + 1 >= text.size() || !lower_case(name).starts_with(lower_case(kPrefix))) continue;
    names.emplace_back(name);
    if (name.ends_with(kServiceHost))
      services.emplace_back(name.substr(0, name.size() - kServiceHost.size()));
  }
  std::vector<std::string> warnings;
  for (const auto& name : names) {
    const auto is_of = [&](const std::string& service) { return name.starts_with(service); };
    if (!name.starts_with(kPrefix))
      warnings.push_back(name + " is ignored: write it in capital letters");
    else if (is_of_kubernetes(name) && std::none_of(services.begin(), services.end(), is_of))
      warnings.push_back(name + " is ignored: there is no such option; a port is part of an address");
  }
  return warnings;
}

}  // namespace processhub::config
