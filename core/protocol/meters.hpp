// Meters: what the core counts beside HubStats, for metrics and tools. Plain numbers: counting costs an
// addition.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/api/losses.hpp"
#include "core/store/store.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

/// How often something took how long.
struct Histogram {
  /// Upper bounds in µs; what is longer falls into one more bucket.
  static constexpr std::array<Duration::rep, 16> kBounds{
      50,     100,    250,     500,     1'000,   2'500,     5'000,     10'000,
      25'000, 50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 10'000'000};

  std::array<std::uint64_t, kBounds.size() + 1> buckets{};
  Duration sum{};

  void note(Duration took, std::uint64_t times = 1) {
    std::size_t at = 0;
    while (at < kBounds.size() && took.count() > kBounds[at]) ++at;
    buckets[at] += times;
    sum += took * static_cast<Duration::rep>(times);
  }
  void operator+=(const Histogram& other) {
    for (std::size_t at = 0; at < buckets.size(); ++at) buckets[at] += other.buckets[at];
    sum += other.sum;
  }
};

/// By ErrorCode; 0 is success.
struct CountByCode {
  static constexpr std::size_t kCodes = static_cast<std::size_t>(ErrorCode::discarded) + 1;
  std::array<std::uint64_t, kCodes> counts{};

  void note(ErrorCode code) {
    const auto at = static_cast<std::size_t>(code);
    ++counts[at < kCodes ? at : static_cast<std::size_t>(ErrorCode::unknown)];  // a newer peer's code
  }
  void operator+=(const CountByCode& other) {
    for (std::size_t at = 0; at < kCodes; ++at) counts[at] += other.counts[at];
  }
};

/// As it is now.
struct Gauges {
  std::uint64_t queue_waiting = 0;
  int queue_level = 0;
  std::array<std::uint64_t, 4> lock_holders{};  ///< by EventQueue::Holder
  Duration lock_age{};                          ///< of the oldest
  std::uint64_t calls_open = 0;
  std::uint64_t messages_held = 0;  ///< for children in transit
  std::uint64_t moves_in = 0;
  std::uint64_t moves_out = 0;
  std::uint64_t children_waiting = 0;  ///< cannot be decided yet
  bool settled = false;
  bool alone = false;                ///< its seeds have never led to another node
  std::uint64_t unheard = 0;         ///< nodes whose publications do not arrive by themselves
  std::uint64_t quarantined = 0;     ///< active crash marks
  std::uint64_t statics_differ = 0;  ///< static children that run otherwise than the files say
  std::uint64_t topic_bytes_for_peers = 0;
  std::uint64_t topic_bytes_for_clients = 0;
  std::uint64_t entities_active = 0;
  std::uint64_t workflows_blocked = 0;  ///< of the types that this node checks
  std::uint64_t views_outdated = 0;     ///< or missing, of the types that this node checks
  std::vector<std::string> types_without_store{};
  std::optional<store::Totals> stored{};  ///< of the whole store; none without format 2
};

struct Meters {
  Histogram queue_wait{};  ///< of commands, behind the lock
  Histogram call_time{};   ///< of calls through the core or to durable children, to their end
  Histogram move_time{};   ///< of children that moved here, from the first request to the start
  CountByCode calls_ended{};
  CountByCode dead_letters{};
  std::uint64_t moved_here = 0;
  std::uint64_t taken_over = 0;
  std::uint64_t judged = 0;          ///< times that placement looked for the next step of a child
  std::uint64_t served = 0;          ///< times that a child was looked at for a node that pulls specs
  std::uint64_t moves_undone = 0;    ///< this node kept what it was to hand over
  std::uint64_t displaced = 0;       ///< durable children here that the store let another node go on with
  std::uint64_t native_crashes = 0;  ///< crash marks that this node has learnt of since it started
  std::uint64_t activations = 0;     ///< of entities on this node
  std::uint64_t members_up = 0;
  std::uint64_t members_down = 0;
  std::uint64_t members_left = 0;
  std::uint64_t locks_freed = 0;  ///< by the deadlock timeout
  std::uint64_t clients_refused = 0;
  std::uint64_t messages_refused = 0;  ///< of clients, for lack of a right
  std::uint64_t activations_refused = 0;

  KeyCounts<> keyed_sends{};
  Histogram query_time{};  ///< of those that this node has run
  std::uint64_t queries_failed = 0;
  std::uint64_t entities_expired = 0;
  std::uint64_t publications = 0;  ///< that this node has accepted
  std::uint64_t publications_refused = 0;
  std::uint64_t publications_skipped = 0;  ///< by a durable subscription that lacks their message
  std::uint64_t publications_to_clients = 0;
  std::array<std::uint64_t, kLossPlaces> publications_missed{};  ///< by LossPlace
  std::array<std::uint64_t, kLossPlaces> topic_gaps{};           ///< losses whose size is unknown
  Gauges now{};
};

}  // namespace processhub::protocol
