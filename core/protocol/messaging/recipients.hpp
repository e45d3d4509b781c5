// Recipients: which instance of a child gets a message. Only those that run, on nodes that are up and take
// any.
#pragma once

#include <set>
#include <string>

#include "core/protocol/context.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/wire/call_messages.hpp"

namespace processhub::protocol {

class Recipients {
 public:
  Recipients(const Context& context, const Membership& membership) : ctx_(context), membership_(membership) {}

  /// Every instance answers: take the one on this node, if there is one.
  void prefer_local(bool prefer) { prefer_local_ = prefer; }
  bool prefers_local() const { return prefer_local_; }
  /// It runs nothing any more, whatever the tables say; until its session ends.
  void avoid(NodeId peer) { avoided_.insert(peer); }
  void on_session_end(NodeId peer) { avoided_.erase(peer); }

  /// It takes messages for the active instance.
  bool serves(const Entry& e) const { return e.role != Role::passive && answers(e); }
  /// It takes messages that are for it, whatever its role.
  bool answers(const Entry& e) const {
    return e.state == InstanceState::running && membership_.is_up(e.node) &&
           (avoided_.empty() || !avoided_.contains(e.node));
  }
  /// The active one with the highest generation. Null: there is none that runs.
  const Entry* active(const Child& child) const;
  /// For one node, or any. Null: none that runs.
  const Entry* named(const Target& to, const Child& child) const;
  /// The instance here is about to run, and `other` is only the older news: back there a message would be
  /// overtaken.
  bool starts_here(const Child& child, const Entry& other) const;
  /// Why the one on that node gets nothing. `child` may be null.
  std::string none_on(const std::string& node, const std::string& id, const Child* child) const;

 private:
  const Context& ctx_;
  const Membership& membership_;
  std::set<NodeId> avoided_{};
  bool prefer_local_ = false;
};

}  // namespace processhub::protocol
