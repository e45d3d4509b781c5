// HostSeat: the place of one worker in a host. Any thread, unless marked.
#pragma once

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>
#include <vector>

#include "core/runtime/hosts/host.hpp"

namespace processhub::runtime {

class HostSeat final : public ExecutorData {
 public:
  explicit HostSeat(const std::shared_ptr<Host>& host) : host_(host.get()), visited_{host} { ++host->seats; }
  ~HostSeat() override { --host().seats; }
  HostSeat(const HostSeat&) = delete;
  HostSeat& operator=(const HostSeat&) = delete;

  /// The cell must have a seat.
  static HostSeat& of(const CellContext& cell) { return static_cast<HostSeat&>(*cell.setup().executor_data); }
  Host& host() const { return *host_.load(std::memory_order_acquire); }
  /// The thread of its present host, between two turns of a worker that has no object.
  void move_to(const std::shared_ptr<Host>& other) {
    if (std::ranges::count(visited_, other) == 0) visited_.push_back(other);
    ++other->seats;
    --host_.exchange(other.get(), std::memory_order_acq_rel)->seats;
  }

  /// The caller must own the cell too, because the cell owns this object.
  void schedule(CellPtr cell) override { host().schedule(std::move(cell)); }
  bool admits_object(const CellPtr& cell) override {
    if (host().session()) return true;
    host().hold(cell);
    return false;
  }

 private:
  std::atomic<Host*> host_;
  std::vector<std::shared_ptr<Host>> visited_;  ///< another thread may still schedule on an earlier host
};

}  // namespace processhub::runtime
