// The small tables in which Durables tracks children that have ended or are being erased. Loop thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/time.hpp"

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

/// The ids that were stopped on this node, or finished here, in the last minutes. A durable child
/// whose start has crossed the stop of its parent is recognised by this, and ends too. Loop thread.
class RecentStops {
 public:
  static constexpr Duration kKept = std::chrono::minutes(10);

  explicit RecentStops(bool wanted) : wanted_(wanted) {}
  void add(std::string_view id, Time now) {
    if (!wanted_) return;
    expire(now);
    newer_.insert(local_hash(id));
  }
  /// A child of this id lives again.
  void remove(std::string_view id) {
    if (newer_.empty() && older_.empty()) return;
    newer_.erase(local_hash(id));
    older_.erase(local_hash(id));
  }
  bool contains(std::string_view id) const {
    return newer_.contains(local_hash(id)) || older_.contains(local_hash(id));
  }
  /// A stop has removed this child. Unlike its id, that is remembered when another child takes the id, but
  /// only for the latest stops.
  void add_child(const Uid& uid, Time now) {
    constexpr std::size_t kMostChildren = 50'000;
    expire(now);
    if (newer_children_.size() == kMostChildren) older_children_ = std::exchange(newer_children_, {});
    newer_children_.insert(uid.hash());
  }
  bool contains_parent_of(const SpecRecord& child) const {
    return child.parent_hash != 0 &&
           (newer_children_.contains(child.parent_hash) || older_children_.contains(child.parent_hash));
  }
  void expire(Time now) {
    if (now - since_ < kKept) return;
    older_ = std::exchange(newer_, {});
    older_children_ = std::exchange(newer_children_, {});
    since_ = now;
  }

 private:
  const bool wanted_;
  CompactSet<std::uint64_t> newer_{};
  CompactSet<std::uint64_t> older_{};
  HashSet<std::uint64_t> newer_children_{};
  HashSet<std::uint64_t> older_children_{};
  Time since_{};
};

/// Ids whose durable child has gone, until the store has reported all that it had by then. Another
/// child may have the id there: the heir of one whose file was edited, or a rival that won.
class Vacancies {
 public:
  void add(const std::string& id) { fresh_.insert(local_hash(id)); }
  /// Whether it is one. If so, `close` names it.
  bool seek(const std::string& id) {
    const auto hash = local_hash(id);
    if (!fresh_.contains(hash) && !asked_.contains(hash)) return false;
    sought_.insert(id);
    return true;
  }
  /// The store is asked: the answer counts for those that there are now.
  void on_look() {
    if (asked_.empty()) return asked_.swap(fresh_);
    asked_.insert(fresh_.begin(), fresh_.end());
    fresh_.clear();
  }
  /// It has reported all.
  std::vector<std::string> close() {
    asked_.clear();
    const auto sought = std::exchange(sought_, {});
    return {sought.begin(), sought.end()};
  }

 private:
  /// A stop may leave a million. Two ids of one hash cost a poll.
  using Hashes = HashSet<std::uint64_t>;

  Hashes fresh_{};
  Hashes asked_{};
  std::set<std::string> sought_{};
};

}  // namespace processhub::protocol
