// ParkedRequests: requests that the store does not take now, while it takes others. Later requests for the
// same child wait in line behind them, so that their order holds. A part of RequestQueue.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/store/queue/asked.hpp"

namespace processhub::store {

class ParkedRequests {
 public:
  /// Its row is locked. A retry harms no batch, so any number of these are retried together.
  void park_locked(Asked asked, std::string why, Time now);
  /// It fails any batch that it is in, so one of these at a time is retried, as a probe. `took`: how long
  /// the refusal has held up all other requests.
  void park_refused(Asked asked, std::string why, Time now, Duration took);
  /// True: it concerns a child with a parked request, and has been taken.
  bool hold_if_behind(Request& request, Ticket& ticket);

  Time next_retry() const;
  /// Puts the lines that are due at the front of `queue`.
  void release_due(Time now, std::deque<Asked>& queue);
  /// The same for all refused requests: a probe has succeeded, so the cause may be gone for all.
  void release_refused(std::deque<Asked>& queue);
  /// Those that have been parked for some seconds.
  std::vector<Refused> lasting(Time now) const;

 private:
  using LineNumber = std::uint64_t;
  struct Line {
    std::vector<Asked> requests{};
    std::string why{};
    Time retry_at = kNever;  ///< of a locked row
  };
  LineNumber open(Asked asked, std::string why, Time now);
  void add(LineNumber line, Asked asked);
  std::vector<Asked> close(LineNumber number);
  void release(LineNumber line, std::deque<Asked>& queue);

  std::map<LineNumber, Line> lines_{};
  HashMap<Uid, LineNumber> by_uid_{};
  HashMap<std::string, LineNumber> by_name_{};
  std::set<std::pair<Time, LineNumber>> locked_{};
  std::set<LineNumber> refused_{};
  LineNumber last_ = 0;
  Time next_probe_{};
};

}  // namespace processhub::store
