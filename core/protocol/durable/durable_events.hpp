// DurableEvents: what the classes of this folder report to the other parts of a hub, and ask of them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/store/store.hpp"

namespace processhub::protocol {

class DurableEvents {
 public:
  virtual ~DurableEvents() = default;
  /// The store has erased this child, or has refused to withdraw it.
  virtual void on_erase_answered(const Uid& uid) = 0;
  /// The store has a change of metadata.
  virtual void on_edit_stored(const Uid& uid) = 0;
  /// The store is the first to show that this child has been removed.
  virtual void on_erased_elsewhere(const std::string& id) = 0;
  /// A static child of this file was stopped by hand.
  /// False: no file of this node declares it.
  virtual bool on_stopped_before(const ChildSpec& spec, std::uint64_t section, NodeId by) = 0;
  /// The spec hash of the static child of this id, if that child is stopped; else 0.
  virtual std::uint64_t stopped_section(const std::string& id) const = 0;
  /// The node has read all that the store had when it started.
  virtual void on_store_read() = 0;
  /// A poll has ended. Somebody waits to learn whether these ids have a child.
  virtual void on_looked_for(const std::vector<std::string>& ids) = 0;
  /// Whether this node may run any child now, as far as the others allow it.
  virtual bool runs_children() const = 0;
  virtual void on_store_reach(StoreReach reach) = 0;
  /// It has restarted, failed over or been restored, and may lack its last commits.
  virtual void on_store_rewound() = 0;
  /// About once a second, if it has format 2.
  virtual void on_store_counted(const store::Totals& totals) = 0;
};

}  // namespace processhub::protocol
