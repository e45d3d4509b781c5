// NodeStorage: what a node keeps outside of its process, opened before it starts.
#pragma once

#include <memory>
#include <optional>

#include "core/protocol/topics/subscription_note.hpp"
#include "core/runtime/hub_parts.hpp"
#include "core/runtime/operate/logging.hpp"
#include "core/store/store.hpp"

namespace processhub::runtime {

struct NodeStorage {
  std::shared_ptr<store::Store> children{};  ///< the store of durable children; null: there is none
  /// Keeps crash marks and quorum votes: `crash_file`, else the store. Null: they end with the process.
  std::shared_ptr<store::Store> notes{};
  /// As protocol::Identity::notes.
  std::optional<store::Notes> notes_at_start{};
  /// As protocol::Identity::subscription_note.
  std::optional<std::string> subscription_note{};
  RegistryFile registry{};  ///< it has no content if its writer is that of the node before a promotion

  /// Waits until the notes are read, because no child may start before. `log` outlives the stores.
  /// `before`: of the node that Hub::promote() replaces; else null.
  static Result<NodeStorage> open(const HubConfig& config, const HubParts& parts, const Logger& log,
                                  const NodeStorage* before);
  store::Store& for_request(const store::Request& request) const {
    return protocol::is_for_own_notes(request) ? *notes : *children;
  }
  void close() const;
};

}  // namespace processhub::runtime
