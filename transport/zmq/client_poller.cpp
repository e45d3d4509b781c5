#include "transport/zmq/client_poller.hpp"

#include <zmq.h>

#include <algorithm>
#include <map>
#include <utility>

#include "transport/zmq/addresses/host_names.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"
#include "transport/zmq/capacity.hpp"
#include "transport/zmq/security/socket_options.hpp"
#include "transport/zmq/sockets/event_poll.hpp"
#include "transport/zmq/sockets/socket_io.hpp"
#include "transport/zmq/sockets/socket_monitor.hpp"
#include "transport/zmq/sockets/zmq_context.hpp"

namespace processhub {
namespace {

using namespace zmq_detail;

constexpr int kFramesInARow = 256;                  // of one node, before the others are looked at
constexpr std::chrono::milliseconds kNameAgain{5};  // between two looks whether a name has an address
constexpr std::size_t kMostUnsent = 16;             // frames for a node whose name has none yet: hellos

/// What a descriptor is known by in the epoll set.
constexpr std::uint64_t kWakeTag = ~std::uint64_t{0};
constexpr std::uint64_t data_tag(ClientPoller::LinkId link) { return 2 * link; }
constexpr std::uint64_t monitor_tag(ClientPoller::LinkId link) { return 2 * link + 1; }

}  // namespace

class ClientPoller::Impl {
 public:
  explicit Impl(const ClientOptions& options) : setup_(client_setup(options)), context_(1) {
    watch(wake_.fd(), kWakeTag);
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;
  ~Impl() {
    while (!links_.empty()) disconnect(links_.begin()->first);
  }

  Result<void> connect(LinkId id, const std::string& endpoint) {
    auto address = parse_peer_address(endpoint);
    if (!address) return address.error();
    auto& link = links_[id];
    link.address = std::move(*address);
    auto opened = open(id, link);
    if (!opened) disconnect(id);
    return opened;
  }

  void disconnect(LinkId id) {
    const auto found = links_.find(id);
    if (found == links_.end()) return;
    auto& link = found->second;
    if (link.socket) {
      poll_.remove(link.socket.get(zmq::sockopt::fd));
      if (link.monitor.pair()) poll_.remove(link.monitor.fd());
      link.monitor.detach(link.socket);
      if (!link.up) link.socket.set(zmq::sockopt::linger, 0);  // nobody waits for a farewell
      link.socket.close();
    }
    links_.erase(found);
  }

  bool send(LinkId id, std::string_view frame) {
    const auto found = links_.find(id);
    if (found == links_.end()) return false;
    auto& link = found->second;
    link.data_ready = true;  // a send may hide the signal
    if (link.socket) return send_frame(link.socket, frame) == SendStatus::ok;
    if (link.unsent.size() < kMostUnsent) link.unsent.emplace_back(frame);
    return true;
  }

  void wait(std::chrono::microseconds timeout, std::vector<Event>& events) {
    if (open_named(events)) timeout = std::min<std::chrono::microseconds>(timeout, kNameAgain);
    if (take(events)) timeout = {};
    if (timeout > timeout.zero() && !wake_.fall_asleep()) timeout = {};
    const auto ready = poll_.wait(timeout);
    wake_.woke_up();
    for (const auto& one : ready) on_ready(one.data.u64);
    take(events);
  }

  void wake() { wake_.give(); }

 private:
  struct Link {
    TcpAddress address{};
    zmq::socket_t socket{};  ///< none while its name has no address yet
    SocketMonitor monitor{};
    bool up = false;
    std::vector<std::string> unsent{};
    /// Only these are read: a look at a socket costs two system calls, and there is one for each node.
    bool data_ready = true;
    bool monitor_ready = true;
  };

  void watch(int fd, std::uint64_t tag) {
    if (!poll_.add(fd, tag)) throw zmq::error_t();
  }

  void on_ready(std::uint64_t tag) {
    if (tag == kWakeTag) return wake_.drain();
    const auto link = links_.find(tag / 2);
    if (link == links_.end()) return;
    link->second.data_ready = true;
    if (tag == monitor_tag(link->first)) link->second.monitor_ready = true;
  }

  /// As soon as it is known where its name leads.
  Result<void> open(LinkId id, Link& link) {
    const auto found = names_.find(link.address.host);
    if (found.address.empty())
      return found.failure.empty() ? Result<void>() : Result<void>(ErrorCode::node_down, found.failure);
    const TcpAddress target{found.address, link.address.port};
    try {
      link.socket = open_dealer(context_, setup_, keys_tried_[link.address.str()]);
      link.socket.set(zmq::sockopt::ipv6, target.is_ipv6());
      link.monitor.attach(context_, link.socket, "client-" + std::to_string(id), kConnectionEvents);
      watch(link.socket.get(zmq::sockopt::fd), data_tag(id));
      watch(link.monitor.fd(), monitor_tag(id));
      link.socket.connect(target.str());
      for (const auto& frame : std::exchange(link.unsent, {})) send_frame(link.socket, frame);
      return {};
    } catch (const zmq::error_t& error) {
      return {ErrorCode::system, "cannot connect to " + link.address.str() + ": " + error.what()};
    }
  }

  /// True: some still wait for their name.
  bool open_named(std::vector<Event>& events) {
    bool waits = false;
    for (auto& [id, link] : links_) {
      if (link.socket) continue;
      if (const auto opened = open(id, link); !opened)
        events.push_back({id, What::down, opened.error().message, opened.error().code});
      waits = waits || !link.socket;
    }
    return waits;
  }

  static std::string end_of(const Link& link, const MonitorEvent& event) {
    if (event.what == ZMQ_EVENT_CONNECT_RETRIED) return "nothing is listening at that address";
    if (link.up) return "the connection was lost";
    // A socket of another kind than ROUTER is a DISCONNECTED without a reason.
    return std::string(describe_handshake_failure(event)) +
           "; is it a hub's address, and are the keys right?";
  }

  /// True: there is something, or there may be more.
  bool take(std::vector<Event>& events) {
    const auto before = events.size();
    bool more = false;
    for (auto& [id, link] : links_) {
      if (!link.socket || !link.data_ready) continue;
      // What the monitor tells is read first and told last: what came before the end is in the socket by now.
      auto ends =
          std::exchange(link.monitor_ready, false) ? read_monitor(id, link, events) : std::vector<Event>();
      link.data_ready = read_frames(id, link, events);
      more = more || link.data_ready;
      for (auto& end : ends) events.push_back(std::move(end));
    }
    return more || events.size() > before;
  }

  /// Returns what says that the link is down.
  std::vector<Event> read_monitor(LinkId id, Link& link, std::vector<Event>& events) {
    std::vector<Event> ends;
    while (const auto event = link.monitor.next()) {
      if (event->what == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
        link.up = true;
        events.push_back({id, What::up, {}});
      } else if (event->what == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) {
        ends.push_back({id, What::down, "does not accept our key", ErrorCode::refused});
      } else {
        if (!link.up) ++keys_tried_[link.address.str()];
        ends.push_back({id, What::down, end_of(link, *event)});
      }
    }
    return ends;
  }

  /// True: there may be more.
  static bool read_frames(LinkId id, Link& link, std::vector<Event>& events) {
    zmq::message_t frame;
    for (int i = 0; i < kFramesInARow; ++i) {
      if (!receive_part(link.socket, frame)) return false;
      if (frame.more())
        skip_parts(link.socket, frame);
      else
        events.push_back({id, What::frame, std::string(view_of(frame))});
    }
    return true;
  }

  const SocketSetup setup_;
  ZmqContext context_;
  EventPoll poll_{};
  WakeUp wake_{};
  HostNames names_{};
  std::map<std::string, std::size_t> keys_tried_{};  ///< by address: which of the expected keys is its turn
  std::map<LinkId, Link> links_{};
};

Result<ClientOptions> client_options(const SecurityConfig& security) {
  ClientOptions options;
  if (security.secret_key_file.empty()) {
    if (security.server_key_file.empty()) return options;
    return {ErrorCode::invalid,
            "a server key also needs the client's own key pair (security.secret_key_file)"};
  }
  auto own = read_key_file(security.secret_key_file);
  if (!own) return own.error();
  options.server_public_key = own->public_key;
  options.keys = std::move(*own);
  if (!security.second_key_file.empty()) {
    auto second = read_public_key(security.second_key_file);
    if (!second) return second.error();
    options.second_server_key = std::move(*second);
  }
  if (security.server_key_file.empty()) return options;
  auto server = read_public_key(security.server_key_file);
  if (!server) return server.error();
  options.server_public_key = std::move(*server);
  return options;
}

ClientPoller::ClientPoller(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ClientPoller::~ClientPoller() = default;

Result<std::unique_ptr<ClientPoller>> ClientPoller::make(const ClientOptions& options) {
  if (!has_descriptors_for_a_context())
    return {ErrorCode::system, "cannot start ZeroMQ: too many open files"};
  try {
    return std::unique_ptr<ClientPoller>(new ClientPoller(std::make_unique<Impl>(options)));
  } catch (const std::exception& error) {
    return {ErrorCode::system, std::string("cannot start a client: ") + error.what()};
  }
}

Result<void> ClientPoller::connect(LinkId link, const std::string& endpoint) {
  return impl_->connect(link, endpoint);
}
void ClientPoller::disconnect(LinkId link) { impl_->disconnect(link); }
bool ClientPoller::send(LinkId link, std::string_view frame) { return impl_->send(link, frame); }
void ClientPoller::wait(std::chrono::microseconds timeout, std::vector<Event>& events) {
  impl_->wait(timeout, events);
}
void ClientPoller::wake() { impl_->wake(); }

}  // namespace processhub

namespace processhub::zmq_detail {

SocketSetup client_setup(const ClientOptions& options) {
  SocketSetup setup;
  setup.max_frame = static_cast<std::int64_t>(options.max_frame_size) + kFrameOverhead;
  setup.own_keys = options.keys;
  if (options.keys) setup.expected = {options.server_public_key};
  if (!options.second_server_key.empty()) setup.expected.push_back(options.second_server_key);
  return setup;
}

}  // namespace processhub::zmq_detail
