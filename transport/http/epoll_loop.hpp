// EpollLoop: the thread that drives a libmicrohttpd daemon with epoll. The library's own thread is not used,
// because after a full batch of 128 events it waits for a further one before it handles any.
#pragma once

#include <atomic>
#include <stop_token>
#include <thread>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/base/unique_fd.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"

struct MHD_Daemon;

namespace processhub::http {

class EpollLoop {
 public:
  /// `daemon` has no thread, and lives until stop(). Throws std::system_error without a thread or descriptor.
  explicit EpollLoop(MHD_Daemon* daemon);
  ~EpollLoop() { stop(); }
  EpollLoop(const EpollLoop&) = delete;
  EpollLoop& operator=(const EpollLoop&) = delete;

  /// Owns the socket. Any thread, before stop().
  void add(int socket, const zmq_detail::SocketAddress& peer);
  /// Has the daemon run once more, as it must after a resume. Any thread.
  void wake();
  /// Returns when the thread has ended.
  void stop();

 private:
  struct Arrival {
    int socket;
    zmq_detail::SocketAddress peer;
  };

  void run(const std::stop_token& stop);
  std::vector<Arrival> take_arrivals();
  void wait(int epoll);

  MHD_Daemon* const daemon_;
  const UniqueFd wakeup_;
  std::atomic<bool> is_woken_{false};  ///< saves a system call for each further wake() before the next run
  Mutex mutex_;
  std::vector<Arrival> arrivals_ PH_GUARDED_BY(mutex_){};
  std::jthread thread_;
};

}  // namespace processhub::http
