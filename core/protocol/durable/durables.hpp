// Durables: this node's side of the store. It learns there which durable children live, also when no node is
// left that knew them; it erases those that are removed; and it knows when a child of its own goes on
// elsewhere though that node cannot be seen. What workers save goes to the store directly
// (core/worker/durable).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/durable/durable_tables.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/report.hpp"
#include "core/store/store.hpp"

namespace processhub::protocol {

class DurableEvents {
 public:
  virtual ~DurableEvents() = default;
  /// The store has erased this child, or has refused to withdraw it.
  virtual void on_erase_answered(const Uid& uid) = 0;
  /// The store has a change of metadata.
  virtual void on_edit_stored() = 0;
  /// The store is the first to show that this child has been removed.
  virtual void on_erased_elsewhere(const std::string& id) = 0;
  /// A static child of this file was stopped by hand.
  /// False: no file of this node declares it.
  virtual bool on_stopped_before(const ChildSpec& spec, std::uint64_t section, NodeId by) = 0;
  /// The spec hash of the static child of this id, if that child is stopped; else 0.
  virtual std::uint64_t stopped_section(const std::string& id) const = 0;
  /// All that the store had before this node came is known.
  virtual void on_store_read() = 0;
  /// Somebody waits to hear whether these live.
  virtual void on_looked_for(const std::vector<std::string>& ids) = 0;
  /// Whether this node may run any child now, as far as the others allow it.
  virtual bool runs_children() const = 0;
  virtual void on_store_reach(StoreReach reach) = 0;
  /// It has restarted, failed over or been restored, and may lack its last commits.
  virtual void on_store_rewound() = 0;
  /// About once a second, if it has format 2.
  virtual void on_store_counted(const store::Totals& totals) = 0;
};

class Durables {
 public:
  /// How long a change of a child, such as of its metadata, waits to be confirmed.
  static constexpr Duration kChangeTimeout = std::chrono::seconds(10);

  Durables(Context& context, Registry& registry, RegistrySync& registry_sync, const Membership& membership,
           Supervisor& supervisor, DurableEvents& events)
      : ctx_(context),
        registry_(registry),
        registry_sync_(registry_sync),
        membership_(membership),
        supervisor_(supervisor),
        events_(events) {}

  bool on() const { return !ctx_.identity.store.empty(); }
  bool lacks_store(NodeId member) const;
  /// All that the store had before this node came is known.
  bool knows_all() const { return read_ || !on(); }
  /// Of an id that the registry does not have. True: it may live all the same, and the store is asked.
  bool look_for(const std::string& id);
  /// Of such an id, too. True: its child was removed, and the store may still have it.
  bool may_have(const std::string& id) {
    return knows_all() &&
           (look_for(id) || for_others_.awaited.has(id) || unanswered_.erased_ids.contains(local_hash(id)));
  }
  /// The registry has every durable child that the store had at this time. If not, the store is polled. In a
  /// store outage, the members' registries count instead, if no member is missing and all have been pulled.
  bool has_polled_since(Time time);
  /// Of the store; 0: not known.
  std::uint32_t format() const { return format_; }
  /// The store has refused a save of this child or entity, because it has lost an earlier one.
  void note_conflict(const std::string& id);
  RecentStops& stopped() { return stopped_; }
  void list(std::vector<Concern>& out) const;
  /// What the store has kept waiting for long; empty: it answers.
  std::string silence() const;

  /// This node removes it, for good.
  void on_removing(const Child& child, Removal cause);
  /// The nodes that have polled the store lately, as of the last poll.
  const std::vector<NodeId>& alive() const { return alive_; }
  /// Removes a child whose first start has failed, unless it has saved anything. Only the store knows that:
  /// another node may run it as a replica, or may have taken it over in a network partition.
  void withdraw(const Child& child);
  bool is_withdrawing(const Uid& uid) const { return unanswered_.withdrawals.contains(uid); }
  /// Of a removed child whose worker runs here. True: its on_stop waits for the erasure, which the removing
  /// node may be slow to store. It does not wait for a silent store.
  bool erases_first(LocalChild& child);
  /// It is removed, by whichever node.
  void on_going(const Child& child);
  /// It goes on from its state as this one, which has another spec.
  void renew(const Child& child, const SpecRecord& heir);
  /// Somebody has changed its metadata.
  void on_edited(const Child& child) { store_edit(child, ctx_.now); }
  void on_child_changed(const Child& child);
  /// And the store does not have that yet.
  bool is_editing(const Uid& uid) const { return unanswered_.edits.contains(uid); }
  /// Removed, but not yet in the store: it might come back.
  bool is_erasing(const Uid& uid) const {
    return !unanswered_.erasures.empty() && unanswered_.erasures.contains(uid);
  }
  /// Some removed child may still be in the store.
  bool awaits_erasures() const { return !unanswered_.erasures.empty() || !for_others_.awaited.empty(); }
  /// A member without a store cannot write its edits, so each child's first owner does. It is called after
  /// the registry has applied the publication.
  void store_edits_of(NodeId member, const SpecDelta& delta);
  /// The store let its worker here not go on.
  void on_displaced(const LocalChild& child, const event::WorkerDown& down);
  /// They have one id, and the store keeps one of them. Who starts the other one is told; but perhaps nobody
  /// can start it any more.
  void judge_rivals(const Child& a, const Child& b);
  /// Another node runs it, lives, and is no member here: to claim the child would only displace that one, and
  /// so on.
  bool is_elsewhere(const Child& child) const;

