// Rights as the file of a key lists them.
#pragma once

#include <string>

#include "core/api/rights.hpp"
#include "processhub/result.hpp"

namespace processhub::config {

/// The lines of a key or token, as lists. Each is empty if the file lacks it.
struct WrittenRights {
  std::string rights{};    ///< "call, operate"
  std::string ids{};       ///< "shop-, cart-*, cart/{user}"
  std::string messages{};  ///< "add, get"
  std::string topics{};    ///< "news.>, cart.{user}"
  bool has_user = false;   ///< it may use {user}
  std::string publish{};   ///< "orders.>"; only of a token
};

/// The `reason` of an error is the name of the line.
Result<Rights> read_rights(const WrittenRights& written);

}  // namespace processhub::config
