// Followers: keeps the passive instances of durable children at the record that the store has. The node of
// the active one sends each record when it is saved. Where one may not have come, it says so, and the other
// node reads the store: so nobody keeps records for a peer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/store/store.hpp"

namespace processhub::protocol {

class Followers {
 public:
  Followers(Context& context, Registry& registry, Links& links, Supervisor& supervisor)
      : ctx_(context), registry_(registry), links_(links), supervisor_(supervisor) {}

  // -- where the active instance is
  void on_saved(const event::Saved& save);
  /// A passive instance may be new, or the active one.
  void on_child_changed(const Child& child);
  /// What was sent in an earlier session may be lost.
  void on_session_up(NodeId peer);
  void on_left(NodeId peer) { followed_by_.erase(peer); }
  void flush();

  // -- where a passive one is
  void on(const RecordSaved& saved);
  void on(const RecordsMissed& missed);
  void on_read(const store::Read& read, const store::Read::Answer& answer);

 private:
  /// A longer one would hold up calls on the link.
  static constexpr std::size_t kLongestSent = 64 * 1024;

  const LocalChild* follower(const Uid& uid);
  void ask_store(const std::string& id);

  Context& ctx_;
  Registry& registry_;
  Links& links_;
  Supervisor& supervisor_;
  std::set<NodeId> followed_by_{};
  std::map<NodeId, std::set<Uid>> missed_{};  ///< to be said at the end of the turn
  std::map<std::string, bool> reading_{};     ///< by id; true: once more, for it was saved since
};

}  // namespace processhub::protocol
