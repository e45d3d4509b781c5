#include "transport/http/epoll_loop.hpp"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ranges>
#include <span>
#include <system_error>
#include <utility>

#include "transport/http/microhttpd.hpp"

namespace processhub::http {

namespace {

constexpr unsigned kConnectionsOfShard = 256;
constexpr std::chrono::milliseconds kLongestWait = std::chrono::hours(1);

UniqueFd opened(int descriptor) {
  if (descriptor < 0) throw std::system_error(errno, std::generic_category(), "no descriptor");
  return UniqueFd(descriptor);
}

}  // namespace

void EpollShard::wake() {
  is_ready_ = true;
  loop_.wake();
}

EpollLoop::EpollLoop(MHD_Daemon* first, StartDaemon start_daemon)
    : start_daemon_(std::move(start_daemon)),
      wakeup_(opened(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK))),
      epoll_(opened(::epoll_create1(EPOLL_CLOEXEC))) {
  if (!watch(wakeup_.get(), nullptr) || !add_shard(first))
    throw std::system_error(errno, std::generic_category(), "epoll_ctl");
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void EpollLoop::stop() {
  if (!thread_.joinable()) return;
  thread_.request_stop();
  ::eventfd_write(wakeup_.get(), 1);
  thread_.join();
  for (const auto& arrival : take_arrivals()) ::close(arrival.socket);
  for (const auto& shard : shards_ | std::views::drop(1)) mhd().MHD_stop_daemon(shard.daemon_);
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

bool EpollLoop::watch(int descriptor, EpollShard* shard) {
  epoll_event event{.events = EPOLLIN, .data = {.ptr = shard}};
  return ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, descriptor, &event) == 0;
}

bool EpollLoop::add_shard(MHD_Daemon* daemon) {
  const int epoll = mhd().MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
  if (watch(epoll, &shards_.emplace_back(*this, daemon))) return true;
  shards_.pop_back();
  return false;
}

/// If no further daemon can be started, the last one takes more than its share.
EpollShard& EpollLoop::shard_with_room() {
  for (auto& shard : shards_) {
    const auto* info = mhd().MHD_get_daemon_info(shard.daemon_, MHD_DAEMON_INFO_CURRENT_CONNECTIONS);
    if (info->num_connections < kConnectionsOfShard) return shard;
  }
  if (auto* daemon = start_daemon_(); daemon != nullptr && !add_shard(daemon)) mhd().MHD_stop_daemon(daemon);
  return shards_.back();
}

void EpollLoop::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    if (is_woken_.exchange(false)) {
      for (auto& [socket, peer] : take_arrivals()) {
        running_ = &shard_with_room();
        mhd().MHD_add_connection(running_->daemon_, socket, peer.data(), peer.size);
        running_->is_ready_ = true;
      }
    }
    const auto now = Clock::now();
    auto due = now + kLongestWait;
    for (auto& shard : shards_) {
      if (shard.is_ready_ || shard.due_ <= now) run_shard(shard);
      due = std::min(due, shard.due_);
    }
    wait(due);
  }
}

void EpollLoop::run_shard(EpollShard& shard) {
  shard.is_ready_ = false;
  running_ = &shard;
  mhd().MHD_run(shard.daemon_);
  MHD_UNSIGNED_LONG_LONG timeout_ms = 0;
  shard.due_ = mhd().MHD_get_timeout(shard.daemon_, &timeout_ms) == MHD_YES
                   ? Clock::now() + std::chrono::milliseconds(timeout_ms)
                   : Clock::time_point::max();
}

std::vector<EpollLoop::Arrival> EpollLoop::take_arrivals() {
  const LockGuard lock(mutex_);
  return std::exchange(arrivals_, {});
}

void EpollLoop::wait(Clock::time_point until) {
  const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now());
  std::array<epoll_event, 64> events{};
  const int count = ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()),
                                 std::max(static_cast<int>(timeout.count()), 0));
  for (const auto& event : std::span(events).first(static_cast<std::size_t>(std::max(count, 0)))) {
    eventfd_t wakeups = 0;
    if (auto* shard = static_cast<EpollShard*>(event.data.ptr))
      shard->is_ready_ = true;
    else
      ::eventfd_read(wakeup_.get(), &wakeups);
  }
}

}  // namespace processhub::http
