// ActivationLimits: max_active_entities, max_active_bytes and activation_rate. At a limit it makes idle
// entities dormant, and refuses new ones only if that fails. An entity that is not durable is never evicted,
// because it would lose its state. Loop thread.
//
// Calls and casts wait in the router, which retries them. Doorbells wait here. While both kinds wait, they
// take turns at the room that an eviction frees and share the rate, so that neither can starve the other.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/entities/waiting_ids.hpp"
#include "core/protocol/event.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class ActivationLimits {
 public:
  enum class Cause : std::uint8_t { call, cast, doorbell };

  explicit ActivationLimits(Context& context) : ctx_(context) {}

  /// False: room is being made, and the activation must be tried again. A cast or doorbell waits where a call
  /// is refused, because nobody would retry it in time.
  Result<bool> admit(const std::string& id, Cause cause, std::size_t active, std::size_t starting);
  /// A waiting doorbell that can be admitted now. Call it at each tick, until it returns nothing.
  std::optional<std::string> next_doorbell(std::size_t active, bool may_start);
  void on_durable_running(std::uint64_t serial) {
    evictable_.emplace(serial, 0);
    fruitless_since_ = kNever;
  }
  void on(const event::EntityResized& resized);
  /// Returns an entity whose call or cast has waited for this room.
  std::optional<std::string> on_down(std::uint64_t serial);
  /// All calls and casts that wait are tried again now.
  void forget_waiting() { waiting_.clear(); }
  void list(std::vector<Concern>& out) const;
  void tick();
  Time next_deadline() const { return std::min(due_, doorbells_due_); }

 private:
  bool has_too_many_bytes() const {
    return ctx_.config.max_active_bytes != 0 && bytes_ >= ctx_.config.max_active_bytes;
  }
  bool has_room(std::size_t active) const {
    return active < ctx_.config.max_active_entities && !has_too_many_bytes();
  }
  bool has_rate(Cause cause, std::uint32_t quarters_left);
  bool makes_room_for(const std::string& id, Cause cause, WaitingIds& queue);
  void order_evictions(std::size_t count);
  bool are_all_busy() const;
  Error refusal(const char* what, const char* option, std::uint64_t limit);

  Context& ctx_;
  CompactMap<std::uint64_t, std::uint64_t> evictable_{};  ///< their bytes, by serial
  std::uint64_t bytes_ = 0;
  std::uint64_t last_sampled_ = 0;  ///< a serial
  WaitingIds waiting_{};            ///< for a call or cast
  WaitingIds doorbells_{};
  Time doorbells_due_ = kNever;
  std::size_t reserved_ = 0;          ///< freed room that is kept for doorbells until the next tick
  bool was_last_a_doorbell_ = false;  ///< of the admitted activations
  std::size_t wanted_ = 0;            ///< evictions at the next tick
  Time due_ = kNever;
  Time last_eviction_{};
  Time fruitless_since_ =
      kNever;  ///< since then evictions have been ordered, and no entity has started or ended
  std::string last_refusal_{};
  Time refusal_shown_until_{};
  Time second_began_{};
  std::uint32_t in_this_second_ = 0;
  std::uint32_t doorbells_in_this_second_ = 0;
};

}  // namespace processhub::protocol
