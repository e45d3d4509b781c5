// UnsentOutput: the one question of a node that leaves: is anything unsent? It covers the messages and
// publications for peers, the publications for clients, and the backlogs of moving workers. Loop thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/topics/topics.hpp"

namespace processhub::protocol {

class UnsentOutput {
 public:
  UnsentOutput(Context& context, Links& links, Topics& topics)
      : ctx_(context), links_(links), topics_(topics) {}

  /// Until when the node waits if no receiver makes further progress. None: nothing is unsent. Clients are
  /// owed what had come at the first call, and all that this node publishes.
  std::optional<Time> awaited_until();
  bool is_awaited() { return awaited_until() > ctx_.now; }
  /// Replaces the unsent publications by exact reports to their receivers. Clients get theirs only if
  /// `is_last_node`: another node's history may have the publications, and a report would skip them.
  void drop(bool is_last_node);
  /// What was dropped so far, for people. Empty: nothing.
  std::string dropped_text() const;
  /// At the end of the node: logs what was dropped, and what no receiver has confirmed.
  void log_remainder();

 private:
  Context& ctx_;
  Links& links_;
  Topics& topics_;
  std::optional<std::uint64_t> published_{};  ///< by this node, when the clients' debt was last noted
  std::uint64_t for_peers_ = 0;
  std::uint64_t reported_to_clients_ = 0;
  std::uint64_t for_clients_ = 0;  ///< with those that still wait
  std::uint64_t for_workers_ = 0;
};

}  // namespace processhub::protocol
