// What systemd is told by a unit of Type=notify: that the node has joined, how it is, that its loops turn,
// that it reads its configuration again or leaves. Elsewhere nothing happens here. One thread.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "processhub/hub.hpp"
#include "tools/hubd/metrics_server.hpp"

namespace processhub::hubd {

class ServiceManager {
 public:
  /// Before any thread starts. Programs that workers start do not learn where to send such messages.
  ServiceManager();
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;
  ~ServiceManager();

  /// How long its unit lets it take to end, as it was when this process began. Nothing: for ever, or unknown.
  std::optional<std::chrono::microseconds> stop_timeout() const { return stop_timeout_; }
  /// To be called several times a second.
  void look(std::vector<Hub>& hubs);
  void reload_begins();
  void reload_ends();
  /// The hubs leave, which may take so long, whatever TimeoutStopSec says.
  void end_begins(std::chrono::milliseconds at_most);

 private:
  using Clock = std::chrono::steady_clock;
  void tell(const std::string& lines) const;
  void prove_life(std::vector<Hub>& hubs);

  std::string address_{};  ///< a path, or @NAME; empty: nobody is to be told
  int socket_ = -1;
  std::optional<Clock::duration> watchdog_{};  ///< how often it wants to hear
  std::optional<std::chrono::microseconds> stop_timeout_{};
  Clock::time_point proof_due_{};
  std::optional<Pulse> asked_{};
  std::string status_{};
  bool ready_ = false;
  bool ending_ = false;
};

}  // namespace processhub::hubd
