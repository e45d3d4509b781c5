// Erasures: erases removed durable children in the store, also for a node that has ended before it could.
// Loop thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/durable/metadata_writes.hpp"

namespace processhub::protocol {

/// Durable children that another node has removed, until the store says that they are erased.
/// That node may end before the store knows of it. The row would then keep the id, and start the child
/// again when all nodes have ended.
class AwaitedErasures {
 public:
  void add(const SpecPtr& spec, Time now) {
    if (specs_.emplace(spec->uid, spec).second) ids_.insert(spec->spec.id);
    order_.emplace_back(now, spec->uid);
  }
  void on_erased(const Uid& uid) {
    if (const auto found = specs_.find(uid); found != specs_.end()) take(found);
    under_way_ = true;
  }
  bool has(std::string_view id) const { return ids_.contains(id); }
  bool contains(const Uid& uid) const { return specs_.contains(uid); }
  bool empty() const { return specs_.empty(); }
  /// After each look: those that this node erases itself. While erasures come, the others likely follow.
  std::vector<SpecPtr> take_overdue(Time now) {
    const auto patience = std::exchange(under_way_, false) ? kWhileOthersCome : kPatience;
    std::vector<SpecPtr> overdue;
    for (std::size_t n = 0; n < kAtOnce && !order_.empty(); ++n, order_.pop_front()) {
      const auto& [since, uid] = order_.front();
      const auto found = specs_.find(uid);
      if (found == specs_.end()) continue;
      if (now - since < patience) break;
      overdue.push_back(take(found));
    }
    return overdue;
  }

 private:
  static constexpr Duration kPatience = std::chrono::milliseconds(500);
  static constexpr Duration kWhileOthersCome = std::chrono::minutes(1);
  static constexpr std::size_t kAtOnce = 2'000;  ///< more than a poll returns

  SpecPtr take(std::map<Uid, SpecPtr>::iterator found) {
    const auto& id = found->second->spec.id;
    auto own = ids_.lower_bound(id);
    while (own->data() != id.data()) ++own;
    ids_.erase(own);
    return std::move(specs_.extract(found).mapped());
  }

  std::map<Uid, SpecPtr> specs_{};
  std::multiset<std::string_view> ids_{};  ///< of these, which keep them
  std::deque<std::pair<Time, Uid>> order_{};
  bool under_way_ = false;
};

/// Erasures that this node has asked for in place of another node. A poll may have reported the tombstone
/// before this node knew of the child, so only a later one shows that something was erased.
class ProxiedErasures {
 public:
  void on_asked(const Uid& uid) { answered_at_[uid] = kNever; }
  void on_answered(const Uid& uid, Time now) {
    if (const auto found = answered_at_.find(uid); found != answered_at_.end()) found->second = now;
  }
  bool take(const Uid& uid) { return answered_at_.erase(uid) != 0; }
  /// The store has reported all that it had at that time.
  void on_polled(Time asked_at) {
    std::erase_if(answered_at_, [asked_at](const auto& one) { return one.second < asked_at; });
  }

 private:
  std::map<Uid, Time> answered_at_{};
};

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
  bool erases_first(LocalChild& child);
  /// Removes a child whose first start has failed, unless it has saved anything. Only the store knows that:
  /// another node may run it as a replica, or may have taken it over in a network partition.
  void withdraw(const Child& child);
  /// The store has a row of a removed child. Its remover may have ended before the store knew of that.
  void erase_for_remover(store::Erase request);
  void on(const store::Erase& erase, const store::Status& answer);

  /// The change feed has the tombstone. True: this node has erased the child for its remover.
  bool on_tombstone(const Uid& uid);
  /// The rows of a poll are applied. `is_complete`: the store has reported all that it had at `asked_at`.
  void on_polled(Time asked_at, bool is_complete);
  bool has_work() const { return !without_worker_.empty(); }
  void erase_without_worker();

  bool is_withdrawing(const Uid& uid) const { return withdrawals_.contains(uid); }
  /// This node's erasure of the child has no answer yet, so the child might come back.
  bool is_erasing(const Uid& uid) const { return !own_.empty() && own_.contains(uid); }
  /// For an id that the registry does not have. True: its child was removed, and the store may still have it.
  bool may_be_stored(const std::string& id) {
    return feed_.knows_all() &&
           (feed_.look_for(id) || awaited_.has(id) || unanswered_ids_.contains(local_hash(id)));
  }
  /// Some removed child may still be in the store.
  bool any() const { return !own_.empty() || !awaited_.empty(); }

 private:
  void erase(store::Erase request);
  void on_withdrawn(const Uid& uid, store::Outcome outcome);

  Context& ctx_;
  Registry& registry_;
  RegistrySync& registry_sync_;
  Supervisor& supervisor_;
  ChangeFeed& feed_;
  MetadataWrites& edits_;
  DurableEvents& events_;
  std::set<Uid> own_{};
  std::set<Uid> withdrawals_{};
  /// The hashes of the ids of all requests. A poll overtakes an erasure that the store refuses.
  std::multiset<std::uint64_t> unanswered_ids_{};
  AwaitedErasures awaited_{};
  ProxiedErasures proxied_{};
  std::vector<SpecPtr> without_worker_{};  ///< removed children that this node owns and does not run
};

}  // namespace processhub::protocol
