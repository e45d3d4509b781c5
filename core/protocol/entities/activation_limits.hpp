// ActivationLimits: max_active_entities, max_active_bytes and activation_rate. At a limit it makes idle
// entities dormant, and refuses new ones only if that fails. An entity that is not durable is never evicted,
// because it would lose its state. Loop thread.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/event.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class ActivationLimits {
 public:
  explicit ActivationLimits(Context& context) : ctx_(context) {}

  /// False: room is being made, and the activation must be tried again. A cast waits where a call is refused,
  /// because nobody would retry it.
  Result<bool> admit(const std::string& id, bool is_cast, std::size_t active, std::size_t starting);
  void on_durable_running(std::uint64_t serial) {
    evictable_.emplace(serial, 0);
    fruitless_since_ = kNever;
  }
  void on(const event::EntityResized& resized);
  /// Returns an entity that has waited for this room.
  std::optional<std::string> on_down(std::uint64_t serial);
  /// All that wait are tried again now.
  void forget_waiting();
  void list(std::vector<Concern>& out) const;
  void tick();
  Time next_deadline() const { return due_; }

 private:
  bool has_too_many_bytes() const {
    return ctx_.config.max_active_bytes != 0 && bytes_ >= ctx_.config.max_active_bytes;
  }
  bool makes_room_for(const std::string& id, bool is_cast);
  bool lets_wait(const std::string& id);
  Error refusal(const char* what, const char* option, std::uint64_t limit);

  Context& ctx_;
  CompactMap<std::uint64_t, std::uint64_t> evictable_{};  ///< their bytes, by serial
  std::uint64_t bytes_ = 0;
  std::uint64_t last_sampled_ = 0;  ///< a serial
  std::deque<std::string> waiting_{};
  HashSet<std::string> waiting_ids_{};
  std::size_t wanted_ = 0;  ///< evictions at the next tick
  Time due_ = kNever;
  Time last_eviction_{};
  Time fruitless_since_ =
      kNever;  ///< since then evictions have been ordered, and no entity has started or ended
  std::string last_refusal_{};
  Time refusal_shown_until_{};
  Time second_began_{};
  std::uint32_t in_this_second_ = 0;
};

}  // namespace processhub::protocol