  void on(const store::Look& look, const store::Look::Answer& news);
  void on(const store::Claim& claim, const store::Claim::Answer& answer);
  void on(const store::Erase& erase, const store::Status& answer);
  void on(const store::Renew& renew, const store::Status& answer);
  void on(const store::Edit& edit, const store::Edit::Answer& answer);
  void tick();
  Time next_deadline() const;

 private:
  static constexpr Duration kLookEvery = std::chrono::seconds(1);
  static constexpr Duration kPatience = std::chrono::seconds(3);
  /// A node that has ended counts as alive in the store for five seconds.
  static constexpr Duration kStranger = std::chrono::seconds(8);
  static constexpr Duration kSlow = std::chrono::seconds(1);

  bool is_silent() const { return asked_at_ != kNever && ctx_.now - asked_at_ >= kPatience; }
  bool may_lack_store(NodeId writer) const;
  const Child* find_owned(const Uid& uid) const;
  void judge_reach();
  void fence_reads();
  void note_refused(const std::vector<store::Refused>& refused);
  Concern refusal() const;
  void look();
  void on_withdrawn(const Uid& uid, store::Outcome outcome);
  void take(const store::Look::Answer& news);
  void see_strangers();
  void note_read(const store::Totals& totals);
  void see_claim(Child& child, const Generation& latest);
  void note_displaced(const Uid& uid, const Generation& latest);
  void erase(store::Erase request);
  void erase_for_remover(store::Erase request);
  void store_edit(const Child& child, Time asked_at);
  void store_edit_for_writer(const Child& child, Time asked_at);
  void store_missed_edits();
  void erase_without_worker();

  Context& ctx_;
  Registry& registry_;
  RegistrySync& registry_sync_;
  const Membership& membership_;
  Supervisor& supervisor_;
  DurableEvents& events_;
  std::uint64_t since_ = 0;  ///< the last change that was read
  bool read_ = false;        ///< all that was there before this node came
  std::optional<std::uint64_t> server_{};
  std::uint32_t format_ = 0;
  struct Conflicts {
    std::uint64_t count = 0;
    std::string last{};
    Time shown_until{};
  };
  Conflicts conflicts_{};
  std::uint32_t to_save_again_ = kNoNumber;  ///< where the supervisor goes on with that
  std::vector<store::Finding> findings_{};
  struct Due {
    Time look{};
    Time count{};  ///< the next poll that asks for totals
  };
  Due next_{};
  Time asked_at_ = kNever;        ///< what is not answered yet
  Time polled_at_ = Time::min();  ///< when the last poll was sent that has reported all
  Time steady_from_ = kNever;     ///< the store has answered ever since
  struct Slowest {
    Duration took{};
    Time at{};
  };
  Slowest slowest_{};                           ///< of its recent answers
  std::optional<std::uint32_t> fenced_upto_{};  ///< as to_save_again_, during a silence
  std::vector<store::Refused> refused_{};
  RecentStops stopped_{on()};
  StoreReach reach_ = StoreReach::unsure;
  std::vector<NodeId> alive_{};
  /// One that lives by the store's word and is not up here, or a member of which the store knows nothing.
  struct Stranger {
    Time since{};
    bool member = false;
    bool told = false;
  };
  std::map<NodeId, Stranger> strangers_{};
  std::map<Uid, std::string> unreadable_{};  ///< ids of living rows
  struct UnansweredWrites {
    std::set<Uid> erasures{};
    std::set<Uid> withdrawals{};
    /// The hashes of the ids of all erasures, also for other nodes. A poll overtakes one that the store
    /// refuses.
    std::multiset<std::uint64_t> erased_ids{};
    std::multimap<Uid, Time> edits{};  ///< and when each was sent
  };
  UnansweredWrites unanswered_{};
  /// What this node writes for members that have ended, or have no store.
  struct ForOthers {
    AwaitedErasures awaited{};
    ProxiedErasures erasures{};
    std::vector<SpecPtr> without_worker{};  ///< removed children that this node owns and does not run
    std::set<Uid> edits_to_check{};
    std::map<Uid, std::pair<std::uint64_t, NodeId>> stored_edits{};  ///< the last version and its writer
  };
  ForOthers for_others_{};
  Vacancies vacancies_{};
  std::set<Uid> judged_{};  ///< of judge_rivals()
  std::map<Uid, Generation> displaced_by_{};
};

}  // namespace processhub::protocol
