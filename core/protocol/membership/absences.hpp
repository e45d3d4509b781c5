// Absences: whether a node that is not up is expected to return, or is gone. A node is gone when it was
// forgotten, when another has superseded it, or some time after it has left gracefully. A node that has
// crashed is expected for ever. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "core/protocol/membership/member_table.hpp"

namespace processhub::protocol {

/// Its name was not chosen by its operator, so it stands for nothing but the address.
bool has_default_name(const MemberRecord& record);

class Absences {
 public:
  /// A node that has left gracefully is expected for so many times purge_interval.
  static constexpr int kIntervalsAfterLeave = 8;

  Absences(const Context& context, const MemberTable& members) : ctx_(context), members_(members) {}

  /// False for a node that is up, and for one of which nothing is known.
  bool is_gone(NodeId node) const { return gone_since(node) <= ctx_.now; }
  /// An incarnation of this name is gone, and none is up or expected.
  bool is_name_gone(std::string_view name) const;
  /// It is superseded by its own name, or was gone at the last purge(), so member lists omit it.
  bool is_unlisted(NodeId node) const;
  /// The absent incarnations of this name that are not gone.
  std::vector<NodeId> expected(std::string_view name) const;
  /// Rises whenever take_gone() has returned a node.
  std::uint64_t changes() const { return changes_; }

  /// It is down, or something that is stored refers to it. It need not be a member.
  void expect(NodeId node);
  void on_left(NodeId node);
  void on_up(NodeId node) { absent_.erase(node); }
  /// It is gone from now on. False: it is up, or was gone before.
  bool give_up(NodeId node);
  /// The absent members with a default name whose address another node has by now.
  std::vector<NodeId> find_superseded() const;
  /// The nodes that have become gone since the last call.
  std::vector<NodeId> take_gone();
  /// True: more nodes are unlisted.
  bool purge();
  Time next_deadline() const { return due_; }

 private:
  struct Absence {
    Time gone_at = kNever;
    bool is_reported = false;
    bool is_unlisted = false;
  };
  Duration patience_after_leave() const {
    return kIntervalsAfterLeave * Duration(ctx_.config.purge_interval);
  }
  Time gone_since(NodeId node) const;
  void set_gone_at(NodeId node, Time when);

  const Context& ctx_;
  const MemberTable& members_;
  std::map<NodeId, Absence> absent_{};
  Time due_ = kNever;
  std::uint64_t changes_ = 0;
};

}  // namespace processhub::protocol
