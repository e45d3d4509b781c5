// The addresses that a node's hubs listen on, and whether the machine still has them. A node tells its peers
// one address per incarnation, so it cannot follow a change.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "processhub/config.hpp"

namespace processhub::hubd {

class ListenAddresses {
 public:
  /// Resolves host names, as the start of the hubs did.
  explicit ListenAddresses(const std::vector<HubConfig>& hubs);

  struct Lost {
    std::string text{};
    /// Waiting does harm or is futile: the hub has a store, or listens on a name. Any other hub keeps its
    /// children's state until the address returns.
    bool ends_node = false;
  };
  /// Any thread.
  std::optional<Lost> lost() const;

 private:
  struct Address {
    std::string host{};
    Lost if_lost{};
  };
  std::vector<Address> all_{};
};

}  // namespace processhub::hubd
