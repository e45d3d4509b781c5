// StorePoll: finds the receivers of this node's partitions that have messages or due reminders, and rings
// them, for doorbells may be lost and dormant entities have no timers. The owner of the first partition also
// purges the store. Loop thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/protocol/messaging/call_router.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class StorePoll {
 public:
  StorePoll(Context& context, Registry& registry, const Placement& placement, const Activations& activations,
            CallRouter& calls)
      : ctx_(context), registry_(registry), placement_(placement), activations_(activations), calls_(calls) {}

  /// About once a second.
  void on_counted(const store::Totals& totals);
  void on(const store::FindReceivers& find, const store::Answer& answer);
  void on(const store::FindDue& find, const store::Answer& answer);
  void on_purged(const store::Answer& answer);
  const std::optional<store::Totals>& totals() const { return totals_; }
  void list(std::vector<Concern>& out) const;

 private:
  static constexpr std::uint32_t kPage = 1'000;
  /// A pass through the partitions, which goes on where it stopped.
  template <class Find>
  struct Round {
    Find next{.most = kPage};
    bool asking = false;
  };
  /// Receivers that cannot take their messages.
  struct Strays {
    std::uint64_t count = 0;
    std::string first{};
    const char* why = "";
  };

  template <class Find>
  void ask(Round<Find>& round);
  const char* why_stray(const std::string& id) const;

  Context& ctx_;
  Registry& registry_;
  const Placement& placement_;
  const Activations& activations_;
  CallRouter& calls_;
  std::optional<store::Totals> totals_{};
  Round<store::FindReceivers> receivers_{};
  Round<store::FindDue> reminders_{};
  Strays strays_{};  ///< of the last whole round
  Strays strays_so_far_{};
  Time next_purge_ = kNever;
};

}  // namespace processhub::protocol
