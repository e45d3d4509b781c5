// WaitingRoom: the connections whose turn it is to send or to read. When it is full the one that has kept us
// waiting longest is cut off, so that there is always a place for who comes next. Any thread.
#pragma once

#include <sys/socket.h>

#include <cstddef>
#include <deque>
#include <mutex>

namespace processhub::http {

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

}  // namespace processhub::http
