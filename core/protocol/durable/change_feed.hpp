// ChangeFeed: polls the store for changes of durable children, one poll at a time. The answers show whether
// the store is available and which format it has. Durables applies their rows. Loop thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/durable/durable_events.hpp"
#include "core/protocol/durable/store_concerns.hpp"
#include "core/protocol/durable/vacancies.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"

namespace processhub::protocol {

class ChangeFeed {
 public:
  ChangeFeed(Context& context, Registry& registry, RegistrySync& registry_sync, const Membership& membership,
             Supervisor& supervisor, DurableEvents& events)
      : ctx_(context),
        registry_sync_(registry_sync),
        membership_(membership),
        supervisor_(supervisor),
        events_(events),
        concerns_(context, registry, membership) {}

  bool has_store() const { return !ctx_.identity.store.empty(); }
  bool lacks_store(NodeId member) const;
  /// The node has read all that the store had when it started.
  bool knows_all() const { return is_read_ || !has_store(); }
  /// Of the store; 0: not known.
  std::uint32_t format() const { return format_; }
  /// The nodes that have polled the store lately, as of the last poll.
  const std::vector<NodeId>& alive() const { return alive_; }
  bool is_silent() const { return asked_at_ != kNever && ctx_.now - asked_at_ >= kPatience; }
  /// How long the store has not answered; empty: it answers.
  std::string silence() const;
  StoreConcerns& concerns() { return concerns_; }
  void list(std::vector<Concern>& out) const { concerns_.list(silence(), out); }

  /// The durable child with this id has gone.
  void vacate(const std::string& id) { vacancies_.add(id); }
  /// For an id that the registry does not have. True: the store may have a child with it, and is polled.
  bool look_for(const std::string& id);
  /// The registry has every durable child that the store had at this time. In a store outage, the members'
  /// registries count instead, if no member is missing and all have been pulled.
  bool has_polled_since(Time time) const;
  void poll_soon() {
    if (asked_at_ == kNever) next_poll_ = ctx_.now;
  }

  void poll_if_due() {
    if (ctx_.now >= next_poll_) poll();
  }
  /// Acts on a poll that has no answer yet.
  void check_reach();
  Time next_deadline() const;
  /// Returns when the poll was sent. None: its rows do not count, and the feed is read from the start.
  std::optional<Time> on_answer(const store::Look::Answer& answer);
  /// The registry has the rows of that answer.
  void on_applied(const store::Look::Answer& answer, Time asked_at);

 private:
  static constexpr Duration kInterval = std::chrono::seconds(1);
  static constexpr Duration kPatience = std::chrono::seconds(3);

  void poll();
  void fence_reads();
  void note_read(const store::Totals& totals);

  Context& ctx_;
  RegistrySync& registry_sync_;
  const Membership& membership_;
  Supervisor& supervisor_;
  DurableEvents& events_;
  StoreConcerns concerns_;
  Vacancies vacancies_{};
  std::uint64_t since_ = 0;  ///< the last change that was read
  bool is_read_ = false;
  std::optional<std::uint64_t> server_{};
  std::uint32_t format_ = 0;
  std::vector<NodeId> alive_{};
  Time next_poll_{};
  Time next_count_{};             ///< the next poll that asks for totals
  Time asked_at_ = kNever;        ///< of the poll in flight
  Time polled_at_ = Time::min();  ///< when the last poll was sent that has reported all rows
  Time steady_from_ = kNever;     ///< the store has answered ever since
  StoreReach reach_ = StoreReach::unsure;
  std::uint32_t to_save_again_ = kNoNumber;     ///< the supervisor's next worker that has to save again
  std::optional<std::uint32_t> fenced_upto_{};  ///< the same during a silence
};

}  // namespace processhub::protocol
