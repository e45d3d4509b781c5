// Gateway: a hub's HTTP port, as the hub sees it; transport/gateway implements it. Any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/protocol/report.hpp"
#include "core/worker/figures/failure_window.hpp"

namespace processhub::runtime {

struct GatewayLoad {
  std::uint64_t connections = 0;
  std::uint64_t streams = 0;
  std::map<unsigned, std::uint64_t> responses{{200, 0}};  ///< by status
  std::uint64_t connection_limit = 0;
  std::uint64_t refused_connections = 0;  ///< because the gateway was full
  bool token_file_broken = false;
  std::int64_t certificate_expires = 0;  ///< seconds since 1970; 0: no TLS
};

class Gateway {
 public:
  virtual ~Gateway() = default;
  /// The port is bound from construction on. This begins to serve it.
  virtual void open() = 0;
  /// Takes no more requests, and gives those in progress this much time. Streams go on. May be called twice.
  virtual void close(std::chrono::milliseconds patience) = 0;
  /// After close(). It waits so long for readers that make progress. False: that was too short. May be called
  /// twice.
  virtual bool end_streams(std::chrono::milliseconds patience) = 0;
  virtual std::string url() const = 0;
  virtual GatewayLoad load() const = 0;
  /// For `doctor`.
  virtual std::vector<protocol::Concern> concerns() const = 0;
  virtual std::vector<RecentFailures> recent_failures() const = 0;
};

}  // namespace processhub::runtime
