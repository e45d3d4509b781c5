// Erasures: erases removed durable children in the store, also for a node that has ended before it could.
// Loop thread.
#pragma once

#include <string>
#include <vector>

#include "core/protocol/durable/erasure_table.hpp"
#include "core/protocol/durable/metadata_writes.hpp"

namespace processhub::protocol {

class Erasures {
 public:
  Erasures(Context& context, Registry& registry, RegistrySync& registry_sync, Supervisor& supervisor,
           ChangeFeed& feed, MetadataWrites& edits, DurableEvents& events)
      : ctx_(context),
        registry_(registry),
        registry_sync_(registry_sync),
        supervisor_(supervisor),
        feed_(feed),
        edits_(edits),
        events_(events) {}

  /// This node removes the child.
  void on_removing(const Child& child, Removal cause);
  /// Any node has removed the child.
  void on_going(const Child& child);
  /// For a removed child whose worker runs here. True: its on_stop waits for the erasure, which the removing
  /// node may be slow to store. It does not wait for a silent store.
  bool erases_first(const LocalChild& child);
  /// Removes a child whose first start has failed, unless it has saved anything. Only the store knows that:
  /// another node may run it as a replica, or may have taken it over in a network partition.
  void withdraw(const Child& child);
  /// The store has a row of a removed child. Its remover may have ended before the store knew of that.
  void erase_for_remover(store::Erase request);
  void on(const store::Erase& erase, const store::Status& answer);

  /// The change feed has the tombstone. True: this node has erased the child for its remover.
  bool on_tombstone(const Uid& uid) { return table_.on_tombstone(uid); }
  /// The rows of a poll are applied. `is_complete`: the store has reported all that it had at `asked_at`.
  void on_polled(Time asked_at, bool is_complete);
  bool has_work() const { return !without_worker_.empty(); }
  void erase_without_worker();

  bool is_withdrawing(const Uid& uid) const { return table_.of(uid).is_withdrawal; }
  /// This node's erasure of the child has no answer yet, so the child might come back.
  bool is_erasing(const Uid& uid) const { return table_.of(uid).is_own; }
  /// For an id that the registry does not have. True: its child was removed, and the store may still have it.
  bool may_be_stored(const std::string& id) {
    return feed_.knows_all() && (feed_.look_for(id) || table_.may_be_stored(id));
  }
  /// Some removed child may still be in the store.
  bool any() const { return table_.any_open(); }

 private:
  void erase(store::Erase request);
  void on_withdrawn(const Uid& uid, store::Outcome outcome);
  void set(const Uid& uid, std::string_view id, bool Erasure::*fact, bool value) {
    table_.change(uid, id, [&](Erasure& erasure) { erasure.*fact = value; });
  }

  Context& ctx_;
  Registry& registry_;
  RegistrySync& registry_sync_;
  Supervisor& supervisor_;
  ChangeFeed& feed_;
  MetadataWrites& edits_;
  DurableEvents& events_;
  ErasureTable table_{};
  std::vector<SpecPtr> without_worker_{};  ///< removed children that this node owns and does not run
};

}  // namespace processhub::protocol
