// JoinRequests: clusters that meet because somebody says so, a seed at run time. Answered when both agree who
// they are.
#pragma once

#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/links/seeds.hpp"
#include "core/protocol/membership/agreed_view.hpp"
#include "core/protocol/membership/member_table.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class JoinRequests {
 public:
  JoinRequests(Context& context, Links& links, Seeds& seeds, const MemberTable& members,
               const AgreedView& view, MembershipEvents& events)
      : ctx_(context), links_(links), seeds_(seeds), members_(members), view_(view), events_(events) {}

  void join(const event::JoinCluster& request, const MemberRecord& self);
  void on_seed_answered(const std::string& seed, NodeId node);
  /// False: nobody has asked to join there.
  bool on_refused(const Refusal& refusal, const std::string& seed);
  void on_own_endpoint(const std::string& endpoint);
  void check();
  Time next_deadline() const;

 private:
  struct Join {
    Token token = 0;
    std::string endpoint{};
    Time until{};
    bool fresh = false;  ///< it was no seed before
    NodeId met{};        ///< who answered there
  };
  void end(const Join& join, const Result<void>& how);

  Context& ctx_;
  Links& links_;
  Seeds& seeds_;
  const MemberTable& members_;
  const AgreedView& view_;
  MembershipEvents& events_;
  std::vector<Join> open_{};
};

}  // namespace processhub::protocol
