// What is counted and measured of the workers of a node. Any thread.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "core/api/idempotency.hpp"
#include "core/worker/event_port.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

struct WorkerCounts {
  std::uint64_t turns = 0;
  std::uint64_t handled = 0;
  std::uint64_t crashes = 0;
  std::uint64_t dead_letters = 0;   ///< casts; those for a full mailbox count as both
  std::uint64_t mailbox_full = 0;   ///< messages, calls too
  std::uint64_t refused_casts = 0;  ///< those of them that are also dead letters
  std::uint64_t slow_inline = 0;
  std::uint64_t stuck = 0;
  KeyCounts<> keyed_calls{};
  std::uint64_t publications = 0;  ///< that handlers have received
};

/// A worker that has been in one handler for a second or more.
struct StuckWorker {
  std::string id{};
  Duration took{};
  bool is_inline = false;
};

/// A host of this node.
struct HostInfo {
  std::string type{};
  std::string child{};  ///< empty: all children of the type share it
  int pid = 0;          ///< 0: it has no process just now
  std::uint32_t workers = 0;
  std::uint64_t memory = 0;  ///< resident bytes
  std::uint64_t memory_limit = 0;
  std::uint64_t restarts = 0;
  std::string last_death{};  ///< "died of SIGSEGV"
  std::chrono::steady_clock::time_point died_at{};
  bool is_late = false;       ///< it has no process, and its workers go elsewhere if they can
  std::string start_error{};  ///< empty unless its last start has failed

  // Of its process.
  std::string replaced_file{};  ///< that it has loaded in another version than the node's; empty: none
  std::string running{};        ///< the child whose code has been running for a while; empty: none
  Duration running_for{};
  /// All threads for blocking functions are in use, and another function waits.
  struct Blocked {
    std::string child{};        ///< that uses most of them
    std::uint32_t threads = 0;  ///< of that child; 0: no function waits
    std::chrono::steady_clock::time_point since{};
  } blocked{};

  void forget_process() {
    pid = 0;
    replaced_file.clear();
    running.clear();
    blocked = {};
  }
};

/// The present load of the workers of a node.
struct WorkerLoad {
  std::uint64_t workers = 0;
  std::uint64_t passivated = 0;  ///< of the workers
  std::uint64_t waiting = 0;     ///< messages in all mailboxes
  std::uint64_t largest = 0;     ///< messages in the fullest one
  std::string largest_id{};      ///< empty: all are empty
  Duration wait{};               ///< of a message that comes now to the worker that is furthest behind
  std::string behind_id{};       ///< its id; empty: all keep up
  std::uint32_t threads = 0;     ///< of the pool
  std::uint32_t busy = 0;        ///< of these: in a worker's code
  std::uint32_t stuck = 0;       ///< threads in such a handler, also of workers that were replaced
  std::uint32_t replaced = 0;    ///< threads that a handler still holds, after others took their place
  std::vector<HostInfo> hosts{};
  std::uint64_t host_deaths = 0;
};

/// Spread over cache lines, so that counting does not make threads wait for each other.
class WorkerCounters {
 public:
  void turn(std::uint64_t handled) {
    auto& s = stripes_[thread_stripe()];
    s.turns.fetch_add(1, std::memory_order_relaxed);
    s.handled.fetch_add(handled, std::memory_order_relaxed);
  }
  void publication() { stripes_[thread_stripe()].publications.fetch_add(1, std::memory_order_relaxed); }
  void crash() { crashes_.fetch_add(1, std::memory_order_relaxed); }
  void dead_letter() { dead_letters_.fetch_add(1, std::memory_order_relaxed); }
  void mailbox_full(bool of_cast) {
    mailbox_full_.fetch_add(1, std::memory_order_relaxed);
    if (of_cast) refused_casts_.fetch_add(1, std::memory_order_relaxed);
  }
  void slow_inline() { slow_inline_.fetch_add(1, std::memory_order_relaxed); }
  void keyed_call(KeyUse use) { keyed_calls_.note(use); }
  void stuck() { stuck_.fetch_add(1, std::memory_order_relaxed); }

  WorkerCounts read() const {
    WorkerCounts c;
    for (const auto& s : stripes_) {
      c.turns += s.turns.load(std::memory_order_relaxed);
      c.handled += s.handled.load(std::memory_order_relaxed);
      c.publications += s.publications.load(std::memory_order_relaxed);
    }
    c.crashes = crashes_.load(std::memory_order_relaxed);
    c.dead_letters = dead_letters_.load(std::memory_order_relaxed);
    c.mailbox_full = mailbox_full_.load(std::memory_order_relaxed);
    c.refused_casts = refused_casts_.load(std::memory_order_relaxed);
    c.slow_inline = slow_inline_.load(std::memory_order_relaxed);
    c.stuck = stuck_.load(std::memory_order_relaxed);
    std::copy(keyed_calls_.by_use.begin(), keyed_calls_.by_use.end(), c.keyed_calls.by_use.begin());
    return c;
  }

 private:
  struct alignas(64) Stripe {
    std::atomic<std::uint64_t> turns{0};
    std::atomic<std::uint64_t> handled{0};
    std::atomic<std::uint64_t> publications{0};
  };
  std::array<Stripe, kStripes> stripes_{};
  std::atomic<std::uint64_t> crashes_{0};
  std::atomic<std::uint64_t> dead_letters_{0};
  std::atomic<std::uint64_t> mailbox_full_{0};
  std::atomic<std::uint64_t> refused_casts_{0};
  std::atomic<std::uint64_t> slow_inline_{0};
  std::atomic<std::uint64_t> stuck_{0};
  KeyCounts<std::atomic<std::uint64_t>> keyed_calls_{};
};

}  // namespace processhub::runtime
