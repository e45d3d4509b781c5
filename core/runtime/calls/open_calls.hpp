// Calls that went straight to a worker of this process: each ends exactly once, with its answer, its timeout,
// or the end of the hub. Any thread opens and finishes; the loop looks after the deadlines.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

class OpenCalls;

/// One open call; as its ReplySink it travels with the message.
class OpenCall : public ReplySink {
 public:
  OpenCall(std::string_view child, Time deadline, Duration timeout)
      : child_(child), deadline_(deadline), timeout_(timeout) {}

  void time_out();
  const std::string& child() const { return child_; }
  Time deadline() const { return deadline_; }

 protected:
  bool claim() { return !ended_.exchange(true); }

 private:
  friend class OpenCalls;
  bool ended() const { return ended_.load(); }

  const std::string child_;
  const Time deadline_;
  const Duration timeout_;
  std::atomic<bool> ended_{false};
};

/// In one piece of memory with its end: a std::function would be another, allocated by one thread and freed
/// by the next.
template <class End>
class OpenCallWith final : public OpenCall {
 public:
  OpenCallWith(std::string_view child, Time deadline, Duration timeout, End end)
      : OpenCall(child, deadline, timeout), end_(std::move(end)) {}
  void finish(Result<Bytes> answer) override {
    if (!claim()) return;
    const auto end = std::move(end_);  // the call is kept for a while, its answer must not be
    end(std::move(answer));
  }

 private:
  End end_;
};

class OpenCalls {
 public:
  OpenCalls() = default;
  OpenCalls(const OpenCalls&) = delete;
  OpenCalls& operator=(const OpenCalls&) = delete;

  /// Calls end(Result<Bytes>&&) once.
  template <class End>
  std::shared_ptr<OpenCall> open(std::string_view child, Time now, Duration timeout, End end) {
    const Time deadline = timeout < kNever - now ? now + timeout : kNever;
    auto call = std::make_shared<OpenCallWith<End>>(child, deadline, timeout, std::move(end));
    watch(call);
    return call;
  }
  /// Not later than the first deadline of an open call; kNever if there is none.
  Time earliest() const { return Time(earliest_.load()); }
  /// Ends what is overdue. One thread at a time.
  void expire(Time now);
  /// Ends everything; later calls must not be opened.
  void end_all(const Error& error);
  std::size_t size() const;

 private:
  using Calls = std::vector<std::shared_ptr<OpenCall>>;
  /// Whoever answers a call takes no lock here: one that has ended stays, until the thread that made it
  /// reuses its place, or expire() comes by.
  struct alignas(64) Shard {
    mutable Mutex mutex{};
    Calls calls PH_GUARDED_BY(mutex){};
    std::size_t next PH_GUARDED_BY(mutex) = 0;  ///< to be looked at
  };
  void watch(std::shared_ptr<OpenCall> call);
  static void put(Shard& shard, std::shared_ptr<OpenCall>& call) PH_REQUIRES(shard.mutex);
  void lower_earliest(Time deadline);
  void drop_ended();
  template <class Pick>
  Calls pick(Pick pick) const;

  std::array<Shard, 16> shards_{};
  std::atomic<std::uint32_t> next_shard_{0};
  std::atomic<Time::rep> earliest_{kNever.count()};
};

}  // namespace processhub::runtime
