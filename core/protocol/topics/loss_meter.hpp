// LossMeter: shows the operator every lost publication, in the metrics and in the log. Each place logs its
// first loss at once, and then a sum at intervals. Loop thread.
#pragma once

#include <array>
#include <string>

#include "core/api/losses.hpp"
#include "core/protocol/context.hpp"

namespace processhub::protocol {

class LossMeter {
 public:
  explicit LossMeter(Context& context) : ctx_(context) {}

  /// `who` names the subscriber, or for a link the publisher.
  void count(LossPlace place, std::uint64_t count, std::string_view who);
  /// An inexact one counts as a gap.
  void count(LossPlace place, const Missed& loss, std::string_view who);
  void tick();
  /// For a node that ends: logs all sums now.
  void flush();
  Time next_deadline() const;

 private:
  struct Unlogged {
    std::uint64_t count = 0;
    std::uint64_t gaps = 0;
    std::string who{};  ///< the first
    Time quiet_until{};

    bool any() const { return count != 0 || gaps != 0; }
  };
  Unlogged& note(LossPlace place, std::string_view who);
  void log(LossPlace place, Unlogged& losses);

  Context& ctx_;
  std::array<Unlogged, kLossPlaces> unlogged_{};
};

}  // namespace processhub::protocol
