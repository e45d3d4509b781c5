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
    if (sockets_.size() <= places_) return;
    ::shutdown(sockets_.front(), SHUT_RDWR);  // its owner closes it
    sockets_.pop_front();
  }

  /// At the latest before it is closed: its number is given to another one.
  void leave(int socket) {
    const std::lock_guard lock(mutex_);
    std::erase(sockets_, socket);
  }

 private:
  const std::size_t places_;
  std::mutex mutex_{};
  std::deque<int> sockets_{};
};

class Listener {
 public:
  /// Owns the socket from then on.
  using Take = std::function<void(int socket, const zmq_detail::SocketAddress& peer)>;

  /// `host`: an address or a name, without brackets. The port 0 takes a free one. Errors: system.
  static Result<std::unique_ptr<Listener>> start(const std::string& host, std::uint16_t port, Take take);
  Listener(UniqueFd socket, Take take);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  std::uint16_t port() const;

 private:
  void accept_all(const std::stop_token& stop, const Take& take) const;

  const UniqueFd socket_;
  std::jthread thread_;  // ends first
};

}  // namespace processhub::http
