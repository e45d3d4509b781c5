// WorkerTable: the workers of one node by serial, in shards with a lock each. A shard can be reached only
// through its lock, which also guards the parts of its cells that are marked "shard lock". Any thread.
#pragma once

#include <array>
#include <condition_variable>
#include <cstdint>
#include <vector>

#include "core/base/containers.hpp"
#include "core/worker/figures/sampler.hpp"
#include "core/worker/worker_cell.hpp"

namespace processhub::runtime {

struct WorkerShard {
  /// Null: it has ended. The pointer is valid until the lock is released.
  [[gnu::always_inline]] const CellPtr* find(std::uint64_t serial) const {
    const auto found = cells.find(serial);
    return found == cells.end() ? nullptr : &found->second;
  }

  void note_mail(WorkerCell& cell) {
    if (cell.with_mail) return;
    cell.with_mail = true;
    with_mail.push_back(cell.serial());
  }

  /// Calls visit(cell, messages) for each worker that has messages, and forgets the others.
  template <class Visit>
  void for_each_with_mail(Visit visit) {
    std::erase_if(with_mail, [&](std::uint64_t serial) {
      const auto* found = find(serial);
      if (found == nullptr) return true;
      auto& cell = **found;
      // What it owed after its last turn may be answered by now, as a durable worker's calls are.
      if (cell.state == CellState::idle && cell.activity() != nullptr) cell.rest(activities);
      const std::uint64_t messages = cell.messages();
      cell.with_mail = messages > 0;
      if (cell.with_mail) visit(cell, messages);
      return !cell.with_mail;
    });
  }

  void wake_waiting_senders() {
    if (waiting_for_room > 0) room.notify_all();
  }

  /// Ordered: serials count up, so a start writes where the last one did, and nothing is ever rehashed.
  CompactMap<std::uint64_t, CellPtr> cells{};
  std::condition_variable_any room{};  ///< senders wait here for room in a mailbox of this shard
  std::uint32_t waiting_for_room = 0;
  MailStock stock{};
  Sampler sampler{};  ///< of the time in the mailbox
  ActivityStock activities{};
  std::uint64_t passivated = 0;  ///< of its workers
  /// Serials of the workers that may have messages, so that nobody walks a million idle ones.
  std::vector<std::uint64_t> with_mail{};
};

class WorkerTable {
  struct alignas(64) Guarded {
    SpinLock mutex{};
    WorkerShard shard PH_GUARDED_BY(mutex){};
  };

 public:
  static constexpr std::size_t kShards = 64;

  /// Holds the lock of one shard.
  class Locked {
   public:
    explicit Locked(Guarded& guarded) : guarded_(guarded), lock_(guarded.mutex) { ++locks_taken; }
    /// The analysis cannot follow a lock that is passed around; this class is the only way to the shard.
    WorkerShard* operator->() const PH_UNCHECKED_LOCKING { return &guarded_.shard; }
    void unlock() { lock_.unlock(); }
    void wait_for_room() {
      ++(*this)->waiting_for_room;
      (*this)->room.wait(lock_);
      --(*this)->waiting_for_room;
    }

   private:
    Guarded& guarded_;
    std::unique_lock<SpinLock> lock_;
  };

  /// The shard of this serial. The numbers below kShards name each shard once.
  Locked lock(std::uint64_t serial) { return Locked(shards_[serial % kShards]); }

  CellPtr find(std::uint64_t serial) {
    const auto shard = lock(serial);
    const auto* cell = shard->find(serial);
    return cell == nullptr ? nullptr : *cell;
  }

  std::vector<CellPtr> all() {
    std::vector<CellPtr> cells;
    for (std::size_t number = 0; number < kShards; ++number) {
      const auto shard = lock(number);
      for (const auto& [serial, cell] : shard->cells) cells.push_back(cell);
    }
    return cells;
  }

 private:
  std::array<Guarded, kShards> shards_{};
};

}  // namespace processhub::runtime
