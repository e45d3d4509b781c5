// The JSON side of admin requests: arguments taken one by one, with errors that name them, and answers built
// from values.
#pragma once

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "core/api/msgpack_json.hpp"
#include "processhub/hub.hpp"

namespace processhub::runtime {

/// Arguments of one request (or of one spec in it). Each is taken once; done() refuses what nobody took.
class AdminArgs {
 public:
  /// What happens to keys and names of values that this version does not know.
  enum class Unknown : std::uint8_t {
    refused,  ///< in a request, where it is probably a mistake
    ignored,  ///< in an answer, which may come from a later version
  };

  /// `where` stands before every error, such as "start".
  AdminArgs(std::string where, Json map, Unknown unknown = Unknown::refused);
  Unknown unknown() const { return unknown_; }

  std::optional<Json> take(std::string_view key);
  std::string text(std::string_view key);  ///< required, not empty
  std::string text_or(std::string_view key, std::string fallback);
  bool flag_or(std::string_view key, bool fallback);
  std::optional<std::uint32_t> count(std::string_view key);
  /// The key `most` of a verb that answers in pages.
  std::uint32_t page_size() { return std::clamp<std::uint32_t>(count("most").value_or(100), 1, 1'000); }
  std::uint64_t number_or(std::string_view key, std::uint64_t fallback);
  std::uint32_t as_count(std::string_view key, const Json& value) const;
  void done() const;
  [[noreturn]] void refuse(std::string_view key, const std::string& why) const;

 private:
  const std::string where_;
  Json map_;
  const Unknown unknown_;
};

Json to_json(const Error& error);
Json to_json(const HubStatus& status);
std::string hex16(std::uint64_t value);

}  // namespace processhub::runtime
