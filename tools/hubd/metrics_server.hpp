// What the process tells over HTTP: the metrics of all hubs, for Prometheus, and whether it lives and is
// ready, for Kubernetes and load balancers. prometheus-cpp writes the metrics.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "processhub/future.hpp"
#include "processhub/hub.hpp"
#include "processhub/metrics.hpp"
#include "processhub/result.hpp"
#include "tools/http/server.hpp"

namespace processhub::hubd {

// How the hubs of this process are, for whoever starts them, watches them and sends them work. Any thread.

/// A question to every hub that nobody but its loop answers.
class Pulse {
 public:
  explicit Pulse(std::vector<Hub>& hubs);
  /// True once all of them have; waits for that, at most so long.
  bool answered(std::chrono::milliseconds time) const;

 private:
  std::vector<Future<void>> answers_{};
};

/// Why the process should be restarted; empty if it should not. Waits so long for the loops.
std::string why_not_live(std::vector<Hub>& hubs, std::chrono::milliseconds time);
/// All are members of their clusters, or have found nobody there.
bool have_joined(const std::vector<Hub>& hubs);
/// "hub 'shop' joins its cluster": the first one to which no work should be sent; empty if there is none.
std::string why_not_ready(const std::vector<Hub>& hubs);
/// All of them in a line, for people.
std::string summary(const std::vector<Hub>& hubs);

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
