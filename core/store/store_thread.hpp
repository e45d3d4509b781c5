// StoreThread: a store whose requests one thread carries out. All that waits becomes one batch, so that a
// slow disk makes batches larger and not the queue longer. While the store is unavailable a batch is
// retried whole. A batch that the store refuses is halved until the request at fault is found, which is then
// parked.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/store/parked_requests.hpp"
#include "core/store/referee.hpp"
#include "core/store/snapshots.hpp"
#include "core/store/store.hpp"
#include "processhub/result.hpp"

namespace processhub::store {

/// How often a store has gone back behind what this node wrote, as when a copy is restored while
/// nodes run. Each look leaves its time in the row of its node, and the next one expects it there.
class Rewinds {
 public:
  /// What a look found and what it leaves, by the store's calendar, in µs.
  struct Times {
    std::uint64_t own = 0;     ///< 0: the node has no row
    std::uint64_t newest = 0;  ///< of all nodes
    std::uint64_t now = 0;
  };

  /// `node`: whose row it is. A node that may run no children polls without its name.
  std::uint64_t count(NodeId node, const Times& times) {
    if (std::exchange(node_, node) != node) left_ = 0;
    constexpr auto kAlive = static_cast<std::uint64_t>(Referee::kAlive.count());
    const bool forgotten = times.own == 0 && times.newest >= left_ + kAlive;  // by another node, as silent
    if (times.own < left_ && !forgotten) ++count_;
    left_ = times.now;
    return count_;
  }

 private:
  NodeId node_{};
  std::uint64_t left_ = 0;
  std::uint64_t count_ = 0;
};

/// One thread uses it.
class Backend {
 public:
  virtual ~Backend() = default;
  /// All of the batch or nothing; the answers in its order. An error: it may have been done or not.
  /// `refused`: the store is there, and the cause may lie in one request or in the size of the batch.
  virtual Result<std::vector<Answer>> carry_out(const std::vector<Request>& batch) = 0;
  /// True: a server works on the batch from now on, which stays as it is and is carried out next.
  virtual bool send_ahead(const std::vector<Request>& /*batch*/) { return false; }
  virtual std::string id() const = 0;
  /// See Store::keeps_notes(). Any thread.
  virtual bool keeps_notes() const { return false; }
  /// As last seen. Any thread.
  virtual std::uint32_t format() const { return 1; }
  /// On a connection of its own. Any thread.
  virtual Result<std::unique_ptr<Snapshot>> open_snapshot() const {
    return {ErrorCode::invalid, "this store has no snapshots"};
  }
  /// A backend with a connection of its own, which gets only KeepLease. Null: the store has a single writer.
  virtual std::unique_ptr<Backend> open_for_leases() const { return nullptr; }
  /// Any thread: carry_out() returns soon, with an error, from now on.
  virtual void interrupt() {}
};

class StoreThread final : public Store {
 public:
  /// Told when the store fails, with why, and when it is back, with nothing.
  using Report = std::function<void(const std::string& trouble)>;

  StoreThread(std::unique_ptr<Backend> backend, Report report);
  ~StoreThread() override;
  StoreThread(const StoreThread&) = delete;
  StoreThread& operator=(const StoreThread&) = delete;

  void ask(Request request, Then then) override;
  void close() override;
  std::string id() const override { return id_; }
  bool keeps_notes() const override { return backend_->keeps_notes(); }
  std::uint32_t format() const override { return backend_->format(); }
  Result<Answer> read_snapshot(std::uint64_t& snapshot, const Request& request) override;
  void end_snapshot(std::uint64_t snapshot) override { snapshots_.take(snapshot); }
  std::string trouble() const override;
  StoreLoad load() const override;

 private:
  static constexpr std::size_t kBatch = 1'000;
  static constexpr std::size_t kBatchBytes = 16U << 20;  ///< a larger request goes alone
  using Clock = std::chrono::steady_clock;
  struct Batch {
    std::vector<Request> requests{};
    std::vector<Then> thens{};
  };
  void run();
  bool wait_for_work(const Batch& batch);
  void take(Batch& batch);
  std::optional<Result<std::vector<Answer>>> carry_out(std::vector<Request>& batch);
  void on_done(Batch& batch, std::vector<Answer>& answers, Clock::time_point began);
  void on_refused(Batch& batch, std::string why);
  bool retry_parked();
  void put_back(std::deque<Asked> first);
  void note(const std::string& trouble);
  bool wait_for(std::chrono::milliseconds pause);

  const std::unique_ptr<Backend> backend_;
  const std::string id_ = backend_->id();
  const Report report_;
  mutable Mutex mutex_{};
  std::condition_variable changed_{};
  std::deque<Asked> waiting_ PH_GUARDED_BY(mutex_){};
  std::string trouble_ PH_GUARDED_BY(mutex_){};
  std::size_t under_way_ PH_GUARDED_BY(mutex_) = 0;  ///< requests that were taken, and have no answer
  std::uint64_t done_ PH_GUARDED_BY(mutex_) = 0;
  /// About when the first of those without an answer came.
  std::chrono::steady_clock::time_point since_ PH_GUARDED_BY(mutex_){};
  bool closing_ PH_GUARDED_BY(mutex_) = false;
  OpenSnapshots snapshots_{};
  // Of the thread alone.
  std::uint64_t attempts_ = 0;
  ParkedRequests parked_{};
  std::size_t most_ = kBatch;  ///< requests in the next batch
  Clock::time_point began_{};  ///< of the last attempt
  Clock::duration slowest_{};  ///< batch, since the last look
  std::thread thread_{};
};

}  // namespace processhub::store
