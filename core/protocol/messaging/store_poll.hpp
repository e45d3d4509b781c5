// StorePoll: finds the receivers of this node's partitions that have messages or due reminders, and rings
// them, for doorbells may be lost and dormant entities have no timers. The owner of the first partition also
// purges the store. Loop thread.
//
// A stray is a receiver that cannot take its messages. In format 3 the store marks those that do not exist or
// are not durable, and only a slow sweep visits them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/protocol/messaging/blocked_workflows.hpp"
#include "core/protocol/messaging/call_router.hpp"
#include "core/protocol/messaging/delayed_messages.hpp"
#include "core/protocol/messaging/entity_expiry.hpp"
#include "core/protocol/messaging/view_audit.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class StorePoll {
 public:
  StorePoll(Context& context, Registry& registry, const Membership& membership, const Placement& placement,
            const ChangeFeed& feed, const Activations& activations, CallRouter& calls)
      : ctx_(context),
        registry_(registry),
        placement_(placement),
        feed_(feed),
        activations_(activations),
        calls_(calls),
        expiry_(context, membership, placement.facts().partitions(), feed),
        views_(context, membership, placement.facts().partitions(), calls.queries()),
        blocked_(context, placement.facts().partitions(), calls.queries()) {}

  /// About once a second.
  void on_counted(const store::Totals& totals, std::uint32_t format);
  void on(const store::FindReceivers& find, const store::FindReceivers::Answer& answer);
  void on(const store::FindDue& find, const store::FindDue::Answer& answer);
  void on(const store::MarkStrays& mark, const store::MarkStrays::Answer& answer);
  void on(const store::DeliverDue& deliver, const store::DeliverDue::Answer& answer);
  void on(const store::EraseEnded& erase, const store::EraseEnded::Answer& answer);
  void on_purged(const store::Purge::Answer& answer);
  const std::optional<store::Totals>& totals() const { return totals_; }
  DelayedMessages& delayed() { return delayed_; }
  EntityExpiry& expiry() { return expiry_; }
  const ViewAudit& views() const { return views_; }
  const BlockedWorkflows& blocked_workflows() const { return blocked_; }
  Time next_deadline() const { return delayed_.next_deadline(); }
  void list(std::vector<Concern>& out) const;

 private:
  static constexpr std::uint32_t kPage = 1'000;
  static constexpr std::uint32_t kSweptEachSecond = 100;
  /// A pass through the partitions, which goes on where it stopped.
  template <class Find>
  struct Round {
    Find next{.most = kPage};
    bool asking = false;
  };
  struct Strays {
    std::uint64_t count = 0;
    std::string first{};
    const char* why = "";

    /// `cause` is null for a receiver that is no stray.
    void add(const std::string& id, const char* cause) {
      if (cause != nullptr && count++ == 0) *this = {1, id, cause};
    }
  };
  struct ReceiverRound : Round<store::FindReceivers> {
    Strays strays{};  ///< of the last whole round
    Strays so_far{};
  };

  template <class Find>
  void ask(Round<Find>& round);
  void end_page(ReceiverRound& round, bool goes_on);
  void sweep();
  void on_swept(const store::FindReceivers::Answer& answer);
  const char* why_stray(const std::string& id) const;

  Context& ctx_;
  Registry& registry_;
  const Placement& placement_;
  const ChangeFeed& feed_;
  const Activations& activations_;
  CallRouter& calls_;
  std::optional<store::Totals> totals_{};
  bool marks_strays_ = false;
  ReceiverRound receivers_{};
  ReceiverRound marked_{};
  // As of the last sweep at full speed.
  std::string swept_partitions_{};
  std::vector<std::uint64_t> swept_types_{};
  Round<store::FindDue> reminders_{};
  DelayedMessages delayed_{ctx_, placement_};
  EntityExpiry expiry_;
  ViewAudit views_;
  BlockedWorkflows blocked_;
  Time next_purge_ = kNever;
};

}  // namespace processhub::protocol
