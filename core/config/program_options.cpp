#include "core/config/program_options.hpp"

#include <algorithm>
#include <boost/program_options.hpp>
#include <set>

#include "core/config/forms/text.hpp"
#include "core/config/forms/values.hpp"

namespace processhub::config {
namespace {

namespace po = boost::program_options;

po::options_description describe(const AllowedKeys& allowed) {
  po::options_description description;
  for (const auto* keys : {&allowed.single, &allowed.repeatable}) {
    for (const auto& key : *keys) description.add_options()(key.c_str(), po::value<std::string>());
  }
  return description;
}

bool stands_for(const std::string& allowed, const std::string& key) {
  if (allowed.back() != '*') return allowed == key;
  const auto prefix = std::string_view(allowed).substr(0, allowed.size() - 1);
  return key.size() > prefix.size() && key.starts_with(prefix);
}

bool any_stands_for(const std::vector<std::string>& allowed, const std::string& key) {
  return std::any_of(allowed.begin(), allowed.end(), [&](const auto& one) { return stands_for(one, key); });
}

/// Reports the first setting that is unknown, empty or comes twice. `dashes` is what stands before a key.
class Strictness {
 public:
  Strictness(const AllowedKeys& allowed, std::string_view dashes) : allowed_(allowed), dashes_(dashes) {}

  Result<void> check(const Setting& setting, bool known) {
    if (!known)
      return wrong(setting, "unknown option" + suggestion(std::string(dashes_) + setting.key, names()));
    if (setting.value.empty())
      return wrong(setting, "the value is empty; omit the option to use its default");
    if (!seen_.insert(setting.key).second && !is_repeatable(setting.key)) {
      return wrong(setting, "this option is given twice");
    }
    return {};
  }

 private:
  static Error wrong(const Setting& setting, const std::string& what) {
    return {ErrorCode::invalid, setting.where + ": " + what};
  }
  bool is_repeatable(const std::string& key) const { return any_stands_for(allowed_.repeatable, key); }
  std::vector<std::string> names() const {
    std::vector<std::string> out;
    for (const auto* keys : {&allowed_.single, &allowed_.repeatable}) {
      for (const auto& key : *keys) {
        if (key.back() != '*') out.push_back(std::string(dashes_) + key);
      }
    }
    return out;
  }

  const AllowedKeys& allowed_;
  std::string_view dashes_;
  std::set<std::string> seen_{};
};

std::string only_value(const po::option& option) { return option.value.empty() ? "" : option.value.front(); }

}  // namespace

std::optional<std::string> AllowedKeys::meant_by(const std::string& written) const {
  if (any_stands_for(single, written) || any_stands_for(repeatable, written)) return written;
  auto usual = lower_case(written);
  std::replace(usual.begin(), usual.end(), '-', '_');
  for (const auto* keys : {&single, &repeatable}) {
    for (const auto& key : *keys) {
      if (!stands_for(key, usual)) continue;
      // What stands for the * is a name of somebody else.
      return key.back() == '*' ? key.substr(0, key.size() - 1) + written.substr(key.size() - 1) : usual;
    }
  }
  return std::nullopt;
}

Result<std::vector<Setting>> parse_section(const IniFile& file, const IniSection& section,
                                           const AllowedKeys& allowed) {
  std::vector<Setting> settings;
  Strictness strictness(allowed, "");
  for (const auto& entry : section.entries) {
    const auto key = allowed.meant_by(entry.key);
    Setting setting{key.value_or(entry.key), entry.value, file.where(entry)};
    const bool literal = any_stands_for(allowed.to_the_letter, setting.key);
    if (key) {
      auto value = read_value(entry.value, literal ? Reading::to_the_letter : allowed.reading);
      if (!value) return {ErrorCode::invalid, setting.where + ": " + value.error().message};
      setting.value = std::move(*value);
      // ${SEED:-} says that there may be none.
      if (setting.value.empty() && !literal && entry.value.find("${") != std::string::npos) continue;
    }
    if (auto ok = strictness.check(setting, key.has_value()); !ok) return ok.error();
    settings.push_back(std::move(setting));
  }
  return settings;
}

Result<std::vector<Setting>> parse_flags(int argc, const char* const* argv, const AllowedKeys& allowed) {
  namespace style = po::command_line_style;
  std::vector<Setting> settings;
  try {
    const auto description = describe(allowed);
    const auto parsed = po::command_line_parser(argc, argv)
                            .options(description)
                            .style(style::allow_long | style::long_allow_adjacent | style::long_allow_next)
                            .allow_unregistered()
                            .run();
    Strictness strictness(allowed, "--");
    for (const auto& option : parsed.options) {
      if (option.position_key >= 0) {
        return {ErrorCode::invalid,
                "unexpected argument '" + only_value(option) + "': a flag is --name=value or --name value"};
      }
      Setting setting{option.string_key, only_value(option), "--" + option.string_key};
      if (setting.value.starts_with("--")) {
        return {ErrorCode::invalid,
                setting.where + ": expected a value, not the flag '" + setting.value + "'"};
      }
      if (is_quoted(setting.value))
        return {ErrorCode::invalid, setting.where + ": write the value without quotes"};
      if (auto ok = strictness.check(setting, !option.unregistered); !ok) return ok.error();
      settings.push_back(std::move(setting));
    }
  } catch (const po::error_with_option_name& e) {
    return {ErrorCode::invalid, e.get_option_name() + ": " + e.what()};
  } catch (const std::exception& e) {
    return {ErrorCode::invalid, e.what()};
  }
  return settings;
}

}  // namespace processhub::config
