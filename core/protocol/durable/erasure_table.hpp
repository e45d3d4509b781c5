// ErasureTable: one record for each durable child whose erasure this node has asked for or waits for, indexed
// by id. A record ends with its last fact. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/check.hpp"
#include "core/base/hash.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

/// The facts are independent: the node of a worker can await another node's erasure while it sends its own.
struct Erasure {
  std::uint64_t id_hash = 0;
  std::uint32_t unanswered = 0;  ///< requests; a poll overtakes one that the store refuses
  bool is_own = false;           ///< a stop or an on_stop on this node waits for an answer
  bool is_withdrawal = false;    ///< a start waits to learn whether the child has saved anything
  bool has_worker = false;       ///< it was sent for the child's worker here, which happens once
  /// Another node has removed the child, and may end before the store knows of that. Until the tombstone.
  SpecPtr awaited{};
  /// When the store answered the erasure that this node sent for another one; kNever: not yet. A poll may
  /// have had the tombstone before this node knew of the child, so only a later one shows that something was
  /// erased.
  std::optional<Time> proxied{};

  bool may_be_stored() const { return unanswered > 0 || awaited; }
  bool is_open() const { return is_own || awaited; }
  bool lingers() const { return has_worker || proxied; }
};

class ErasureTable {
 public:
  /// An empty record if there is none.
  const Erasure& of(const Uid& uid) const {
    static const Erasure kNone;
    const auto found = records_.find(uid);
    return found != records_.end() ? found->second : kNone;
  }
  /// The only way to change a record. It is created if there is none.
  template <class Change>
  void change(const Uid& uid, std::string_view id, Change change) {
    const auto record = records_.try_emplace(uid, Erasure{local_hash(id)}).first;
    const auto before = record->second;
    change(record->second);
    reindex(record, before);
  }
  bool may_be_stored(std::string_view id) const { return stored_ids_.contains(local_hash(id)); }
  bool any_open() const { return open_ > 0; }
  std::size_t size() const { return records_.size(); }

  void await(const SpecPtr& spec, Time now);
  /// True: this node has erased the child for another one.
  bool on_tombstone(const Uid& uid);
  /// After each poll: the awaited erasures that this node sends itself. While tombstones come, more likely
  /// follow.
  std::vector<SpecPtr> take_overdue(Time now);
  /// The store has reported all that it had at `asked_at`.
  void purge(Time asked_at, const std::function<bool(const Uid&)>& has_worker);

 private:
  using Records = std::map<Uid, Erasure>;
  void reindex(Records::iterator record, const Erasure& before);

  Records records_{};
  std::multiset<std::uint64_t> stored_ids_{};  ///< of the records that may_be_stored()
  std::set<Uid> lingering_{};                  ///< the records that purge() visits
  std::deque<std::pair<Time, Uid>> awaited_{};
  std::size_t open_ = 0;
  bool saw_tombstone_ = false;  ///< since take_overdue()
};

}  // namespace processhub::protocol
