// RequestQueue: decides what one connection to the store does next. It forms batches, drops work whose caller
// has given up, and retries what the store refuses. It has no thread and reads no clock: StoreThread and the
// simulator drive it. One thread at a time, except for Gates.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "core/store/queue/delay_gate.hpp"
#include "core/store/queue/lanes.hpp"
#include "core/store/queue/pace.hpp"
#include "core/store/queue/parked_requests.hpp"

namespace processhub::store {

struct Batch {
  std::vector<Request> requests{};
  std::vector<Ticket> tickets{};
  std::vector<Answer> answers{};
  std::vector<Store::Then> dropped{};

  /// After RequestQueue::finish(). Gives the answers, which may ask the store again, and empties the batch.
  void reply();
};

class RequestQueue {
 public:
  struct Gates {
    Result<void> admit(Work work, Duration patience) {
      const auto lane = work == Work::save   ? Lane::active
                        : work == Work::send ? Lane::sends
                                             : lane_of_activation(patience);
      return lanes[lane].admit(patience);
    }
    ByLane<DelayGate> lanes{};
  };
  explicit RequestQueue(Gates& gates) : gates_(gates) {}

  void push(Request&& request, Store::Then&& then, Time now);
  /// From when on fill() finds something; kNever: not before the next push().
  Time next_due() const;
  /// Adds to the one batch that is not finished.
  void fill(Batch& batch, Time now);
  /// An error: the store has refused the batch, which is then halved until the request at fault is found.
  /// `took`: the duration of the last attempt.
  void finish(Batch& batch, Result<std::vector<Answer>> answers, Duration took, Time now);
  StoreLoad load(Time now) const;

 private:
  /// Of the batch that is not finished.
  struct Filling {
    Time began = kNever;
    Time oldest = kNever;
    std::size_t bytes = 0;
    ByLane<std::int64_t> taken{};
    ByLane<Weight> taken_weight{};
    Weight weight = 0;
    ByLane<bool> lacks_room{};
    bool is_closed = false;
  };

  bool has_room(const Batch& batch, const Asked& next, std::size_t limit) const;
  void add(Batch& batch, Asked&& asked);
  void take_retries(Batch& batch, std::size_t limit);
  void take(Lane lane, Batch& batch, std::size_t limit, Time now);
  void take_deferred(Batch& batch, std::size_t limit, Time now);
  bool drops(Lane lane, const Asked& asked, Time now);
  void on_refused(Batch& batch, Error why, Duration took, Time now);
  void on_done(Batch& batch, Duration took, Time now);
  void reject(Batch& batch, std::string why, Time now);
  void describe(Look::Answer& look, Time now);
  Duration delay_of(Lane lane) const;
  Duration time_of_batch() const;
  Duration time_after_deferral() const;
  void publish();

  Gates& gates_;
  Lanes lanes_{};
  std::deque<Asked> retries_{};  ///< they go before all lanes but that of the lease
  ParkedRequests parked_{};
  ByLane<HashSet<std::string>> dropped_activations_{};  ///< whose read of the inbox may follow
  Filling filling_{};
  BatchLimit limit_{};
  std::size_t limit_after_refusal_ = BatchLimit::kLargest;
  ByLane<DrainRate> rates_{};
  std::size_t deferred_turn_ = 0;
  std::uint64_t pushed_ = 0;
  std::uint64_t answered_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t shed_ = 0;    ///< activations and sends that were dropped from a backlog
  std::uint64_t spared_ = 0;  ///< sends up to this number have waited through an outage
  Duration slowest_{};        ///< batch, since the last look
  std::uint64_t shed_at_last_batch_ = 0;
  Time overloaded_until_{};
  bool is_overloaded_ = false;          ///< at the end of the last batch
  std::uint64_t rows_since_purge_ = 0;  ///< that batches may have added
  std::string last_rejection_{};
  Time rejection_shown_until_{};
};

}  // namespace processhub::store
