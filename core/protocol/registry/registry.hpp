// Registry: specs joined with tables, the data every other part looks at. It stores and indexes facts, keeps
// their digests, and remembers which ids changed; it decides nothing. Children sit in numbered slots:
// iteration goes by slot, never by hash.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/base/indexes.hpp"
#include "core/protocol/node_map.hpp"
#include "core/protocol/published.hpp"
#include "core/protocol/registry/change_log.hpp"
#include "core/protocol/registry/seen_set.hpp"
#include "core/protocol/registry/standing.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

using Slot = std::uint32_t;
inline constexpr Slot kNoSlot = kNoNumber;

/// Every node keeps one for each child of the cluster, so its size counts.
struct Child {
  Slot slot = kNoSlot;           ///< kNoSlot: free
  Slot loser = kNoSlot;          ///< the next live child of the same id, if the id was started more than once
  std::uint32_t op = 0;          ///< the open start or stop of this node that waits for it; 0: none
  bool heard_late : 1 = false;   ///< from a snapshot, or while this node ran nothing: others may have gone on
  bool queued : 1 = false;       ///< in Placement's queue
  bool waiting : 1 = false;      ///< in Placement's list of what cannot be decided yet
  bool changed : 1 = false;      ///< in the list of registry changes
  bool loses : 1 = false;        ///< a live child of the same id wins over it
  bool counted : 1 = false;      ///< its owners are, as children that they have
  bool placed_anew : 1 = false;  ///< where somebody wants it has changed: its owners are to be found again
  bool held_up : 1 = false;      ///< comes here when fewer others do
  bool unsaved : 1 = false;      ///< in RegistrySaver's list of changes
  Uid uid{};
  SpecPtr spec{};  ///< null: removed, or its spec is still on the way
  Rare<SpecValue> value{};
  StandingPool::Ref standing{};  ///< changed by Registry only
  std::uint64_t serial = 0;      ///< of the worker, if there is one entry; it would make each standing unique

  bool durable() const { return spec && spec->spec.kind->durable; }
  /// The activation of an entity. It runs on the origin of its uid, and has no owners.
  bool is_entity() const { return spec && spec->spec.kind->entity; }
  /// Another live child has the same id.
  bool has_rival() const { return loses || loser != kNoSlot; }
  const SmallVector<Entry, 2>& entries() const { return standing->entries; }
  const SmallVector<NodeId, 2>& owners() const { return standing->owners; }
  bool has_owner(NodeId node) const {
    return std::find(owners().begin(), owners().end(), node) != owners().end();
  }
  /// Valid until the child changes.
  const Entry* entry_of(NodeId node) const;
  /// Of the instances that fit(entry), the one with the highest generation; null if none does.
  template <class Fits>
  const Entry* latest(Fits fits) const {
    const Entry* best = nullptr;
    for (const auto& e : entries())
      if (fits(e) && (best == nullptr || best->generation() < e.generation())) best = &e;
    return best;
  }
  WorkerRef worker(const Entry& entry) const {
    return {entry.node, entries().size() == 1 ? serial : entry.serial};
  }
  /// Where it was placed at first, or since, best first.
  std::span<const NodeId> placed() const;
  std::uint64_t highest_epoch() const;
  /// For a reader that does not get its rows.
  SpecPtr spec_with_highest_epoch() const;
  /// No instance is of a later epoch. One that is only reserved, or came to nothing, is no instance.
  bool ran_last(const Entry& entry) const;
};

/// The children that have a name in common.
using SlotsByName = std::map<std::string, CompactSet<Slot>, std::less<>>;

/// The head of one node's table.
struct Table {
  std::uint64_t version = 0;
  std::uint64_t digest = 0;
  std::uint64_t listed = 0;
  CompactSet<Slot> rows{};         ///< the children that have one
  CompactSet<Slot> unconfirmed{};  ///< of these: not met yet in the copy that is being taken
  ChangeLog log{};                 ///< for "newer than v"
};

class Registry {
 public:
  /// What other parts want to be told; called inside the mutators.
  struct Listener {
    virtual ~Listener() = default;
    virtual void on_child_changed(Child& child) = 0;
    /// Its spec is about to go.
    virtual void on_child_going(const Child&) {}
  };

  /// `standings`: shared with other registries that the same thread uses; none: its own.
  explicit Registry(Listener& listener, NodeId self = {}, std::shared_ptr<StandingPool> standings = {})
      : listener_(&listener),
        self_(self),
        standings_(standings ? std::move(standings) : std::make_shared<StandingPool>()) {}
  Registry(const Registry&) = delete;
  Registry& operator=(const Registry&) = delete;

  // -- look-up
  Child* find(const Uid& uid);
  Child* at(Slot slot) {
    return slot < slots_.end() && slots_[slot].slot != kNoSlot ? &slots_[slot] : nullptr;
  }
  Slot slot_end() const { return slots_.end(); }
  /// The live uid that wins under this id; null if none.
  Child* winner(std::string_view id);
  /// It is looked for soon.
  void expect(std::string_view id) const { by_id_.prefetch(id); }
  /// All live children under an id, winner first.
  SmallVector<Slot, 2> all_of(std::string_view id) const;
  std::size_t live_count() const { return live_; }
  /// The live children that name this one as their parent, in order of slot: at most so many, from a slot on.
  std::vector<Slot> children_of(std::string_view parent, Slot from = 0, std::size_t most = kNoSlot) const;
  /// Ids that live children name as their parent.
  const SlotsByName& parents() const { return by_parent_; }
  /// The live children with this tag, in order of slot. Only for the empty one it looks at all.
  std::vector<Slot> tagged(std::string_view tag) const;

