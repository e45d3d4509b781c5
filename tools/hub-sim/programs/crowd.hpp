// Crowd: calls to ever new entities, beside the steps of a program. They keep each node at
// max_active_entities, so the program's own entities are evicted and compete for room. The player's thread.
#pragma once

#include <atomic>
#include <memory>

#include "tools/hub-sim/programs/world.hpp"

namespace processhub::programs {

class Crowd {
 public:
  static constexpr std::chrono::milliseconds kPeriod{50};

  Crowd(const Step& step, World& world) : step_(step), world_(world) {}

  /// Call it once in each period.
  void visit(const std::vector<std::string>& nodes);
  /// How long it stays after the program's last step.
  Duration aftermath() const { return step_.delay(); }
  bool has_left() const { return *answers_ == visits_; }

 private:
  const Step& step_;
  World& world_;
  std::size_t visits_ = 0;
  const std::shared_ptr<std::atomic<std::size_t>> answers_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace processhub::programs
