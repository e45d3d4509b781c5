// All hubs of one process, from their configuration to their end.
#pragma once

#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/config/draft.hpp"
#include "core/runtime/operate/logging.hpp"
#include "processhub/config.hpp"
#include "processhub/hub.hpp"
#include "processhub/result.hpp"
#include "tools/hubd/metrics_server.hpp"
#include "tools/hubd/service_manager.hpp"

namespace processhub::hubd {

// The signals that concern hubd as something to wait for, together with one event of our own. A handler notes
// them, whichever thread gets them, so nothing is blocked: neither here nor in programs that workers start.

/// One object for the whole program, made before any thread starts.
class Signals {
 public:
  Signals();
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;
  ~Signals();  ///< signals are ignored from then on

  enum class Woken {
    end,     ///< SIGTERM or SIGINT
    reload,  ///< SIGHUP
    bell,
    timeout
  };
  /// Until something comes, or the time is over (none: for ever). Each is taken once.
  Woken wait(std::optional<std::chrono::milliseconds> time);
  /// Any thread.
  void ring();

 private:
  std::array<int, 2> pipe_{-1, -1};  ///< a byte for each event: the signal, or 0 for the bell
};

// What hubd says to whoever started it.

inline constexpr int kOk = 0;
inline constexpr int kRuntimeError = 1;
inline constexpr int kUsageError = 2;

/// The addresses that a node's hubs listen on, and whether the machine still has them. A node tells its peers
/// one address per incarnation, so it cannot follow a change.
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

/// Who speaks in the log where it is no hub.
inline constexpr const char* kLogName = "hubd";

class Daemon {
 public:
  /// Loads the plugins and starts every hub in order. Errors: `invalid` for what the configuration asks, else
  /// runtime.
  static Result<Daemon> start(const NodeConfig& config, const config::Places& places);

  /// The bound address of each hub, in order.
  std::vector<std::string> addresses() const;
  /// Until a signal asks for the end or a hub ends by itself; then all leave their clusters. The exit code of
  /// the program. `reload`: for SIGHUP.
  int run(Signals& signals, ServiceManager& manager, const std::function<void()>& reload);

 private:
  Daemon(std::shared_ptr<std::vector<Hub>> hubs, runtime::Logger log, ListenAddresses addresses)
      : hubs_(std::move(hubs)), log_(std::move(log)), addresses_(std::move(addresses)) {}
  Result<void> offer_metrics(const std::string& address);
  void check_stop_timeout(const ServiceManager& manager) const;
  bool report_terminated() const;
  bool address_is_gone();
  bool leave(Hub& hub) const;
  bool stop_all(Signals& signals, ServiceManager& manager);

  std::shared_ptr<std::vector<Hub>> hubs_;
  runtime::Logger log_;
  ListenAddresses addresses_;
  std::optional<std::chrono::steady_clock::time_point> address_lost_at_{};
  std::chrono::milliseconds longest_drain_{};
  std::chrono::milliseconds longest_end_{};
  std::optional<http::Server> metrics_{};
};

}  // namespace processhub::hubd
