// Keeps a user away from the topics that a durable subscription assigns to the entity of another user. With
// `topic = carts.{key}`, the topic carts.ada.lee belongs to ada.lee, although `carts.{user}.>` grants it to
// ada. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/api/rights.hpp"
#include "core/api/subscriptions.hpp"

namespace processhub::gateway {

/// The line `topics` or `publish` of a token, for one request.
struct UserTopics {
  std::string_view user{};
  std::span<const std::string> written{};  ///< with {user}
  std::span<const std::string> granted{};  ///< from Rights::for_user()
};

/// Refuses a topic or pattern if the {key} of one of these rules would overlap the user's name without being
/// equal to it. It does not check that `wanted` is granted.
std::optional<Error> foreign_key_refusal(const UserTopics& topics, std::string_view wanted,
                                         std::span<const Subscriptions::Rule* const> rules);

}  // namespace processhub::gateway
