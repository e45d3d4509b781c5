// Member: what this node knows of another one, and whether it believes it up.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/wire/messages.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

enum class Liveness : std::uint8_t { known, up, suspect, down, left };

struct Member {
  MemberRecord record{};
  Liveness liveness = Liveness::known;
  Time last_heard{};     ///< anything from it, or a helper's word that it lives
  Time suspect_until{};  ///< down at this time unless it answers
  Time probe_due{};      ///< while suspect: the next probes
  Time up_since{};
  Time down_since{};
  bool refused = false;     ///< the suspicion began with a refused connection
  bool indirect = false;    ///< suspect here, but others reach it: its session is relayed
  NodeId told_by{};         ///< who last said that it is up
  Heartbeat last{};         ///< its newest announcement
  bool announced = false;   ///< `last` is from this life of the session
  bool asks = false;        ///< came by a configured address: it wants to know who else there is
  bool forgotten = false;   ///< while it is down: an operator says that it does not come back
  bool accused = false;     ///< suspect only because somebody said so, who has told the others, too
  std::uint64_t share = 0;  ///< what it adds to the digest of the view; 0: not in it
  std::optional<std::uint64_t> counted_view{};  ///< as in AgreedView::views_
  std::vector<std::uint64_t> declares{};        ///< told beside the record, because there are many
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

}  // namespace processhub::protocol
