// WorkerTable: the workers of one host by serial, in shards with a lock each.
#pragma once

#include <array>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/base/spin.hpp"
#include "core/runtime/workers/worker_cell.hpp"

namespace processhub::runtime {

class WorkerTable {
 public:
  struct alignas(64) Shard {
    SpinLock mutex{};
    /// Ordered: serials count up, so a start writes where the last one did, and nothing is ever rehashed.
    CompactMap<std::uint64_t, CellPtr> cells{};
    std::condition_variable_any room{};  ///< somebody waits for room in a mailbox of this shard
    std::uint32_t waiting_for_room = 0;
    MailStock stock{};
    ActivityStock activities{};
    std::uint64_t asleep = 0;  ///< of its workers
    /// Serials of those that may have messages: who looks at mailboxes does not go through a million idle
    /// ones.
    std::vector<std::uint64_t> with_mail{};

    void note_mail(WorkerCell& cell) {
      if (cell.with_mail) return;
      cell.with_mail = true;
      with_mail.push_back(cell.serial());
    }
    /// Calls look(cell, messages) for each worker that has some, and forgets the others.
    template <class Look>
    void for_each_with_mail(Look look) {
      std::erase_if(with_mail, [&](std::uint64_t serial) {
        const auto found = cells.find(serial);
        if (found == cells.end()) return true;
        auto& cell = *found->second;
        // What it owed after its last turn may be answered by now, as a durable one's is.
        if (cell.state == CellState::idle && cell.activity() != nullptr) cell.rest(activities);
        const std::uint64_t messages = cell.messages();
        cell.with_mail = messages > 0;
        if (cell.with_mail) look(cell, messages);
        return !cell.with_mail;
      });
    }
    void tell_waiting_senders() {
      if (waiting_for_room > 0) room.notify_all();
    }
  };

  Shard& shard(std::uint64_t serial) { return shards_[serial % kShards]; }
  std::array<Shard, 64>& shards() { return shards_; }

  CellPtr find(std::uint64_t serial) {
    auto& s = shard(serial);
    std::lock_guard lock(s.mutex);
    auto it = s.cells.find(serial);
    return it == s.cells.end() ? nullptr : it->second;
  }
  std::vector<CellPtr> all() {
    std::vector<CellPtr> cells;
    for (auto& s : shards_) {
      std::lock_guard lock(s.mutex);
      for (const auto& [serial, cell] : s.cells) cells.push_back(cell);
    }
    return cells;
  }

 private:
  static constexpr std::size_t kShards = 64;
  std::array<Shard, kShards> shards_{};
};

}  // namespace processhub::runtime
