// RouteDrains: what this node has sent to a child must not be overtaken when the child has moved. The
// previous route is drained before the new one is used: a question goes over the former node, behind all
// earlier messages, and is answered where the child runs. Until then new messages wait.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/base/recent_map.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/messaging/call_token.hpp"
#include "core/protocol/messaging/ready_children.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class RouteDrains {
 public:
  RouteDrains(Context& context, Links& links, ReadyChildren& ready)
      : ctx_(context), links_(links), ready_(ready) {}

  /// True: the next message may go to `to`. Else it waits until the way is drained.
  bool keeps_order(const Child& child, NodeId to);
  /// The same for an entity, which outlives its activations.
  bool keeps_order(const std::string& entity, NodeId to);
  /// A node that may still have earlier messages of a sender that has come here.
  struct Former {
    NodeId node{};
    /// They may wait among that node's own messages, because they are a worker's. Those of a client can only
    /// be in the child's mailbox.
    bool has_sent_them = false;
    bool operator==(const Former&) const = default;
  };
  void inherit(const std::string& id, Former former);
  /// Inherits the route over each node that the child leaves. `active`: its instance that serves, if any.
  void note_move(const Child& child, const Entry* active);
  /// Makes that node inherit the route over this one.
  void announce(const std::string& id, NodeId to);
  bool contains(const std::string& id) const { return drains_.contains(id); }
  /// This node has sent it something, or has inherited a route to it.
  bool knows_way(const Child& child) const;

  void on_answer(CallToken token);
  void on_session_end(NodeId peer);
  /// Asks again where no answer came.
  void tick();
  Time next_deadline() const;

 private:
  static constexpr Duration kTrailCold = std::chrono::seconds(10);  ///< nothing is on its way any more
  /// Where this node's own messages for a child went last.
  struct Trail {
    NodeId node{};
    Time when{};
  };
  struct Drain {
    Former via{};
    Token token = 0;
    Time until{};  ///< then it is asked again
    Time since{};
  };
  using All = std::map<std::string, Drain>;

  bool follow(const std::string& id, Trail& trail, NodeId to);
  bool begins_drain(const std::string& id, Former former, NodeId to);
  bool begins_inherited_drain(const std::string& id, NodeId to);
  bool ask(All::iterator asked);
  void ask_again(All::iterator drain);
  void end(All::iterator drain);

  Context& ctx_;
  Links& links_;
  ReadyChildren& ready_;
  std::vector<Trail> trails_{};                                ///< by slot
  RecentMap<std::uint64_t, Trail> entity_trails_{kTrailCold};  ///< by the hash of the id
  All drains_{};                                               ///< by id
  HashMap<Token, All::iterator> by_token_{};
  std::uint32_t questions_ = 0;
  RecentMap<std::uint64_t, std::vector<Former>> inherited_{kTrailCold};  ///< by the hash of the id
};

}  // namespace processhub::protocol
