#include "tools/hubd/listen_addresses.hpp"

#include "transport/zmq/addresses/host_names.hpp"

namespace processhub::hubd {

ListenAddresses::ListenAddresses(const std::vector<HubConfig>& hubs) {
  for (const auto& hub : hubs) {
    const auto host = zmq_detail::numeric_host(hub.listen);
    if (host.empty()) continue;
    const bool named = hub.listen.find(host) == std::string::npos;
    all_.push_back({host,
                    {"hub '" + hub.hub_id + "' listens on " + host + ", which this machine no longer has",
                     named || !hub.store.empty()}});
  }
}

std::optional<ListenAddresses::Lost> ListenAddresses::lost() const {
  for (const auto& address : all_)
    if (zmq_detail::is_foreign(address.host)) return address.if_lost;
  return std::nullopt;
}

}  // namespace processhub::hubd
