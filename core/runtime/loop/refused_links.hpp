// RefusedLinks: logs the addresses that refuse this node's handshake. The core gets no event for that, but
// the operator of a node that stays alone needs to know. Loop thread.
#pragma once

#include <set>
#include <string>

#include "core/runtime/operate/logging.hpp"
#include "processhub/transport.hpp"

namespace processhub::runtime {

class RefusedLinks {
 public:
  /// May be called in every turn; it reads the connections every few seconds.
  void check(Time now, const Transport& transport, const Logger& log);

 private:
  Time due_{};
  std::set<std::string> reported_{};  ///< addresses
};

}  // namespace processhub::runtime
