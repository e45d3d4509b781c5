// Purge: now and then forgets lives of nodes that cannot return, and their rows once somebody else runs the
// children.
#pragma once

#include "core/protocol/context.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/topics/topics.hpp"

namespace processhub::protocol {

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
