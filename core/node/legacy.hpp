// What workers leave behind for another node of this program, and who gathers it while their node ends.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/event.hpp"

namespace processhub::runtime {

/// How long a node's workers may take when it stops.
enum class StopWorkers : std::uint8_t {
  at_once,     ///< on_stop is not called
  gracefully,  ///< each gets its shutdown_timeout
  with_state,  ///< the same, and each saves its state first, for another node of this program
};

/// What workers leave behind when their node ends with StopWorkers::with_state.
struct Legacy {
  std::map<std::uint64_t, std::shared_ptr<const Bytes>> states{};  ///< by serial
  std::map<std::uint64_t, protocol::WorkerExit> exits{};           ///< likewise
  std::vector<protocol::event::SendMessage> casts{};               ///< that no worker has handled
};

/// Loop thread, from the moment the node winds down; take() after the loop has ended. Workers that were never
/// made known leave nothing: that is how it is without StopWorkers::with_state.
class LegacyKeeper {
 public:
  void know(std::uint64_t serial, const std::string& id) { ids_[serial] = id; }
  /// That worker was asked for its state.
  void await(std::uint64_t serial) { unsaved_.insert(serial); }
  bool all_saved() const { return unsaved_.empty(); }
  /// Ids of those that have not saved their state.
  std::vector<std::string> unsaved();

  // The end of a worker.
  void take_from(protocol::event::WorkerDown& down);
  void take_from(protocol::event::WorkerFrozen& frozen);
  /// A cast that had reached no worker.
  void keep(protocol::event::SendMessage&& cast) { late_casts_.push_back(std::move(cast)); }

  Legacy take();

 private:
  void let_go(std::uint64_t serial, std::vector<protocol::PostedMessage>& leftovers);

  std::map<std::uint64_t, std::string> ids_{};  ///< by serial
  std::set<std::uint64_t> unsaved_{};
  std::vector<protocol::event::SendMessage> late_casts_{};  ///< go behind those that workers left
  Legacy legacy_{};
};

}  // namespace processhub::runtime
