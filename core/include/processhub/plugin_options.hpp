// PluginOptions: what the section [plugin.NAME] of the config file gives to a plugin. NAME is the plugin's
// file name without "lib" and ".so". For the register function only.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "processhub/export.hpp"
#include "processhub/result.hpp"

namespace processhub {

namespace detail {
template <class T>
using OptionValue = std::conditional_t<
    std::is_convertible_v<T, std::string_view>, std::string,
    std::conditional_t<std::is_convertible_v<T, std::chrono::milliseconds>, std::chrono::milliseconds, T>>;
}  // namespace detail

/// A value that does not fit throws std::invalid_argument, and so does a missing one that has no default.
/// hubd then refuses to start and names file, line and key. It also refuses a key that the plugin has not
/// asked for.
class PROCESSHUB_API PluginOptions {
 public:
  PluginOptions() = default;
  /// Keys match in any letter case, and '.', '-' and '_' are the same, as in environment variables.
  explicit PluginOptions(const std::map<std::string, std::string>& values);

  /// T: a string, bool, an integer, double, or a duration, which is written as 250ms, 2s or 1m and returned
  /// in milliseconds.
  template <class T>
  detail::OptionValue<T> get(const std::string& key, T fallback) {
    detail::OptionValue<T> value(fallback);
    if (const auto* text = find(key)) read(key, *text, value);
    return value;
  }
  template <class T>
  detail::OptionValue<T> get(const std::string& key) {
    detail::OptionValue<T> value{};
    read(key, require(key), value);
    return value;
  }
  /// Fails if a key was never asked for.
  Result<void> check_all_known() const;

  struct PROCESSHUB_API Mistake : std::invalid_argument {
    using std::invalid_argument::invalid_argument;
  };

 private:
  const std::string* find(const std::string& key);
  const std::string& require(const std::string& key);
  static void read(const std::string&, const std::string& text, std::string& out) { out = text; }
  static void read(const std::string& key, const std::string& text, bool& out);
  static void read(const std::string& key, const std::string& text, double& out);
  static void read(const std::string& key, const std::string& text, std::chrono::milliseconds& out);
  template <std::integral T>
  static void read(const std::string& key, const std::string& text, T& out) {
    constexpr auto kMost = std::numeric_limits<T>::max();
    constexpr auto kWidest = std::numeric_limits<std::int64_t>::max();
    out = static_cast<T>(
        read_integer(key, text, std::numeric_limits<T>::min(),
                     std::cmp_less(kMost, kWidest) ? static_cast<std::int64_t>(kMost) : kWidest));
  }
  static std::int64_t read_integer(const std::string& key, const std::string& text, std::int64_t least,
                                   std::int64_t most);

  std::map<std::string, std::string> values_{};
  std::set<std::string> asked_{};
};

}  // namespace processhub
