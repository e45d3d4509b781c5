// What tools are told of a transport's connections.
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "transport/zmq/zmq_transport_impl.hpp"

namespace processhub::zmq_detail {
namespace {

std::optional<TcpAddress> address_of(int fd, int (*which)(int, sockaddr*, socklen_t*)) {
  SocketAddress address;
  if (which(fd, address.data(), &address.size) != 0) return std::nullopt;
  return tcp_address(address);
}

std::optional<ConnectionInfo> subscriber_at(int fd, const std::string& endpoint) {
  const auto peer = address_of(fd, ::getpeername);
  tcp_info tcp{};
  socklen_t size = sizeof tcp;
  if (!peer || !came_to(endpoint, fd) || ::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &tcp, &size) != 0)
    return std::nullopt;
  ConnectionInfo out;
  out.kind = ConnectionInfo::Kind::subscriber;
  out.endpoint = peer->str();
  out.up = true;
  out.connected = 1;
  out.unread = tcp.tcpi_notsent_bytes + std::uint64_t{tcp.tcpi_unacked} * tcp.tcpi_snd_mss;
  out.confirmed = tcp.tcpi_bytes_acked;
  return out;
}

}  // namespace

bool came_to(const std::string& endpoint, int fd) {
  const auto own = address_of(fd, ::getsockname);
  return own && endpoint.ends_with(":" + std::to_string(own->port));
}

void ConnectionHistory::note_failure(std::string what) {
  ++failed;
  note_problem(std::move(what));
}

void ConnectionHistory::note_break_off(std::string what) {
  ++failed;
  if (problem.empty() || problem == what) note_problem(std::move(what));
}

void ConnectionHistory::note_problem(std::string what) {
  problem = std::move(what);
  problem_at = std::chrono::steady_clock::now();
}

void ConnectionHistory::copy_to(ConnectionInfo& out) const {
  out.connected = connected;
  out.retried = retried;
  out.lost = lost;
  out.failed = failed;
  out.problem = problem;
  if (problem.empty()) return;
  const auto age = std::chrono::steady_clock::now() - problem_at;
  out.problem_age = std::chrono::duration_cast<std::chrono::milliseconds>(age);
}

std::vector<ConnectionInfo> ZmqTransport::connections() const {
  std::vector<ConnectionInfo> out;
  list_server(router_, out);
  list_server(publisher_, out);
  for (const auto& [id, connection] : connections_.all()) {
    ConnectionInfo info;
    info.kind = connection->kind == PeerConnection::Kind::link ? ConnectionInfo::Kind::link
                                                               : ConnectionInfo::Kind::subscription;
    info.link = connection->link;
    info.endpoint = connection->address.str();
    info.up = connection->up && connection->is_open();
    connection->history.copy_to(info);
    out.push_back(std::move(info));
  }
  std::sort(out.begin(), out.end(), [](const ConnectionInfo& a, const ConnectionInfo& b) {
    return std::tie(a.kind, a.endpoint, a.link) < std::tie(b.kind, b.endpoint, b.link);
  });
  return out;
}

void ZmqTransport::list_server(const Server& server, std::vector<ConnectionInfo>& out) const {
  if (!server.socket) return;
  ConnectionInfo info;
  info.kind = ConnectionInfo::Kind::incoming;
  info.endpoint = server.endpoint;
  info.up = true;
  server.history.copy_to(info);
  if (const auto who = zap_ ? zap_->last_denied() : std::string();
      !who.empty() && info.problem == kKeyRefused)
    info.problem += ", the last time " + who;
  out.push_back(std::move(info));
  if (&server != &publisher_) return;
  for (const int fd : server.accepted)
    if (auto reader = subscriber_at(fd, server.endpoint)) out.push_back(std::move(*reader));
}

}  // namespace processhub::zmq_detail
