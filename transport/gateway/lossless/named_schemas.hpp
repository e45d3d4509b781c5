// NamedSchemas: the JSON schemas of the lossless mapping, for one OpenAPI document. Records and enumerations
// become components, from which generators make classes.
#pragma once

#include <map>
#include <set>
#include <string>

#include "transport/gateway/lossless/json_types.hpp"

namespace processhub::gateway {

/// "shop.get_both" becomes "ShopGetBoth".
std::string camel_case(std::string_view text);

/// Hands out each name once. A repeated one gets a number.
class UniqueNames {
 public:
  std::string take(const std::string& wish);

 private:
  std::set<std::string> taken_{};
};

class NamedSchemas {
 public:
  /// `name`: for a record that has none.
  Json schema_of(const JsonType& type, std::string_view name = {});
  /// Returns a reference to it.
  Json add(std::string_view name, Json schema);
  const Json& components() const { return components_; }

 private:
  Json reference_to(const JsonType& type, std::string_view name);
  Json of_record(const JsonType& type);
  Json of_container(const JsonType& type);

  UniqueNames names_{};
  std::map<std::string, std::string> by_signature_{};  ///< each plugin has its own shape of a shared type
  Json components_ = Json::object();
};

}  // namespace processhub::gateway
