// One outgoing connection: a DEALER to a peer's ROUTER or a SUB to its PUB, the monitor of that socket, and
// what is known about the other side. The loop (zmq_transport_impl.hpp) decides what to do with it; this only
// holds it together.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <zmq.hpp>

#include "processhub/transport.hpp"
#include "transport/zmq/addresses/host_names.hpp"
#include "transport/zmq/addresses/reachability_probe.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"
#include "transport/zmq/security/socket_options.hpp"
#include "transport/zmq/sockets/socket_monitor.hpp"

namespace processhub::zmq_detail {

/// What has been told of a link that does not work. A link that went down is reported once, and that
/// its peer refuses connections once more. Loop thread only.
class Outage {
 public:
  void came_up() {
    ever_up_ = true;
    refusal_told_ = false;
  }
  /// It was up; the probe has the word whether it is refused now.
  void went_down() { untold_ = true; }

  /// It went down, and nobody was told.
  bool untold() const { return untold_; }
  /// False: it was told since the link was up last. One that never was up is told again and again.
  bool refusal_is_news() const { return !(ever_up_ && refusal_told_); }
  /// A refusal was told no longer ago than that.
  bool refused_within(std::chrono::steady_clock::duration time) const {
    return refused_at_ && std::chrono::steady_clock::now() - *refused_at_ < time;
  }
  void tell(bool refused) {
    untold_ = false;
    refusal_told_ = refused;
    if (refused) refused_at_ = std::chrono::steady_clock::now();
  }

 private:
  bool ever_up_ = false;
  bool untold_ = false;
  bool refusal_told_ = false;  ///< since it was up last
  std::optional<std::chrono::steady_clock::time_point> refused_at_{};
};

using SteadyTime = std::chrono::steady_clock::time_point;

/// Numbers connections of one transport; never used again, so that a late event finds nothing rather than the
/// wrong one.
using ConnectionId = std::uint64_t;

/// Waits between attempts to connect anew: 5 ms, doubling to 1 s, from the start again after a second of
/// being up.
class Backoff {
 public:
  std::chrono::milliseconds next();
  void was_up_for(SteadyTime::duration time);

 private:
  std::chrono::milliseconds wait_{0};
};

/// What happened, for tools.
struct ConnectionHistory {
  std::uint64_t connected = 0;
  std::uint64_t retried = 0;
  std::uint64_t lost = 0;
  std::uint64_t failed = 0;
  std::string problem{};
  SteadyTime problem_at{};

  void note_failure(std::string what);
  /// A failure that replaces no other problem: a health check, or a peer's probe, shall not hide a wrong key.
  void note_break_off(std::string what);
  void note_problem(std::string what);  ///< that is no failure of the other side
  void copy_to(ConnectionInfo& out) const;
};

class PeerConnection {
 public:
  enum class Kind : std::uint8_t { link, subscription };

  PeerConnection(ConnectionId id, Kind kind, LinkId link, TcpAddress address);

  /// See PeerTarget. False: its name leads nowhere yet; the history says why.
  bool find_target(HostNames& names);
  /// False if there is no socket or descriptor left (zmq_errno says which).
  bool open(zmq::context_t& context, const SocketSetup& setup);
  enum class Unsent : std::uint8_t { deliver, drop };
  void close(Unsent unsent);
  bool is_open() const { return static_cast<bool>(socket_); }

  zmq::socket_t& socket() { return socket_; }
  SocketMonitor& monitor() { return monitor_; }
  /// Numeric.
  const TcpAddress& target() const { return target_.address(); }
  bool has_name() const { return !is_numeric(address.host); }
  void came_up();
  /// The handshake failed: the peer may present the other key.
  void try_next_key() { ++key_; }
  /// Nobody listens at the target. True: nor anywhere else where this peer could be.
  bool refused_everywhere() { return target_.refused_everywhere(); }

  const ConnectionId id;
  const Kind kind;
  const LinkId link;         ///< 0 for subscriptions
  const TcpAddress address;  ///< as it was given

  // What the poll turn has yet to look at.
  bool queued = false;
  bool data_ready = false;
  bool monitor_ready = false;
  std::optional<MonitorEvent> held{};  ///< not acted upon before the frames that came earlier are delivered

  // What the connection goes through.
  bool up = false;
  SteadyTime up_since{};
  std::optional<SteadyTime> reconnect_at{};
  Outage outage{};
  SteadyTime probe_until{};
  Backoff backoff{};
  ConnectionHistory history{};
  ReachabilityProbe probe{};

 private:
  PeerTarget target_;
  std::size_t key_ = 0;
  zmq::socket_t socket_{};
  SocketMonitor monitor_{};
  std::uint64_t opened_ = 0;
};

}  // namespace processhub::zmq_detail
