// MemberTable: all nodes that this one knows, each life of a name by itself. Ordered by name, then
// incarnation, so that the lives of a name stand side by side.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/membership/member.hpp"
#include "core/protocol/node_map.hpp"

namespace processhub::protocol {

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
  bool superseded(NodeId node) const;  ///< a later life of its name is known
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
