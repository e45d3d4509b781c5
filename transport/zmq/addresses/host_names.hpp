// The addresses behind host names. Names are looked up on threads of their own: a name server that does not
// answer must hold up neither the loop nor libzmq, whose only I/O thread would ask it while all connections
// wait.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "processhub/export.hpp"
#include "processhub/result.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"

namespace processhub::zmq_detail {

class HostNames {
 public:
  HostNames();

  struct Found {
    std::string address{};    ///< numeric; empty: none is known (yet)
    std::string failure{};    ///< what the newest lookup said, if it brought nothing
    std::size_t choices = 0;  ///< addresses that the name has
  };
  /// Never waits, and looks the name up anew if the last answer is older than a second. Finds `keep` as long
  /// as it is one of its addresses, else another one each time: a name may stand for many nodes. A numeric
  /// host is itself.
  Found find(const std::string& host, const std::string& keep = {});

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;  ///< lookups under way outlive this
};

/// The numeric address to listen on, for a host name. Waits for the name server; a wildcard, and the name of
/// a network device, which ZeroMQ knows, stay as they are.
Result<TcpAddress> numeric_bind_address(TcpAddress address);
/// Only one of the two addresses (tcp://HOST:PORT) can be listened on. Waits for the name server.
PROCESSHUB_API bool want_one_port(std::string_view one, std::string_view other);
/// Somebody listens there. To ask keeps nobody from doing so. Waits for the name server.
PROCESSHUB_API bool is_in_use(std::string_view endpoint);
/// The numeric host that `endpoint` listens on. Empty for a network device. Waits for the name server.
PROCESSHUB_API std::string numeric_host(std::string_view endpoint);
/// The machine does not have this numeric address.
PROCESSHUB_API bool is_foreign(const std::string& host);

}  // namespace processhub::zmq_detail
