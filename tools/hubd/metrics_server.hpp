// What the process tells over HTTP: the metrics of all hubs, for Prometheus, and whether it lives and is
// ready, for Kubernetes and load balancers. prometheus-cpp writes the metrics.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "processhub/metrics.hpp"
#include "processhub/result.hpp"
#include "tools/http/server.hpp"

namespace processhub::hubd {

/// Asked for every request, on threads of the server, until the server is destroyed.
struct Reports {
  /// What is wrong, or nothing.
  using Probe = std::function<std::string()>;

  std::function<std::vector<Metrics>()> metrics{};
  Probe live{};
  Probe ready{};
};

/// Answers at http://HOST:PORT/metrics, /live and /ready. Error: the address cannot be bound.
Result<http::Server> serve_metrics(const std::string& address, Reports reports);

}  // namespace processhub::hubd
