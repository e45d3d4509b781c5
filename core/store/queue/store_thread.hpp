// StoreThread: a store whose requests one thread carries out, in the batches that a RequestQueue forms. While
// the store is unavailable a batch is retried whole. A server gets a second StoreThread for the lease.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/store/backend.hpp"
#include "core/store/queue/query_threads.hpp"
#include "core/store/queue/request_queue.hpp"
#include "core/store/snapshots.hpp"
#include "core/store/store.hpp"
#include "processhub/result.hpp"

namespace processhub::store {

class StoreThread final : public Store {
 public:
  /// Told when the store fails, with why, and when it is back, with nothing.
  using Report = std::function<void(const std::string& trouble)>;

  StoreThread(std::unique_ptr<Backend> backend, Report report, const char* thread_name = "ph-store");
  ~StoreThread() override;
  StoreThread(const StoreThread&) = delete;
  StoreThread& operator=(const StoreThread&) = delete;

  void ask_any(Request request, Then then) override;
  Result<void> admit(Work work, Duration patience) override { return gates_.admit(work, patience); }
  void close() override;
  std::string id() const override { return id_; }
  bool keeps_notes() const override { return backend_->keeps_notes(); }
  std::uint32_t format() const override { return backend_->format(); }
  Result<Answer> read_snapshot(std::uint64_t& snapshot, const Request& request) override;
  void end_snapshot(std::uint64_t snapshot) override { snapshots_.take(snapshot); }
  std::string trouble() const override;
  StoreLoad load() const override;

 private:
  struct Renewal;
  void push(Request&& request, Then&& then);
  void renew_lease(Request&& request, Then&& then);
  void watch_renewal(Look::Answer& look);
  void run();
  bool wait_for_work(Batch& batch, bool is_sent);
  std::optional<Result<std::vector<Answer>>> carry_out(std::vector<Request>& batch, bool is_sent);
  void begin_attempt(std::vector<Request>& batch);
  void note(const std::string& trouble);
  bool wait_for(std::chrono::milliseconds pause);

  const std::unique_ptr<Backend> backend_;
  const std::string id_ = backend_->id();
  const Report report_;
  const std::unique_ptr<StoreThread> leases_;  ///< null: the lease shares this connection
  RequestQueue::Gates gates_{};
  mutable Mutex mutex_{};
  std::condition_variable changed_{};
  RequestQueue queue_ PH_GUARDED_BY(mutex_){gates_};
  std::string trouble_ PH_GUARDED_BY(mutex_){};
  std::shared_ptr<Renewal> renewal_ PH_GUARDED_BY(mutex_){};  ///< that `leases_` has not answered
  bool is_idle_ PH_GUARDED_BY(mutex_) = false;
  bool closing_ PH_GUARDED_BY(mutex_) = false;
  OpenSnapshots snapshots_{};
  QueryThreads queries_{*backend_};
  // Of the thread alone.
  std::uint64_t attempts_ = 0;
  Time began_{};  ///< of the last attempt
  std::thread thread_{};
};

}  // namespace processhub::store
