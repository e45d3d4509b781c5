// What the simulator drives: HubCore, or a stand-in with the same shape (a test's stub, a core broken on
// purpose).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/protocol/hub/hub_core.hpp"
#include "core/protocol/meters.hpp"

namespace processhub::sim {

/// A look into the core for the checkers.
struct CoreView {
  std::vector<NodeId> members{};     ///< the view: believed up, itself included, in order
  bool agreed = false;               ///< all members announced this view
  std::vector<std::string> seats{};  ///< names or lives that are counted for a quorum
  std::size_t moves = 0;             ///< children that it has asked others for
  bool awaits_erasures = false;
};

/// Whether this node has the seat: its name, or its life.
inline bool is_seat_of(const std::string& seat, NodeId node) {
  return seat == node.name() || seat == node.str();
}

class CorePort {
 public:
  virtual ~CorePort() = default;
  virtual protocol::Core& core() = 0;
  /// False: every message has to pass the core.
  virtual bool allows_direct_path() const { return true; }
  virtual CoreView view() const { return {}; }
};

using CoreFactory = std::function<std::unique_ptr<CorePort>(const protocol::Identity&, const HubConfig&)>;

/// The product: HubCore with the strategies that the config names, built in or from `strategies`. Throws
/// std::invalid_argument for a config that the catalogue rejects. `types`: of workers, that every node can
/// make; none: every type.
CoreFactory hub_core_factory(const StrategyCatalog& strategies = {}, protocol::OfferedTypes types = {});

}  // namespace processhub::sim
