// Entities: workers that are activated by the first message to TYPE/KEY, and are dormant while they are idle.
// Plain values; any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "processhub/child.hpp"

namespace processhub {

/// Any text as the key of an entity: `"user/" + escape_key("Ann Lee")` is "user/Ann%20Lee". Different texts
/// give different keys, in every version. The whole id still has at most 255 bytes.
[[nodiscard]] PROCESSHUB_API std::string escape_key(std::string_view text);
/// The text that escape_key() has made this key from.
[[nodiscard]] PROCESSHUB_API std::string unescape_key(std::string_view key);

struct EntityOptions {
  /// True: its state is in the store while it is dormant. False: it starts from nothing each time. For a
  /// class with a state, either the code or the type's section must set this.
  std::optional<bool> durable{};
  std::chrono::milliseconds idle = std::chrono::minutes(2);  ///< without a message, until it is dormant
  bool reentrant = false;                                    ///< only the handlers that say so are exclusive
  Executor executor = Executor::pooled;
  bool hosted = false;  ///< as in ChildSpec
  /// A dormant durable entity is erased when it has not been saved for so long, unless a message or a
  /// reminder waits for it. None: it stays.
  std::optional<std::chrono::milliseconds> expire_after{};
};

struct WorkflowOptions {
  std::uint16_t version = 1;  ///< from 1. Raise it when the steps change; see Steps::version()
  std::chrono::milliseconds keep = std::chrono::hours(7 * 24);  ///< from its end until it is erased
  std::chrono::milliseconds idle = std::chrono::seconds(5);     ///< of waiting, until it is dormant
};

/// A section [entity.TYPE]: it declares a registered type an entity type. What it sets overrides the code.
struct EntityChoice {
  std::string type{};
  std::optional<bool> durable{};
  std::optional<std::chrono::milliseconds> idle{};
  std::optional<bool> reentrant{};
  std::optional<Executor> executor{};
  bool hosted = false;  ///< `executor = process`
  std::optional<std::chrono::milliseconds> expire_after{};
  friend bool operator==(const EntityChoice&, const EntityChoice&) = default;
};

}  // namespace processhub
