// Departure: how this node ends. It hands its children over, says farewell to those who still send it
// messages, says that it leaves, and waits a little for its last words to arrive. A node that must not go on
// ends at once.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/hub/commands.hpp"
#include "core/protocol/hub/unsent_output.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/messaging/call_router.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/quorum/quorum.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/requests/requests.hpp"
#include "core/protocol/topics/topics.hpp"

namespace processhub::protocol {

class Departure {
 public:
  Departure(Context& context, Links& links, Membership& membership, RegistrySync& registry_sync,
            Supervisor& supervisor, Quorum& quorum, Placement& placement, Requests& requests,
            CallRouter& calls, Topics& topics, Commands& commands);

  void on(const event::LeaveCluster& e);
  void on(NodeId from, const Farewell& m);
  void terminate(const std::string& why);
  /// Takes the next step once it is time for it.
  void check();
  Time next_deadline() const;

  bool leaving() const { return token_.has_value() || left_; }
  bool terminated() const { return terminated_; }
  /// It takes no commands any more.
  bool over() const { return terminated_ || said_; }

 private:
  bool must_join_first() const;
  bool nobody_stays() const;
  void notify_clients();
  void drop_unsent();
  void await_verdict();
  bool is_ready();
  bool has_stored_sends();
  bool has_passed_events();
  bool said_farewell();
  void answer_farewells();
  void end_rest();
  void say_leave();
  void end();

  Context& ctx_;
  Links& links_;
  Membership& membership_;
  RegistrySync& registry_sync_;
  Supervisor& supervisor_;
  Quorum& quorum_;
  Placement& placement_;
  Requests& requests_;
  CallRouter& calls_;
  Topics& topics_;
  Commands& commands_;
  UnsentOutput unsent_{ctx_, links_, topics_};
  Time clients_due_{kNever};  ///< some have not been notified, and may have fallen silent by then
  Time drop_at_{kNever};      ///< what is unsent, so that its reports have time to arrive
  std::optional<std::uint64_t> last_send_{};
  Time last_event_{kNever};
  std::optional<Token> token_{};
  Time began_{};
  Time until_{kNever};
  Time latest_{kNever};           ///< to which a silent member can put that off
  bool rest_ends_ = false;        ///< drain_timeout has passed
  Result<void> left_as_{};        ///< what leaving came to
  std::set<NodeId> farewells_{};  ///< that have not been answered
  std::set<NodeId> leavers_{};    ///< whose farewell this node has yet to answer
  Time farewell_until_{kNever};
  bool said_ = false;  ///< that it leaves
  bool left_ = false;
  bool terminated_ = false;
};

}  // namespace processhub::protocol
