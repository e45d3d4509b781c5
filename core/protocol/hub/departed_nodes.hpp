// What happens after a node has gone: its last rows are awaited, and later all that is known of it is purged.
// Loop thread.
#pragma once

#include <cstdint>
#include <map>

#include "core/protocol/context.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/topics/topics.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

/// A node that leaves says what it let go in its last rows, which travel another way than its
/// leave. The leave counts when they are here, or after a short wait: a child that was let go must not look
/// lost.
class LastWords {
 public:
  LastWords(Context& context, const Registry& registry, RegistrySync& registry_sync, Membership& membership)
      : ctx_(context), registry_(registry), registry_sync_(registry_sync), membership_(membership) {}

  void on(NodeId from, const Leaving& m);
  void on(NodeId from, const MemberNews& m);
  void on_member_gone(NodeId node);
  void tick();
  Time next_deadline() const;

 private:
  struct Awaited {
    std::uint64_t table_version = 0;
    Time until{};
  };
  bool has_rows(NodeId node, std::uint64_t version) const;

  Context& ctx_;
  const Registry& registry_;
  RegistrySync& registry_sync_;
  Membership& membership_;
  std::map<NodeId, Awaited> awaited_{};
};

/// Now and then forgets incarnations of nodes that cannot return, and their rows once somebody else runs the
/// children.
class Purge {
 public:
  Purge(Context& context, Registry& registry, Publications& publications, Membership& membership,
        RegistrySync& registry_sync, Topics& topics)
      : ctx_(context),
        registry_(registry),
        publications_(publications),
        membership_(membership),
        registry_sync_(registry_sync),
        topics_(topics) {}

  void start() { due_ = ctx_.now + ctx_.config.purge_interval; }
  void tick();
  Time next_deadline() const { return due_; }

 private:
  bool is_needed(NodeId gone) const;

  Context& ctx_;
  Registry& registry_;
  Publications& publications_;
  Membership& membership_;
  RegistrySync& registry_sync_;
  Topics& topics_;
  Time due_{};
};

}  // namespace processhub::protocol
