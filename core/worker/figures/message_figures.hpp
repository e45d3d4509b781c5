// What a node counts and times for each worker type and message. Any thread.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/protocol/meters.hpp"
#include "core/worker/figures/failure_window.hpp"
#include "core/worker/figures/sampler.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

/// Where one message has spent its time.
struct Breakdown {
  std::optional<Duration> mailbox{};  ///< none: not measured
  Duration handler{};                 ///< of a call: until its answer, so it includes `co_await`
  std::optional<Duration> store{};    ///< none: nothing has waited for a save

  Duration own() const { return handler + store.value_or(Duration()); }
  Duration total() const { return mailbox.value_or(Duration()) + own(); }
};

struct MessageTotals {
  std::string type{};
  std::string message{};  ///< "*": all that have no row of their own
  std::uint64_t handled = 0;
  std::uint64_t errors = 0;
  // Of the timed messages.
  protocol::Histogram mailbox{};
  protocol::Histogram handler{};
  protocol::Histogram store{};
};

struct TypeTotals {
  std::string type{};
  std::uint64_t failed_starts = 0;
  /// Of a workflow type, by status.
  std::map<std::string_view, std::uint64_t> ended{};
};

class TypeFigures;

class MessageFigures {
 public:
  /// Counts a message. `stripe`: any number that differs between threads.
  Sampler& count(std::uint32_t stripe) {
    auto& own = stripes_[stripe % stripes_.size()];
    own.handled.fetch_add(1, std::memory_order_relaxed);
    return own.sampler;
  }
  [[gnu::cold]] void note_error(const Error& error, Time now);
  std::uint64_t handled() const;
  void note(const Breakdown& times);
  MessageTotals read() const;

  // Set before the first message.
  std::string type{};
  std::string message{};
  TypeFigures* owner = nullptr;

 private:
  struct alignas(64) Stripe {
    std::atomic<std::uint64_t> handled{0};
    Sampler sampler{};
  };
  std::array<Stripe, 16> stripes_{};
  std::atomic<std::uint64_t> errors_{0};
  mutable Mutex mutex_{};
  MessageTotals times_ PH_GUARDED_BY(mutex_){};
};

/// A row for each handler of a class, and a last one for all other messages.
class TypeFigures {
 public:
  TypeFigures(const WorkerClass& type, bool has_room);

  /// `handler`: of `type`, or any other.
  MessageFigures& of(const WorkerClass& type, const HandlerEntry* handler) {
    const auto offset =
        reinterpret_cast<std::uintptr_t>(handler) - reinterpret_cast<std::uintptr_t>(type.handlers.data());
    return rows_[std::min(offset / sizeof(HandlerEntry), last_)];
  }
  const std::vector<MessageFigures>& rows() const { return rows_; }

  void note_failure(const Error& error, Time now);
  void note_failed_start(std::string_view why, Time now);
  /// `status`: a constant. `failure` is null unless the workflow has failed.
  void note_workflow_end(std::string_view status, const Error* failure, Time now);
  TypeTotals totals() const;
  void add_recent_failures(Time now, std::vector<RecentFailures>& out) const;

 private:
  std::uint64_t attempts() const PH_REQUIRES(mutex_);
  std::uint64_t workflow_ends() const PH_REQUIRES(mutex_);

  const std::size_t last_;
  std::vector<MessageFigures> rows_;
  mutable Mutex mutex_{};
  TypeTotals totals_ PH_GUARDED_BY(mutex_);
  FailureWindow failures_ PH_GUARDED_BY(mutex_){};
  FailureWindow failed_workflows_ PH_GUARDED_BY(mutex_){};
};

class FigureTable {
 public:
  /// Bounds the number of metric series. Types that come later have one row for all their messages.
  static constexpr std::size_t kMostRows = 500;

  TypeFigures& of(const WorkerClass& type);
  /// The rows that have had a message.
  std::vector<MessageTotals> read() const;
  std::vector<TypeTotals> read_types() const;
  std::vector<RecentFailures> recent_failures(Time now) const;

 private:
  mutable Mutex mutex_{};
  std::map<std::string, TypeFigures> types_ PH_GUARDED_BY(mutex_){};
  std::size_t rows_ PH_GUARDED_BY(mutex_) = 0;
};

}  // namespace processhub::runtime
