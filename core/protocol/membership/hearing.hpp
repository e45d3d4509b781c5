// Hearing: whose publications arrive here by themselves. A firewall may let through the port of the sessions
// alone, or a node may tell a wrong address: then its publications come over the session, too, as long as
// they are asked for.
#pragma once

#include <cstdint>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/node_map.hpp"

namespace processhub::protocol {

struct Concern;

class Hearing {
 public:
  Hearing(Context& context, Links& links, Membership& membership)
      : ctx_(context), links_(links), membership_(membership) {}

  /// A publication came by itself.
  void on_published(NodeId from, std::uint64_t number);
  void on_session_end(NodeId peer);
  /// This process was away, and could hear nobody.
  void forgive() { since_ = ctx_.now; }
  void tick();
  Time next_deadline() const { return membership_.up_count() > 1 ? due_ : kNever; }
  void list(std::vector<Concern>& out) const;
  std::size_t unheard() const;

 private:
  struct Peer {
    Time heard{};            ///< when the last one came by itself
    std::uint64_t upto = 0;  ///< the highest number of these, or of those from before it was listened to
    Time behind = kNever;    ///< since when it has said that there are more
    bool asked = false;      ///< for copies
  };
  Duration patience() const;
  bool misses(const Member& member, Peer& peer) const;

  Context& ctx_;
  Links& links_;
  Membership& membership_;
  NodeMap<Peer> peers_{};
  Time since_{};  ///< silence before that proves nothing
  Time due_{};
};

}  // namespace processhub::protocol
