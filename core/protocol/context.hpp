// Context: what every part of the core shares during a step: the time, the effects buffer, configuration,
// identity, counters and the one source of randomness.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "core/base/check.hpp"
#include "core/protocol/effect.hpp"
#include "core/protocol/housekeeping.hpp"
#include "core/protocol/identity.hpp"
#include "core/protocol/meters.hpp"
#include "core/protocol/published.hpp"
#include "core/protocol/tally.hpp"
#include "core/protocol/tap.hpp"
#include "core/protocol/turn_shares.hpp"
#include "processhub/config.hpp"
#include "processhub/strategy/synchronization.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

/// SplitMix64: small, fast, the same everywhere.
class Rng {
 public:
  explicit Rng(std::uint64_t seed) : state_(seed) {}
  std::uint64_t next() {
    std::uint64_t z = (state_ += 0x9E3779B97F4A7C15ULL);
    z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9ULL;
    z = (z ^ (z >> 27)) * 0x94D049BB133111EBULL;
    return z ^ (z >> 31);
  }
  std::uint64_t below(std::uint64_t bound) { return bound == 0 ? 0 : next() % bound; }

 private:
  std::uint64_t state_;
};

/// Neither a move nor a leave waits for a receiver that has confirmed nothing for so long.
inline constexpr Duration kSilentReceiver = std::chrono::seconds(3);

/// For people: "1.5 s".
std::string seconds_text(Duration time);
/// "1 child", "7 children".
std::string children_text(std::uint64_t count);

struct Context {
  Context(Identity identity_, HubConfig config_)
      : identity(std::move(identity_)), config(std::move(config_)), rng(identity.random_seed) {}

  Identity identity;
  HubConfig config;
  SyncPlan sync{};  ///< of the hub's synchronization strategy
  Rng rng;
  Time now{};
  Time began{};  ///< when this node did
  Effects* fx = nullptr;
  HubStats stats{};
  Meters meters{};
  Tally tally{};
  Housekeeping housekeeping{};
  TurnShares shares{identity.turn_share};
  TapSink* tap = nullptr;  ///< who watches the messages; mostly nobody

  NodeId self() const { return identity.self; }
  /// Before an activation or a program's send.
  Result<void> admit_to_store(store::Work work, Duration patience) const {
    return identity.store_admits ? identity.store_admits(work, patience) : Result<void>();
  }
  bool gossips() const { return sync.recipients > 0; }
  /// A difference that stays for longer is a loss, and no news under way. To see it and to repair it takes
  /// the rest of the interval.
  Duration sync_patience() const { return Duration(config.sync_interval) / 4; }
  // Instantiated in context.cpp for every effect and hook: the machinery of the two big variants then costs
  // one file's compile time, not everybody's.
  template <class E>
  void emit(E&& effect);
  /// For effects that collect messages. The reference is valid until the next effect.
  template <class E>
  E& emit_open(E&& effect) {
    emit(std::forward<E>(effect));
    return *last_effect<E>();
  }
  /// Null: the last effect is of another type, or has been carried out.
  template <class E>
  E* last_effect() const {
    return fx->empty() ? nullptr : get_if<E>(&fx->back());
  }
  template <class H>
  void hook(H event);
  void log(LogPart part, LogLevel level, std::string text);
  /// Something that may happen to many children at once: told together.
  void note(LogPart part, LogLevel level, std::string what, const std::string& child) {
    tally.note(now, part, level, std::move(what), child);
  }
  /// A message that no worker will get, and nobody waits for an answer to.
  void count_dead_letter(ErrorCode why) {
    ++stats.dead_letters;
    meters.dead_letters.note(why);
  }
};

}  // namespace processhub::protocol
