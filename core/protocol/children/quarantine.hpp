// Quarantine: the children that have crashed a node. It keeps the crash marks, stores them, passes them on to
// the other nodes, and holds every child with an active mark in the state `failed`. A mark applies to an id
// and a spec, not to a uid: it also holds a child that is started again after a restart of all nodes. A mark
// that names a type holds no child, and has the supervisor run that type in hosts. Loop thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "core/protocol/wire/crash_mark.hpp"

namespace processhub::protocol {

class QuarantineEvents {
 public:
  virtual ~QuarantineEvents() = default;
  /// This node has marked the child as failed.
  virtual void on_quarantined(const Child& child) = 0;
  /// A stop on this node has released the marks of this id, whose child the registry may not list.
  virtual void on_mark_stopped(const std::string& id) = 0;
  /// The child was stopped in quarantine, and must be removed.
  virtual void on_stopped_in_quarantine(Child& child) = 0;
};

class Quarantine {
 public:
  /// Released marks that are kept, so that a node with an old copy does not bring them back.
  static constexpr std::size_t kMostReleased = 256;

  Quarantine(Context& context, Registry& registry, RegistrySync& registry_sync, Links& links,
             const Membership& membership, Supervisor& supervisor, QuarantineEvents& events)
      : ctx_(context),
        registry_(registry),
        registry_sync_(registry_sync),
        links_(links),
        membership_(membership),
        supervisor_(supervisor),
        events_(events) {}

  /// Takes the marks that were stored when this node started.
  void start();
  /// From a reporter, another node (`from`) or the store.
  void merge(CrashMark mark, NodeId from = {});
  /// Releases the marks of this id, for all nodes. False: none was active.
  bool release(const std::string& id);
  /// The same for a stop: the child does not run again, even if only other nodes list it.
  bool stop(const std::string& id);

  /// Releases the marks that isolate this type, for all nodes.
  Result<void> unisolate(const std::string& type);

  /// Why a child with this id and spec must not run; empty: it may.
  std::string why_held(const std::string& id, const ChildSpec& kind) const;

  void on_session_up(NodeId peer);
  /// A member may have crashed, and its reporter may have reached only the store.
  void read_stored();
  void on_read(const store::Notes& notes);
  /// If this node has started the child, marks of other specs under its id are released.
  void on_spec_added(const Child& child);
  void on_child_changed(const Child& child) {
    if (!by_child_.empty() && child.spec && by_child_.contains(child.spec->spec.id))
      changed_.insert(child.spec->spec.id);
  }
  /// Applies the marks to the children that have changed. Call it before placement starts any.
  void apply() {
    if (!changed_.empty()) apply_to_changed();
  }

  std::size_t quarantined_count() const { return marks_.size() - released_ - isolating_.size(); }
  std::vector<CrashMark> active() const;

 private:
  template <class Select>
  bool release_if(const std::string& id, Select select, bool stopped = false);
  bool drop_oldest_released(NodeId newest);
  void apply_isolation(const CrashMark& mark);
  void apply_to_changed();
  void apply(Child& child);
  void stop_if_removed(const CrashMark& mark);
  void log(const CrashMark& mark);
  void log_stack(const CrashMark& mark);
  bool predates_this_node(const CrashMark& mark) const;
  void persist(store::PutNote note);

  Context& ctx_;
  Registry& registry_;
  RegistrySync& registry_sync_;
  Links& links_;
  const Membership& membership_;
  Supervisor& supervisor_;
  QuarantineEvents& events_;
  std::map<NodeId, CrashMark> marks_{};
  std::map<std::string, std::set<NodeId>> by_child_{};
  std::set<NodeId> isolating_{};  ///< the active marks that name a type
  std::size_t released_ = 0;
  std::set<std::string> changed_{};  ///< ids that apply() has yet to check
  bool started_ = false;
  bool reading_ = false;
};

}  // namespace processhub::protocol
