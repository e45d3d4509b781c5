#include "core/runtime/hosts/host_launcher.hpp"

#include <algorithm>

namespace processhub::runtime {

namespace {

/// 0 the first time, then 1, 3, 7 … times `unit`.
std::chrono::milliseconds growing_pause(std::chrono::milliseconds unit, std::uint32_t times_before) {
  constexpr std::uint32_t kMostDoublings = 20;
  return unit * ((1 << std::min(times_before, kMostDoublings)) - 1);
}

}  // namespace

Result<std::unique_ptr<HostConnection>> HostLauncher::advance(bool is_readable) {
  if (!starting_) {
    if (system_.now() < next_start_) return std::unique_ptr<HostConnection>();
    auto started = HostConnection::start(system_, command_, config_);
    if (!started) return fail(started.error());
    starting_ = std::move(*started);
  }
  const auto is_ready = starting_->poll_hello(is_readable);
  if (!is_ready.ok()) return fail(is_ready.error());
  if (!*is_ready) return std::unique_ptr<HostConnection>();
  failed_starts_ = 0;
  ready_at_ = system_.now();
  return std::move(starting_);
}

Error HostLauncher::fail(Error why) {
  constexpr std::chrono::milliseconds kLongestPause{5'000};
  starting_.reset();
  next_start_ =
      system_.now() + std::min(growing_pause(HostProcess::kPollInterval, ++failed_starts_), kLongestPause);
  return why;
}

void HostLauncher::note_death(bool is_unexplained) {
  const auto now = system_.now();
  if (now - ready_at_ > config_.max_seconds) unexplained_deaths_ = 0;
  if (!is_unexplained) return;
  next_start_ = now + std::min(growing_pause(config_.restart_backoff, unexplained_deaths_++),
                               config_.restart_backoff_max);
}

}  // namespace processhub::runtime
