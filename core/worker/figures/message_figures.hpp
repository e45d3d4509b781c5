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

class MessageFigures {
 public:
  /// Counts a message. `stripe`: any number that differs between threads.
  Sampler& count(std::uint32_t stripe) {
    auto& own = stripes_[stripe % stripes_.size()];
    own.handled.fetch_add(1, std::memory_order_relaxed);
    return own.sampler;
  }
  void note_error() { errors_.fetch_add(1, std::memory_order_relaxed); }
  void note(const Breakdown& times);
  MessageTotals read() const;

  // Set before the first message.
  std::string type{};
  std::string message{};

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

 private:
  const std::size_t last_;
  std::vector<MessageFigures> rows_;
};

class FigureTable {
 public:
  /// Bounds the number of metric series. Types that come later have one row for all their messages.
  static constexpr std::size_t kMostRows = 500;

  TypeFigures& of(const WorkerClass& type);
  /// The rows that have had a message.
  std::vector<MessageTotals> read() const;

 private:
  mutable Mutex mutex_{};
  std::map<std::string, TypeFigures> types_ PH_GUARDED_BY(mutex_){};
  std::size_t rows_ PH_GUARDED_BY(mutex_) = 0;
};

}  // namespace processhub::runtime
