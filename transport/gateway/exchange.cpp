#include "transport/gateway/exchange.hpp"

#include <poll.h>
#include <sys/socket.h>

namespace processhub::gateway {

void Suspended::close(bool with_streams) {
  const LockGuard lock(mutex);
  is_closed = true;
  has_stopped = has_stopped || with_streams;
  for (const auto& [socket, connection] : std::exchange(connections, {})) connection.resume();
}

std::size_t Suspended::end_abandoned() {
  const LockGuard lock(mutex);
  std::vector<pollfd> sockets;
  sockets.reserve(connections.size());
  for (const auto& [socket, connection] : connections) sockets.push_back({socket, POLLRDHUP, 0});
  ::poll(sockets.data(), sockets.size(), 0);
  for (const auto& socket : sockets) {
    if (socket.revents == 0) continue;
    ::shutdown(socket.fd, SHUT_RDWR);
    abandoned.insert(socket.fd);
    connections.extract(socket.fd).mapped().resume();
  }
  return abandoned.size();
}

bool Exchange::is_abandoned() const {
  const LockGuard lock(suspended_->mutex);
  return suspended_->abandoned.contains(socket_);
}

void Exchange::suspend() {
  connection.suspend();
  suspended_->connections.emplace(socket_, connection);
  is_suspended_ = true;
}

void Exchange::resume() {
  if (std::exchange(is_suspended_, false) && suspended_->connections.erase(socket_) != 0) connection.resume();
}

void Exchange::respond(Response response) {
  const LockGuard lock(suspended_->mutex);
  response_ = std::move(response);
  resume();
}

std::optional<Response> Exchange::take_response(const Response& if_closed) {
  const LockGuard lock(suspended_->mutex);
  if (response_) return std::exchange(response_, std::nullopt);
  if (suspended_->is_closed) return if_closed;
  suspend();
  return std::nullopt;
}

Exchange::Written Exchange::write(std::string_view piece, bool exceeds_limit) {
  const LockGuard lock(suspended_->mutex);
  if (has_ended_) return Written::reader_is_gone;
  if (unread_.size() >= kMostUnread && !exceeds_limit) return Written::reader_is_behind;
  unread_ += piece;
  resume();
  return Written::yes;
}

std::size_t Exchange::unread() const {
  const LockGuard lock(suspended_->mutex);
  return unread_.size();
}

std::size_t Exchange::count_unread(std::string_view text) const {
  const LockGuard lock(suspended_->mutex);
  std::size_t count = 0;
  for (auto at = unread_.find(text); at != std::string::npos; at = unread_.find(text, at + 1)) ++count;
  return count;
}

void Exchange::end_stream() {
  const LockGuard lock(suspended_->mutex);
  has_ended_ = true;
  resume();
}

std::optional<std::size_t> Exchange::read_stream(char* into, std::size_t room) {
  const LockGuard lock(suspended_->mutex);
  if (suspended_->abandoned.contains(socket_)) return std::nullopt;
  if (unread_.empty() && (has_ended_ || suspended_->has_stopped)) return std::nullopt;
  if (unread_.empty()) suspend();
  const auto size = unread_.copy(into, room);
  unread_.erase(0, size);
  suspended_->streamed_bytes += size;
  return size;
}

void Exchange::complete() {
  const LockGuard lock(suspended_->mutex);
  has_ended_ = true;
  if (std::exchange(is_suspended_, false)) suspended_->connections.erase(socket_);
}

}  // namespace processhub::gateway
