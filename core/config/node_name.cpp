#include "core/api/node_name.hpp"

#include <algorithm>

#include "core/config/forms/values.hpp"

namespace processhub::config {

std::string name_of_address(const HubConfig& config) {
  const auto address = parse_endpoint(config.advertise.empty() ? config.listen : config.advertise);
  if (!address || address->port == 0) return {};
  auto host = address->host;
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  std::ranges::replace(host, ':', '-');
  return (host.starts_with('-') ? "0" : "") + host + '-' + std::to_string(address->port);
}

}  // namespace processhub::config
