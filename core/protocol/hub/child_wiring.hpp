// ChildWiring: passes what one part reports about a child to the parts that must react. It has no state. Loop
// thread.
#pragma once

#include <string>
#include <vector>

#include "core/protocol/hub/parts.hpp"

namespace processhub::protocol {

class ChildWiring final : public ChildEvents {
 public:
  explicit ChildWiring(Parts& hub) : hub_(hub) {}

  /// The first start of the child has failed, and no request waits for it.
  void on_start_unawaited(const Uid& uid, const std::string& why);
  void pass_on_cursor(const Child& child);

 private:
  // The parts call these through their own interfaces.
  // -- Registry::Listener
  void on_child_changed(Child& child) override;
  void on_child_going(const Child& child) override {
    if (child.has_rival()) hub_.calls.look_again(child.spec->spec.id);
    hub_.placement.on_child_going(child);
    hub_.requests.stopping().on_child_going(child);
    hub_.durables.erasures().on_going(child);
    hub_.registry_sync.saver().on_child_going(child);
    if (child.is_entity()) hub_.calls.look_again(child.spec->spec.id);
  }
  // -- RegistrySyncEvents
  void on_spec_added(Child& child) override {
    hub_.quarantine.on_spec_added(child);
    hub_.placement.on_spec_added(child);
  }
  void on_removing(const Child& child, Removal cause) override {
    hub_.durables.erasures().on_removing(child, cause);
  }
  void on_acknowledged(NodeId, std::uint64_t) override { hub_.requests.on_acknowledged(); }
  void on_static(const StaticValue& value) override { hub_.statics.merge(value); }
  std::vector<StaticValue> statics_after(const std::string& id, std::size_t most) override {
    return hub_.statics.values_after(id, most);
  }
  std::uint64_t static_digest() override { return hub_.statics.digest(); }
  std::uint64_t spec_digest() override { return hub_.own.announcer.spec_digest(); }
  void on_peer_complete(NodeId peer) override;
  // -- SupervisorEvents
  void on_running(const LocalChild& child) override;
  void on_stopped(const LocalChild& child, std::vector<PostedMessage> leftovers) override;
  void on_start_failed(const LocalChild& child, const std::string& why) override;
  void on_failed(const LocalChild& child, const std::string& why) override;
  void on_crashed(const LocalChild& child) override {
    if (child.role != Role::passive) hub_.families.on_crashed(child.spec->spec.id);
  }
  void on_finished(const LocalChild& child, bool erases) override;
  void on_undelivered(std::vector<PostedMessage> messages, const std::string& id) override;
  void on_displaced(const LocalChild& child, const event::WorkerDown& down) override {
    hub_.durables.on_displaced(child, down);
  }
  void on_frozen(const LocalChild& child, event::WorkerFrozen& frozen) override {
    hub_.handover.on_frozen(child, frozen);
  }
  void on_retired(const LocalChild& child) override { hub_.handover.on_retired(child); }
  void on_thawed(const LocalChild& child) override { hub_.topics.workers().on_worker_up(child.serial); }
  void on_restless(const LocalChild& child, const std::string& why) override;
  void on_freeze_failed(const LocalChild& child, const event::WorkerFrozen& answer) override {
    hub_.handover.on_freeze_failed(child, answer);
  }
  void on_prepared(const LocalChild& child) override { hub_.handover.on_prepared(child); }
  void on_prepare_failed(const LocalChild& child, const std::string& why, bool state_refused) override {
    hub_.handover.on_prepare_failed(child, why, state_refused);
  }
  void on_activating(effect::StartWorker& start) override { hub_.activations.on_activating(start); }
  void on_activation_down(const LocalChild& child, const event::WorkerDown& down) override {
    hub_.activations.on_down(child, down);
  }
  // -- ActivationEvents
  Uid new_uid() override { return hub_.requests.new_uid(); }
  void on_entity_ready(const std::string& id) override { hub_.calls.look_again(id); }
  // -- QuarantineEvents
  void on_quarantined(const Child& child) override;
  void on_mark_stopped(const std::string& id) override { hub_.statics.on_stopped(id); }
  void on_stopped_in_quarantine(Child& child) override;
  // -- HandoverEvents
  void on_handover_step(Child& child) override { hub_.placement.enqueue(child); }
  void on_preparing(const Uid& uid, NodeId from) override { hub_.topics.workers().on_preparing(uid, from); }
  void forward_held(const LocalChild& child, NodeId to) override {
    hub_.topics.workers().hand_over(child, to);
    hub_.calls.forward(child.spec->spec.id, to);
  }
  void on_stays(const Uid& uid) override { hub_.placement.on_stays(uid); }
  bool may_stay(const Uid& uid) const override { return hub_.placement.facts().may_stay(uid); }
  bool may_go_on(const Uid& uid) const override { return hub_.placement.facts().may_go_on(uid); }
  bool tables_current() override { return hub_.registry_sync.tables_current(); }
  // -- PlacementEvents
  void on_redistribution_begin() override { hub_.own.redistribution.begin(); }
  void on_redistribution_end() override;
  void remove_child(Child& child, Removal cause) override;
  bool on_becoming_active(const Child& child, bool has_crashed) override {
    if (!has_crashed) return true;
    const auto uid = child.uid;
    const bool is_restored = child.durable() || hub_.registry.restored_seen().contains(child.uid);
    const bool follows_full_stop = is_restored && child.entries().empty();
    if (!follows_full_stop) hub_.families.on_crashed(child.spec->spec.id);
    const auto* still = hub_.registry.find(uid);
    return still != nullptr && still->spec;
  }
  void on_durable_rivals(const Child& winner, const Child& loser) override {
    hub_.durables.judge_rivals(winner, loser);
  }
  bool runs_out_of_sight(const Child& child) const override { return hub_.durables.is_elsewhere(child); }
  bool delays_stop(LocalChild& child) override {
    return hub_.durables.erasures().erases_first(child) ||
           hub_.requests.stopping().holds_back(child.spec->spec.id);
  }
  bool stops_dependents_of(const std::string& parent) const override {
    return hub_.requests.stops_dependents_of(parent);
  }
  void on_failure_unheard(const LocalChild& child) override {
    on_start_unawaited(child.uid, *child.unstarted);
  }
  // -- DurableEvents
  void on_erase_answered(const Uid& uid) override;
  void on_edit_stored(const Uid& uid) override { hub_.requests.on_edit_stored(uid); }
  void on_erased_elsewhere(const std::string& id) override { hub_.statics.on_erased_elsewhere(id); }
  bool on_stopped_before(const ChildSpec& spec, std::uint64_t section, NodeId by) override {
    return hub_.statics.on_stopped_before(spec, section, by);
  }
  std::uint64_t stopped_section(const std::string& id) const override {
    return hub_.statics.stopped_section(id);
  }
  void on_store_read() override {
    hub_.own.settlement.note_change();
    hub_.statics.look_again();
  }
  void on_looked_for(const std::vector<std::string>& ids) override;
  bool runs_children() const override { return !hub_.quorum.lost(); }
  void on_store_reach(StoreReach reach) override {
    hub_.supervisor.set_store_lost(reach == StoreReach::lost);
    hub_.membership.set_store_reach(reach);
  }
  void on_store_rewound() override { hub_.activations.on_store_rewound(); }
  void on_store_counted(const store::Totals& totals) override {
    hub_.activations.on_store_counted();
    hub_.store_poll.on_counted(totals, hub_.durables.feed().format());
  }

  void mark_failed(const Uid& uid, const std::string& id, const std::string& why, bool is_tried_elsewhere);

  Parts& hub_;
};

}  // namespace processhub::protocol
