#include "transport/http/epoll_loop.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <system_error>
#include <utility>

#include "transport/http/microhttpd.hpp"

namespace processhub::http {

namespace {

UniqueFd open_eventfd() {
  UniqueFd opened(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!opened) throw std::system_error(errno, std::generic_category(), "eventfd");
  return opened;
}

}  // namespace

EpollLoop::EpollLoop(MHD_Daemon* daemon)
    : daemon_(daemon), wakeup_(open_eventfd()), thread_([this](const std::stop_token& stop) { run(stop); }) {}

void EpollLoop::stop() {
  if (!thread_.joinable()) return;
  thread_.request_stop();
  ::eventfd_write(wakeup_.get(), 1);
  thread_.join();
  for (const auto& arrival : take_arrivals()) ::close(arrival.socket);
}

void EpollLoop::add(int socket, const zmq_detail::SocketAddress& peer) {
  {
    const LockGuard lock(mutex_);
    arrivals_.push_back({socket, peer});
  }
  wake();
}

void EpollLoop::wake() {
  if (!is_woken_.exchange(true)) ::eventfd_write(wakeup_.get(), 1);
}

void EpollLoop::run(const std::stop_token& stop) {
  const int epoll = mhd().MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
  while (!stop.stop_requested()) {
    if (is_woken_.exchange(false))
      for (auto& [socket, peer] : take_arrivals())
        mhd().MHD_add_connection(daemon_, socket, peer.data(), peer.size);
    mhd().MHD_run(daemon_);
    wait(epoll);
  }
}

std::vector<EpollLoop::Arrival> EpollLoop::take_arrivals() {
  const LockGuard lock(mutex_);
  return std::exchange(arrivals_, {});
}

void EpollLoop::wait(int epoll) {
  MHD_UNSIGNED_LONG_LONG timeout_ms = 0;
  if (mhd().MHD_get_timeout(daemon_, &timeout_ms) != MHD_YES) timeout_ms = INT_MAX;
  if (timeout_ms == 0) return;
  std::array<pollfd, 2> awaited{{{wakeup_.get(), POLLIN, 0}, {epoll, POLLIN, 0}}};
  ::poll(awaited.data(), awaited.size(),
         static_cast<int>(std::min<MHD_UNSIGNED_LONG_LONG>(timeout_ms, INT_MAX)));
  eventfd_t count = 0;
  if (awaited[0].revents != 0) ::eventfd_read(wakeup_.get(), &count);
}

}  // namespace processhub::http
