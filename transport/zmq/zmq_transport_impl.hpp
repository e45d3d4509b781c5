// The class behind make_zmq_transport(). zmq_transport.cpp has what the loop calls between polls,
// poll_turn.cpp the poll, connection_report.cpp what tools are told.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include <zmq.hpp>

#include "core/runtime/crash/crash_publisher.hpp"
#include "processhub/transport.hpp"
#include "transport/zmq/addresses/host_names.hpp"
#include "transport/zmq/capacity.hpp"
#include "transport/zmq/connection_table.hpp"
#include "transport/zmq/peer_connection.hpp"
#include "transport/zmq/route_table.hpp"
#include "transport/zmq/security/curve_settings.hpp"
#include "transport/zmq/security/socket_options.hpp"
#include "transport/zmq/security/zap_handler.hpp"
#include "transport/zmq/sockets/crash_handoff.hpp"
#include "transport/zmq/sockets/event_poll.hpp"
#include "transport/zmq/sockets/repeats.hpp"
#include "transport/zmq/sockets/socket_monitor.hpp"
#include "transport/zmq/sockets/zmq_context.hpp"
#include "transport/zmq/zmq_transport.hpp"

namespace processhub::zmq_detail {

/// What a descriptor in the epoll set belongs to.
enum class Source : std::uint8_t {
  wake_up,
  router,
  router_monitor,
  publisher,
  publisher_monitor,
  connection,
  connection_monitor,
  probe,
};

/// Whether this descriptor is a connection that came to our socket at `endpoint`. It is libzmq's: by now it
/// may be closed, or be another one's, which its own port shows.
bool came_to(const std::string& endpoint, int fd);

class ZmqTransport final : public Transport, public runtime::CrashPublisher {
 public:
  /// Throws zmq::error_t or std::system_error if there are no descriptors left.
  ZmqTransport(const HubConfig& config, std::optional<CurveSettings> curve);
  ZmqTransport(const ZmqTransport&) = delete;
  ZmqTransport& operator=(const ZmqTransport&) = delete;
  ~ZmqTransport() override;

  Result<BoundAddresses> bind(const std::string& router, const std::string& publisher) override;
  void connect(LinkId link, const std::string& router_endpoint) override;
  void disconnect(LinkId link) override;
  void subscribe(const std::string& pub_endpoint) override;
  void unsubscribe(const std::string& pub_endpoint) override;
  SendStatus send(LinkId link, std::string_view frame) override;
  SendStatus reply(RouteId route, std::string_view frame) override;
  SendStatus publish(std::string_view frame) override;
  bool poll(std::chrono::microseconds timeout, TransportEvents& events, int budget) override;
  std::vector<ConnectionInfo> connections() const override;
  void wake() override { wake_up_.give(); }
  void close() override;
  bool publish_crash(std::string_view frame) override;

  ZmqCounters counters() const;

 private:
  struct Server {
    zmq::socket_t socket{};
    SocketMonitor monitor{};
    bool queued = false;
    ConnectionHistory history{};
    std::string endpoint{};
    std::set<int> accepted{};  ///< descriptors of libzmq's, of those that came
  };
  /// Who has input to be read: the ROUTER (0) or a connection.
  using Reader = ConnectionId;
  static constexpr Reader kRouterReader = 0;

  enum class TimerKind : std::uint8_t { reconnect, probe };
  struct Timer {
    ConnectionId connection = 0;
    TimerKind kind = TimerKind::reconnect;
  };
  /// One call of poll().
  struct Turn {
    TransportEvents& events;
    int budget = 0;
    bool delivered = false;
  };

  // zmq_transport.cpp
  Result<void> check_exposure(const TcpAddress& address) const;
  Result<std::string> open_server(Server& server, zmq::socket_t socket, const TcpAddress& address,
                                  Source source, Source monitor, int events);
  void close_server(Server& server);
  void open(PeerConnection& connection);
  void reopen_later(PeerConnection& connection);
  void detach(PeerConnection& connection, PeerConnection::Unsent unsent);
  void end(PeerConnection& connection);
  bool watch(int fd, Source source, ConnectionId connection = 0);  ///< false: errno says why not
  void queue(PeerConnection& connection);
  void queue_router();
  bool refuse_oversize(std::string_view frame);
  void note_problem(std::string problem);
  void end_connections(const Server& server, const std::set<int>& which) const;
  void take_key_news();

  // connection_report.cpp
  void list_server(const Server& server, std::vector<ConnectionInfo>& out) const;

  // poll_turn.cpp
  std::chrono::microseconds sleep_limit(std::chrono::microseconds timeout) const;
  void report_unusable_links(TransportEvents& events);
  void wait_for_events(std::chrono::microseconds timeout, Turn& turn);
  void on_ready(Source source, ConnectionId connection, Turn& turn);
  void read_server_monitor(Server& server);
  void serve_readers(Turn& turn);
  bool serve_router(Turn& turn, int share);
  bool read_router(Turn& turn, int share);
  RouteTable::Route& route_of_frame();
  PrincipalPtr who_sent(zmq::message_t& frame, const RouteTable::Sender& sender);
  void tell_notes(TransportEvents& events);
  bool serve_connection(ConnectionId id, Turn& turn, int share);
  bool deliver_frames(PeerConnection& connection, Turn& turn, int& share);
  bool take_monitor_event(PeerConnection& connection);
  void act_on_held_event(PeerConnection& connection, Turn& turn);
  void on_up(PeerConnection& connection, Turn& turn);
  void on_broken(PeerConnection& connection, Turn& turn);
  void on_retry(PeerConnection& connection, Turn& turn);
  void ask_why(PeerConnection& connection, Turn& turn);
  void start_probe(PeerConnection& connection, Turn& turn);
  void finish_probe(PeerConnection& connection, ProbeOutcome outcome, Turn& turn);
  void report_down(PeerConnection& connection, bool refused, Turn& turn);
  void fire_timers(Turn& turn);

  SocketSetup setup_{};
  bool may_leave_loopback_ = false;
  bool closed_ = false;

  EventPoll poll_{};
  WakeUp wake_up_{};
  SpareDescriptor spare_{};
  zmq_detail::ZmqContext context_;
  std::unique_ptr<ZapHandler> zap_{};  ///< only with CURVE
  HostNames names_{};

  Server router_{};
  Server publisher_{};
  CrashHandoff publisher_handoff_{};  ///< guards the socket of `publisher_`, once it is bound
  RouteTable routes_{};
  ProvenKeys keys_{};
  ConnectionTable connections_{};

  std::deque<Reader> readers_{};  ///< taken in turn, so that none starves the others
  std::multimap<SteadyTime, Timer> timers_{};
  zmq::message_t identity_{};  ///< reused for every frame
  zmq::message_t body_{};
  ZmqCounters counters_{};
  Repeats notes_{};  ///< for the log
};

}  // namespace processhub::zmq_detail
