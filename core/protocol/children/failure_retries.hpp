// FailureRetries: when the failed permanent children of this node are tried again. A child is *failing* from
// its first failure until it has had a healthy run, and each further crash doubles its backoff. Loop thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/protocol/context.hpp"

namespace processhub::protocol {

/// The crashes within max_seconds after which a child is `failed`, unless the user has set max_restarts.
inline constexpr std::uint32_t kDefaultMaxRestarts = 5;

/// The delay before the restart that follows so many crashes in a row.
inline Duration backoff_after(std::size_t crashes, const HubConfig& config) {
  if (crashes <= 1) return {};
  const auto doublings = std::min<std::size_t>(crashes - 2, 20);
  return std::min<Duration>(config.restart_backoff * (1LL << doublings), config.restart_backoff_max);
}

class FailureRetries {
 public:
  explicit FailureRetries(Context& context) : ctx_(context) {}

  bool is_failing(const Uid& uid) const { return failing_.contains(uid); }
  /// The backoff varies by a tenth, so that children with one cause do not all return at once.
  void on_failed(const Uid& uid) {
    constexpr Duration kShortest = std::chrono::milliseconds(100);  // each attempt is announced to all nodes
    const auto full = std::max(backoff_after(++failing_[uid].crashes, ctx_.config), kShortest);
    enter(uid, Phase::waiting,
          full - Duration(ctx_.rng.below(static_cast<std::uint64_t>(full.count()) / 10)));
  }
  /// A worker of the child is up. `healthy`: how long it has to run until its crashes are forgotten.
  void on_up(const Uid& uid, Duration healthy) {
    if (is_failing(uid)) enter(uid, Phase::running, healthy);
  }
  void forget(const Uid& uid) {
    if (const auto one = failing_.extract(uid)) deadlines_.erase({one.mapped().until, uid});
  }
  /// The next child whose backoff has ended.
  std::optional<Uid> take_due() {
    constexpr Duration kLongestStart = std::chrono::hours(1);  // the child may have gone meanwhile
    while (next_deadline() <= ctx_.now) {
      const auto uid = deadlines_.begin()->second;
      if (failing_.at(uid).phase == Phase::waiting) return enter(uid, Phase::starting, kLongestStart), uid;
      forget(uid);
    }
    return std::nullopt;
  }
  Time next_deadline() const { return deadlines_.empty() ? kNever : deadlines_.begin()->first; }

 private:
  enum class Phase : std::uint8_t { waiting, starting, running };
  struct Failing {
    std::size_t crashes = kDefaultMaxRestarts;
    Phase phase = Phase::waiting;
    Time until{};  ///< the end of the phase
  };

  void enter(const Uid& uid, Phase phase, Duration length) {
    auto& one = failing_.at(uid);
    deadlines_.erase({one.until, uid});
    one.phase = phase;
    one.until = ctx_.now + length;
    deadlines_.emplace(one.until, uid);
  }

  Context& ctx_;
  std::map<Uid, Failing> failing_{};
  std::set<std::pair<Time, Uid>> deadlines_{};
};

}  // namespace processhub::protocol
