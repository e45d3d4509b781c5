// MemberTable: all nodes that this one knows, each life of a name by itself. Ordered by name, then
// incarnation, so that the lives of a name stand side by side.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/node_map.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

enum class Liveness : std::uint8_t { known, up, suspect, down, left };

/// What this node knows of another one, and whether it believes it up.
struct Member {
  MemberRecord record{};
  Liveness liveness = Liveness::known;
  Time last_heard{};     ///< anything from it, or a helper's report that it is alive
  Time suspect_until{};  ///< down at this time unless it answers
  Time probe_due{};      ///< while suspect: the next probes
  Time up_since{};
  Time down_since{};
  std::uint32_t own_side = 1;  ///< how many nodes this one was with, itself included, before it met that one
  bool refused = false;        ///< the suspicion began with a refused connection
  bool indirect = false;       ///< suspect here, but others reach it: its session is relayed
  NodeId told_by{};            ///< who last reported that it is up
  Heartbeat last{};            ///< its newest announcement
  bool announced = false;      ///< `last` is from the current session
  bool asks = false;           ///< came by a configured address: it wants to know who else there is
  bool is_outlived = false;    ///< another incarnation of its name has come up since
  bool accused = false;        ///< suspect only by another node's report, which the others have received too
  std::uint64_t share = 0;     ///< what it adds to the digest of the view; 0: not in it
  std::optional<std::uint64_t> counted_view{};  ///< as in AgreedView::views_
  std::vector<std::uint64_t> declares{};        ///< sent beside the record, because there are many
  bool declares_more = false;                   ///< the rest of those is on its way

  /// Its file has a static child with this hash of an id, or that is not known yet.
  bool may_declare(std::uint64_t id) const {
    const auto& sorted = declares.empty() ? record.declares : declares;
    return std::binary_search(sorted.begin(), sorted.end(), id) ||
           (declares_more && (sorted.empty() || id > sorted.back()));
  }
};

/// It is in the view.
inline bool is_up(const Member& member) {
  return member.liveness == Liveness::up || member.liveness == Liveness::suspect;
}

/// What the rest of the core does, and is asked for, when the view changes.
class MembershipEvents {
 public:
  virtual ~MembershipEvents() = default;
  virtual void on_member_up(NodeId node) = 0;
  virtual void on_member_gone(NodeId node, bool left) = 0;  ///< down or left
  virtual void on_given_up(NodeId node) = 0;                ///< it is expected no more; it may be no member
  virtual void on_suspicion() = 0;                          ///< a member became suspect, or is none any more
  /// A member, perhaps this node, is synced or leaves; the change of the view follows.
  virtual void on_status(NodeId node, MemberStatus status) = 0;
  virtual void on_view_changed() = 0;  ///< owners may differ now
  virtual void on_heartbeat(NodeId node, const Heartbeat& heartbeat) = 0;
  virtual Heartbeat own_heartbeat() = 0;  ///< table and spec parts filled in
  virtual void publish_heartbeat() = 0;   ///< as soon as the deltas before it are out
  virtual void gossip() = 0;              ///< show the digests to the next few members
  virtual void publish_news(const MemberNews& news) = 0;
  virtual bool synced_with(NodeId node) = 0;  ///< its snapshot is complete here
  virtual void terminate(const std::string& why) = 0;
};

class MemberTable {
 public:
  explicit MemberTable(const Context& context) : ctx_(context) { by_hash_[ctx_.self().hash()] = ctx_.self(); }

  NodeMap<Member>& all() { return members_; }
  const NodeMap<Member>& all() const { return members_; }
  Member* find(NodeId node);
  const Member* find(NodeId node) const;

  Member& learn(const MemberRecord& record);
  void forget(NodeId node);
  /// Drops earlier lives of names that nothing refers to any more; which they were.
  std::vector<NodeId> forget_superseded(const std::function<bool(NodeId)>& needed);

  bool is_up(NodeId node) const;  ///< in the view (self included)
  bool has_left(NodeId node) const;
  bool said_leave(NodeId node) const;
  /// A later incarnation of its name is known. After a clock has gone back, that one has a lower number.
  bool superseded(NodeId node) const;
  /// The life of this name that is up, if any.
  const Member* up_life_of(NodeId node) const;
  /// A member of the view can be reached there; none: no node.
  NodeId up_at(const std::string& router) const;
  bool publishes(const std::string& pub) const;
  std::vector<NodeId> up_peers() const;
  std::vector<NodeId> fresh_peers() const;
  std::optional<NodeId> find_hash(std::uint64_t node_hash) const;

 private:
  const Context& ctx_;
  NodeMap<Member> members_{};
  HashMap<std::uint64_t, NodeId> by_hash_{};
};

}  // namespace processhub::protocol
