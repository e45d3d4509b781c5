// Snapshots: what peers pull from this node, specs and tables, sent in slices.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/own_changes.hpp"
#include "core/protocol/registry/sync/registry_sync_events.hpp"
#include "core/protocol/registry/sync/removals.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class Membership;

class Snapshots {
 public:
  Snapshots(Context& context, Registry& registry, Links& links, Publications& publications,
            const Membership& membership, OwnChanges& own, RegistrySyncEvents& events)
      : ctx_(context),
        registry_(registry),
        links_(links),
        pubs_(publications),
        membership_(membership),
        own_(own),
        events_(events) {}

  /// `acknowledged`: the last publication of this node that the peer has confirmed.
  void on(NodeId from, const Pull& pull, std::uint64_t acknowledged);
  /// Sends a slice; true if more is to do.
  bool work(std::size_t budget);
  void on_session_end(NodeId peer);
  Time next_deadline() const { return serving_.empty() ? kNever : due_; }

 private:
  struct Serving {
    NodeId peer{};
    std::uint64_t nonce = 0;
    std::uint64_t as_of = 0;
    std::vector<SeenDots> seen{};
    std::vector<SeenDots> restored_seen{};
    std::vector<LiveDots> live{};
    SeenSet theirs{};
    MissingDots lacking{};        ///< of those that lived here when it was asked for
    Slot value_cursor = kNoSlot;  ///< where the values of what they have go on; kNoSlot: none are left
    PullChunk unsent{};           ///< specs and values that the session has not taken
    std::optional<std::string> last_static{};  ///< behind which their values go on; none: they are done
    std::vector<TableHave> tables{};           ///< to serve, with what they have
    std::size_t table = 0;
    bool table_open = false;
    bool table_begun = false;         ///< its first part is sent
    Slot row_cursor = 0;              ///< the next row of the current table, or the next of its changes
    std::uint64_t table_version = 0;  ///< that is sent; what changes later belongs to a later one
    bool table_full = false;
  };

  bool serves_table_of(NodeId owner, const Pull& pull) const;
  bool has_room(NodeId peer) const;
  bool serve(Serving& job, std::size_t budget);
  bool serve_specs(Serving& job, std::size_t budget);
  void fill_chunk(Serving& job, std::size_t budget);
  bool serve_statics(Serving& job);
  bool serve_tables(Serving& job, std::size_t budget);
  void begin_table(Serving& job);
  bool has_changes(const TableHave& have) const;
  bool next_rows(const Serving& job, Slot& cursor, std::vector<Uid>& rows) const;

  Context& ctx_;
  Registry& registry_;
  Links& links_;
  Publications& pubs_;
  const Membership& membership_;
  OwnChanges& own_;
  RegistrySyncEvents& events_;
  std::vector<Serving> serving_{};
  Time due_{};  ///< later while every peer's session is full
};

}  // namespace processhub::protocol
