// Families: children that belong to others, where nobody asks for a stop. (What a stop takes along is the
// business of Requests.) A crash ends those that crash with their parent, and what has lost its parent ends:
// it was started on one side while the parent was stopped on the other. A durable child ends only if this
// node has erased its parent.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/durable/change_feed.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/report.hpp"
#include "core/protocol/requests/requests.hpp"

namespace processhub::protocol {

class Families {
 public:
  Families(Context& context, Registry& registry, Requests& requests, ChangeFeed& feed)
      : ctx_(context), registry_(registry), requests_(requests), feed_(feed) {}

  /// The parent's active worker has thrown, or its node is lost.
  void on_crashed(const std::string& parent);
  /// For a node that cannot ask the store: the parents that are missing now may be durable, so their children
  /// do not end here until the parent has appeared.
  void await_missing_parents();
  /// These have become live.
  void on_inserted(const std::vector<std::string>& ids);
  /// These have ceased to be.
  void on_removed(const std::vector<std::string>& ids);
  void list(std::vector<Concern>& out) const;
  /// `knows_all`: nobody's news are missing here.
  void tick(bool knows_all);
  Time next_deadline() const { return lost_.empty() ? kNever : look_due_; }

 private:
  void end_if_parent_stopped(Slot slot);
  void note_lost(const std::string& parent, Time due);
  bool end_orphans(const std::string& parent);
  bool is_ours(const Child& child) const;

  Context& ctx_;
  Registry& registry_;
  Requests& requests_;
  ChangeFeed& feed_;
  std::map<std::string, Time> lost_{};  ///< parents that live children name and that do not live; when to act
  std::set<std::string> awaited_{};
  std::set<std::string> outliving_{};  ///< durable children that are stored with crashes_with_parent
  Time look_due_{kNever};
};

}  // namespace processhub::protocol
