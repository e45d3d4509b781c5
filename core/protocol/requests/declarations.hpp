// Declarations: tells peers which static children this node's file has. A few fit into the hello. More follow
// it in pieces, one a turn: a million at once would hold up both loops.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "core/protocol/links/links.hpp"

namespace processhub::protocol {

class Declarations {
 public:
  /// `declared`: hashes of their ids, sorted.
  Declarations(Links& links, const std::vector<std::uint64_t>& declared)
      : links_(links), declared_(declared) {}

  std::vector<std::uint64_t> for_hello() const;
  /// The first piece goes ahead of all else: it says that there are more.
  void on_session_up(NodeId peer);
  void on_session_end(NodeId peer) { told_.erase(peer); }
  /// True: there is more to send at once.
  bool work();

 private:
  static constexpr std::size_t kInHello = 1'000;
  static constexpr std::size_t kInPiece = 2'000;
  /// False: its session is full.
  bool tell_next(NodeId peer);

  Links& links_;
  const std::vector<std::uint64_t>& declared_;
  std::map<NodeId, std::size_t> told_{};  ///< how many, of peers that lack some
};

}  // namespace processhub::protocol