  // -- specs
  const SeenSet& seen() const { return seen_; }
  void merge_seen(const std::vector<SeenDots>& seen) { seen_.merge(seen); }
  /// The dots that this node or a peer has read from a `registry_file`. An ordinary child with such a dot is
  /// live here or has been removed. They say nothing about other children, because the file leaves those out.
  const SeenSet& restored_seen() const { return restored_seen_; }
  void merge_restored_seen(const std::vector<SeenDots>& seen) { restored_seen_.merge(seen); }
  /// False if the uid was seen before (nothing changes then but the epoch floor).
  bool add_spec(SpecPtr spec);
  /// Also covers the dot of a uid never seen.
  void remove_spec(const Uid& uid);
  /// True if `value` is newer than what is known.
  bool merge_value(const Uid& uid, const SpecValue& value);
  /// The first live child that has a value, from a slot on; null if none has.
  const Child* next_with_value(Slot from) const;
  std::uint64_t spec_digest() const { return spec_sum_ + seen_.digest(); }
  /// The uids of all live children.
  std::vector<LiveDots> live_dots() const;

  // -- tables
  Table& table(NodeId node);
  std::uint64_t table_version(NodeId node) const {
    const auto found = tables_.find(node);
    return found != tables_.end() ? found->second.version : 0;
  }
  const NodeMap<Table>& tables() const { return tables_; }
  /// Writes one row of `node`'s table as part of `version`; the caller moves the table's own version when the
  /// change is complete. A released row with epoch 0 erases.
  void put_row(NodeId node, const TableRow& row, std::uint64_t version);
  void put_rows(NodeId node, const std::vector<TableRow>& rows, std::uint64_t version);
  /// A copy of the whole table comes in parts, by put_rows(). Until its end the version is 0.
  void begin_copy(NodeId node, std::uint64_t version);
  /// What was not in it goes, at most so many rows. True: that was all, and the caller moves the table's
  /// version.
  bool end_copy(NodeId node, std::uint64_t version, std::size_t most = kNoSlot);
  /// The current row, or an erased one.
  TableRow row(NodeId node, const Uid& uid);
  /// The children that it has a row of, in order of slot: at most so many, from a slot on, which moves behind
  /// them.
  std::vector<Uid> rows_of(NodeId node, Slot& from, std::size_t most) const;
  /// The listener and readers are told of them again: a slice now, the others by retell().
  void touch_rows(NodeId node);
  /// The next slice. True: some have yet to be told.
  bool retell();
  /// Forgets the first `most` rows of a node that is not up, and its table with the last one. True: it is
  /// gone.
  bool drop_table(NodeId node, std::size_t most = kNoSlot);

  void set_owners(Child& child, const std::vector<NodeId>& owners);
  /// An epoch that was heard of or reserved.
  void note_epoch(Child& child, std::uint64_t epoch);

  /// Forgets a child that nobody refers to any more: no spec, no rows, no open request.
  void release_if_empty(Child& child);

  // -- what readers on other threads are told
  void touch(Child& child);
  /// Ids that became live, and that ceased to be, since the last call.
  std::vector<std::string> take_inserted() { return std::exchange(inserted_, {}); }
  std::vector<std::string> take_removed() { return std::exchange(removed_, {}); }
  /// Records say where children were placed.
  void tell_places(bool tell) { tells_places_ = tell; }
  std::vector<RegistryChange> take_changes(const std::function<bool(NodeId)>& is_up);

 private:
  struct ById {
    const Slab<Child>* slots;
    std::string_view key_at(Slot slot) const { return (*slots)[slot].spec->spec.id; }
    std::size_t hash_at(Slot slot) const { return hash(key_at(slot)); }
    std::size_t hash(std::string_view id) const { return local_hash(id); }
  };

  Child& slot_for(const Uid& uid);
  template <class Edit>
  void change(Child& child, const Edit& edit);
  void drop_row(Child& child, NodeId node);
  static std::size_t log_length(const Table& table, bool own);
  void index_id(Child& child);
  void unindex_id(Child& child);
  static void unindex(SlotsByName& index, const std::string& name, Slot slot);
  ChildRecord record_of(const Child& child, const std::function<bool(NodeId)>& is_up) const;

  Listener* listener_;
  NodeId self_;
  std::shared_ptr<StandingPool> standings_;  ///< outlives the children
  Slab<Child> slots_{};
  UidIndex by_uid_{};
  NumberIndex<std::string_view, ById> by_id_{ById{&slots_}};  ///< the winner of each id
  SlotsByName by_parent_{};
  SlotsByName by_tag_{};
  CompactSet<Slot> with_value_{};
  SeenSet seen_{};
  SeenSet restored_seen_{};
  std::map<NodeId, NumberRanges> live_dots_{};
  NodeMap<Table> tables_{};
  std::pair<NodeId, Table*> recent_table_{};  ///< rows come many of one table at once
  Slot recent_winner_ = kNoSlot;              ///< a message asks for its child several times
  std::uint64_t spec_sum_ = 0;
  std::size_t live_ = 0;
  bool tells_places_ = false;
  std::vector<Slot> changed_{};
  std::map<NodeId, Slot> retold_{};      ///< whose rows are to be told of again, from which slot on
  std::vector<std::string> gone_ids_{};  ///< of removed children, since the last take_changes
  std::vector<std::string> inserted_{};
  std::vector<std::string> removed_{};
};

}  // namespace processhub::protocol
