// Suspicions: the failure detector. Silence or a refused connection makes a suspect; probes, direct and
// through others, decide. Every node judges for itself.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/agreed_view.hpp"
#include "core/protocol/membership/member_table.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class SuspicionEvents {
 public:
  virtual ~SuspicionEvents() = default;
  /// The verdict: down, or it has left.
  virtual void on_gone(Member& member, bool left, const std::string& why) = 0;
  /// Its newest announcement came with the answer to a probe.
  virtual void on_told(NodeId node, const Heartbeat& heartbeat) = 0;
};

class Suspicions {
 public:
  Suspicions(Context& context, Links& links, MemberTable& members, const AgreedView& view,
             MembershipEvents& core, SuspicionEvents& events)
      : ctx_(context), links_(links), members_(members), view_(view), core_(core), events_(events) {}

  void on_heard(NodeId node);
  void on_published(NodeId node);
  void on_heard_through(NodeId node);
  void on_link_lost(NodeId node, bool refused);
  void on(NodeId from, const Probe& probe);
  void on(NodeId from, const ProbeReply& reply);

  void suspect(Member& member, bool refused);
  /// The number of the probe.
  std::uint64_t send_probe(NodeId node);
  /// Those that asked for help with it are told.
  void answer_helpers(NodeId target, Verdict verdict);

  /// It has no session.
  void watch(NodeId node) { watched_.insert(node); }
  void watch_no_more(NodeId node) { watched_.erase(node); }
  /// After a stall nothing heard so far counts.
  void forgive();

  void note_due(Time due) { due_ = std::min(due_, due); }
  Time next_deadline() const { return due_; }
  void check();

 private:
  struct PendingProbe {
    NodeId asker{};
    NodeId target{};
    std::uint64_t nonce = 0;
    Time until{};
  };
  bool blocked(NodeId node) const;
  bool silent(const Member& member) const;
  std::vector<NodeId> worth_watching() const;
  void probe(Member& member);
  void ask_helpers(const Member& member);
  void still_alive(Member& member);
  void clear(Member& member);
  void check_silence();
  Time find_due() const;

  Context& ctx_;
  Links& links_;
  MemberTable& members_;
  const AgreedView& view_;
  MembershipEvents& core_;
  SuspicionEvents& events_;
  std::set<NodeId> watched_{};  ///< suspects, and members without a session
  std::vector<PendingProbe> helping_{};
  std::uint64_t last_probe_ = 0;
  Time due_{};  ///< somebody may have been silent for too long, not before
};

}  // namespace processhub::protocol
