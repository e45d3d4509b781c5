// Listener: a TCP port, and the thread that accepts its connections.
#pragma once

#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "core/base/unique_fd.hpp"
#include "processhub/result.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"

namespace processhub::http {

/// The connections whose turn it is to send or to read. When it is full the one that has kept us
/// waiting longest is cut off, so that there is always a place for who comes next. Any thread.
class WaitingRoom {
 public:
  explicit WaitingRoom(std::size_t places) : places_(places) {}

  void enter(int socket) {
    const std::lock_guard lock(mutex_);
    sockets_.push_back(socket);
    if (sockets_.size() > places_) cut_off_first();
  }

  /// False: nobody waits.
  bool make_room() {
    const std::lock_guard lock(mutex_);
    return !sockets_.empty() && (cut_off_first(), true);
  }

  /// At the latest before it is closed: its number is given to another one.
  void leave(int socket) {
    const std::lock_guard lock(mutex_);
    std::erase(sockets_, socket);
  }

 private:
  void cut_off_first() {
    ::shutdown(sockets_.front(), SHUT_RDWR);  // its owner closes it
    sockets_.pop_front();
  }

  const std::size_t places_;
  std::mutex mutex_{};
  std::deque<int> sockets_{};
};

/// `host`: an address or a name, without brackets. The port 0 takes a free one. Errors: system.
Result<UniqueFd> listen_at(const std::string& host, std::uint16_t port);
std::uint16_t port_of(const UniqueFd& socket);

class Listener {
 public:
  /// Owns the socket from then on.
  using Take = std::function<void(int socket, const zmq_detail::SocketAddress& peer)>;

  Listener(UniqueFd socket, Take take);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  std::uint16_t port() const { return port_of(socket_); }

 private:
  void accept_all(const std::stop_token& stop, const Take& take) const;

  const UniqueFd socket_;
  std::jthread thread_;  // ends first
};

}  // namespace processhub::http
