// The address of a PostgreSQL store: its check, and the hosts that it lists. Any thread.
#pragma once

#include <string>
#include <vector>

namespace processhub::store {

/// As libpq's parameters `host`, `hostaddr` and `port`. An empty one keeps the value of the address.
struct Host {
  std::string name{};
  std::string number{};
  std::string port{};

  /// False: libpq finds the hosts, for example in PGHOST or in a service file.
  bool is_named() const { return !name.empty() || !number.empty(); }
};

/// At least one, in their order. Throws if `where` cannot be read.
std::vector<Host> hosts_of(const std::string& where);

}  // namespace processhub::store
