// MetadataWrites: stores changes of the metadata of durable children, also those that a member without a
// store has made. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "core/protocol/durable/change_feed.hpp"

namespace processhub::protocol {

/// How long a change of a child, such as of its metadata, waits to be confirmed.
inline constexpr Duration kChangeTimeout = std::chrono::seconds(10);

/// The spec as the store keeps it, with the metadata that the child has now.
std::shared_ptr<const Bytes> current_spec(const Child& child);
/// Null unless the child lives and `node` is its first owner.
const Child* find_owned(Registry& registry, const Uid& uid, NodeId node);

class MetadataWrites {
 public:
  MetadataWrites(Context& context, Registry& registry, RegistrySync& registry_sync,
                 const Membership& membership, const ChangeFeed& feed, DurableEvents& events)
      : ctx_(context),
        registry_(registry),
        registry_sync_(registry_sync),
        membership_(membership),
        feed_(feed),
        events_(events) {}

  /// A user of this node has changed the child's metadata.
  void on_edited(const Child& child) { store_edit(child, ctx_.now); }
  /// Replaces the spec in the child's row.
  void write(const Uid& uid, std::shared_ptr<const Bytes> spec, Time asked_at);
  /// The store has not answered a change of this child yet.
  bool is_editing(const Uid& uid) const { return unanswered_.contains(uid); }
  void on(const store::Edit& edit, const store::Edit::Answer& answer);

  /// A member without a store cannot write its edits, so each child's first owner does.
  void on_child_changed(const Child& child);
  /// After the registry has applied the member's publication: its edits are fresh.
  void on_published(NodeId member, const SpecDelta& delta);
  void on_going(const Child& child) { stored_for_others_.erase(child.uid); }
  bool has_work() const { return !to_check_.empty(); }
  void store_edits_of_others();

 private:
  bool may_lack_store(NodeId writer) const;
  void store_edit(const Child& child, Time asked_at);

  Context& ctx_;
  Registry& registry_;
  RegistrySync& registry_sync_;
  const Membership& membership_;
  const ChangeFeed& feed_;
  DurableEvents& events_;
  std::multimap<Uid, Time> unanswered_{};  ///< when each edit was asked for
  std::map<Uid, Time> to_check_{};         ///< edits of members without a store, and when they were made
  std::map<Uid, std::pair<std::uint64_t, NodeId>> stored_for_others_{};  ///< the last version and its writer
};

}  // namespace processhub::protocol
