// Durables: applies the store's change feed to the registry, so that durable children outlive all nodes. It
// also settles claims: which of two children has an id, and which node may run a child. What workers save
// goes to the store directly (core/worker/durable). Loop thread.
#pragma once

#include <map>
#include <set>

#include "core/protocol/durable/change_feed.hpp"
#include "core/protocol/durable/erasures.hpp"
#include "core/protocol/durable/metadata_writes.hpp"

namespace processhub::protocol {

class Durables {
 public:
  Durables(Context& context, Registry& registry, RegistrySync& registry_sync, const Membership& membership,
           Supervisor& supervisor, DurableEvents& events)
      : ctx_(context),
        registry_(registry),
        registry_sync_(registry_sync),
        membership_(membership),
        supervisor_(supervisor),
        events_(events) {}

  ChangeFeed& feed() { return feed_; }
  const ChangeFeed& feed() const { return feed_; }
  MetadataWrites& edits() { return edits_; }
  Erasures& erasures() { return erasures_; }
  const Erasures& erasures() const { return erasures_; }

  /// The child continues from its state as `successor`, which has another spec.
  void renew(const Child& child, const SpecRecord& successor);
  /// The store has refused a request of the child's worker on this node.
  void on_displaced(const LocalChild& child, const event::WorkerDown& down);
  /// Two children have one id, and the store keeps one of them. A node that starts the other is refused, but
  /// perhaps no node can start it any more.
  void judge_rivals(const Child& a, const Child& b);
  /// A node that is alive and no member here runs the child. A claim would only displace it there, and so on.
  bool is_elsewhere(const Child& child) const;

  void on(const store::Look& poll, const store::Look::Answer& answer);
  void on(const store::Claim& claim, const store::Claim::Answer& answer);
  void on(const store::Renew& renew, const store::Status& answer);
  void tick();
  Time next_deadline() const;

 private:
  void apply(const store::Look::Answer& answer);
  void see_claim(Child& child, const Generation& latest);
  void note_displaced(const Uid& uid, const Generation& latest);

  Context& ctx_;
  Registry& registry_;
  RegistrySync& registry_sync_;
  const Membership& membership_;
  Supervisor& supervisor_;
  DurableEvents& events_;
  ChangeFeed feed_{ctx_, registry_, registry_sync_, membership_, supervisor_, events_};
  MetadataWrites edits_{ctx_, registry_, registry_sync_, membership_, feed_, events_};
  Erasures erasures_{ctx_, registry_, registry_sync_, supervisor_, feed_, edits_, events_};
  std::set<Uid> judged_{};  ///< by judge_rivals()
  std::map<Uid, Generation> displaced_by_{};
};

}  // namespace processhub::protocol
