// Announcer: what this node tells all others of itself, and when. Its heartbeat says what it knows as a few
// digests and numbers.
#pragma once

#include <cstdint>

#include "core/protocol/context.hpp"
#include "core/protocol/hub/maintenance.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/requests/static_children.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class Announcer {
 public:
  Announcer(Context& context, const Registry& registry, Links& links, Publications& publications,
            Membership& membership, RegistrySync& registry_sync, const StaticChildren& statics,
            const Maintenance& maintenance);

  /// With the next announcement.
  void want_heartbeat() { heartbeat_wanted_ = true; }
  void want_view() { view_announced_ = false; }
  /// As it is now. To make one is to say it: it is numbered.
  Heartbeat heartbeat();
  /// Of everything that should run.
  std::uint64_t spec_digest() const { return registry_.spec_digest() + statics_.digest(); }
  void flush();
  Time next_deadline() const { return has_news() ? due_ : kNever; }

 private:
  bool has_news() const { return heartbeat_wanted_ || !view_announced_ || registry_sync_.has_rows(); }
  void announce();
  void announce_view();

  Context& ctx_;
  const Registry& registry_;
  Links& links_;
  Publications& publications_;
  Membership& membership_;
  RegistrySync& registry_sync_;
  const StaticChildren& statics_;
  const Maintenance& maintenance_;
  Heartbeat last_{};
  Time due_{};  ///< not before
  bool heartbeat_wanted_ = false;
  bool view_announced_ = true;
};

}  // namespace processhub::protocol
