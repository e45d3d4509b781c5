// ParkedRequests: requests that the store has refused on their own, for example because their row is locked.
// They are retried apart from the others. Later requests for the same child wait behind them, so that their
// order holds. The store's thread.
#pragma once

#include <chrono>
#include <deque>
#include <list>
#include <string>
#include <vector>

#include "core/store/store.hpp"

namespace processhub::store {

struct Asked {
  Request request{};
  Store::Then then{};
};

class ParkedRequests {
 public:
  using Clock = std::chrono::steady_clock;

  bool empty() const { return lines_.empty(); }
  /// `took`: how long the refusal has held up all other requests.
  void park(Asked refused, std::string why, Clock::time_point now, Clock::duration took);
  /// True: it concerns a child with a parked request, and has been taken.
  bool hold_if_behind(Asked& asked);

  /// When the next retry is due; max(): none is.
  Clock::time_point next_retry() const { return empty() ? Clock::time_point::max() : retry_at_; }
  /// The lines take turns.
  Asked& to_retry() { return lines_.front().requests.front(); }
  void on_refused_again(std::string why, Clock::time_point now, Clock::duration took);
  /// The retry has succeeded, and has been taken out. The cause may be gone for all, so all are returned, in
  /// order.
  std::deque<Asked> release();
  /// Those that have been refused for some seconds.
  std::vector<Refused> lasting(Clock::time_point now) const;

 private:
  struct Line {
    std::deque<Asked> requests{};
    std::vector<Uid> uids{};
    std::vector<std::string> names{};
    std::string why{};
    Clock::time_point since{};
  };
  static void add(Line& line, Asked asked);
  void pause(Clock::time_point now, Clock::duration took);

  std::list<Line> lines_{};
  Clock::time_point retry_at_{};
  Clock::duration pause_{};
};

}  // namespace processhub::store
