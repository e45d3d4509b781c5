// EpollLoop: the thread that drives libmicrohttpd daemons with epoll. The library's own thread is not used,
// because after a full batch of 128 events it waits for a further one before it handles any.
//
// To resume one connection, a daemon visits all of its suspended connections. So the loop spreads the
// connections over small daemons, and runs only those that have something to do.
#pragma once

#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <stop_token>
#include <thread>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/base/unique_fd.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"

struct MHD_Daemon;

namespace processhub::http {

class EpollLoop;

/// One daemon of an EpollLoop.
class EpollShard {
 public:
  EpollShard(EpollLoop& loop, MHD_Daemon* daemon) : loop_(loop), daemon_(daemon) {}
  /// Has the daemon run once more, as it must after a resume. Any thread.
  void wake();

 private:
  friend class EpollLoop;
  using Clock = std::chrono::steady_clock;

  EpollLoop& loop_;
  MHD_Daemon* const daemon_;
  std::atomic<bool> is_ready_{false};
  Clock::time_point due_ = Clock::time_point::max();  ///< of its next timeout
};

class EpollLoop {
 public:
  /// Returns a daemon without a thread, or null.
  using StartDaemon = std::function<MHD_Daemon*()>;

  /// `first` lives until stop(), which stops only the further daemons. Throws std::system_error without a
  /// thread or descriptor.
  EpollLoop(MHD_Daemon* first, StartDaemon start_daemon);
  ~EpollLoop() { stop(); }
  EpollLoop(const EpollLoop&) = delete;
  EpollLoop& operator=(const EpollLoop&) = delete;

  /// Owns the socket. Any thread, before stop().
  void add(int socket, const zmq_detail::SocketAddress& peer);
  /// In a callback of the library: the shard that calls it.
  EpollShard* running() const { return running_; }
  /// Returns when the thread has ended.
  void stop();

 private:
  friend class EpollShard;
  using Clock = EpollShard::Clock;
  struct Arrival {
    int socket;
    zmq_detail::SocketAddress peer;
  };

  void wake();
  bool watch(int descriptor, EpollShard* shard);
  bool add_shard(MHD_Daemon* daemon);
  EpollShard& shard_with_room();
  void run(const std::stop_token& stop);
  void run_shard(EpollShard& shard);
  std::vector<Arrival> take_arrivals();
  void wait(Clock::time_point until);

  const StartDaemon start_daemon_;
  const UniqueFd wakeup_;
  const UniqueFd epoll_;  ///< of wakeup_ and the daemons' own epoll descriptors
  std::deque<EpollShard> shards_{};
  EpollShard* running_ = nullptr;
  std::atomic<bool> is_woken_{false};  ///< saves a system call for each further wake() before the next run
  Mutex mutex_;
  std::vector<Arrival> arrivals_ PH_GUARDED_BY(mutex_){};
  std::jthread thread_{};
};

}  // namespace processhub::http
