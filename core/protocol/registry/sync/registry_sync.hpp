// RegistrySync: how specs and tables reach the other nodes and come back whole after any loss. Changes of
// this node are published once, in batches; what a peer misses (join, gap, heal, differing digests) it pulls
// over the session: one mechanism.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/links/publications.hpp"
#include "core/protocol/registry/file/registry_saver.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/comparison.hpp"
#include "core/protocol/registry/sync/own_changes.hpp"
#include "core/protocol/registry/sync/peer_progress.hpp"
#include "core/protocol/registry/sync/pulls.hpp"
#include "core/protocol/registry/sync/registry_sync_events.hpp"
#include "core/protocol/registry/sync/removals.hpp"
#include "core/protocol/registry/sync/restoration.hpp"
#include "core/protocol/registry/sync/snapshots.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class RegistrySync {
 public:
  RegistrySync(Context& context, Registry& registry, Links& links, Publications& publications,
               Membership& membership, RegistrySyncEvents& events);

  // -- facts of this node: stored at once, published with the next flush
  void add_spec(SpecPtr spec) { own_.add_spec(std::move(spec)); }
  void remove_spec(const Uid& uid, Removal cause) { own_.remove_spec(uid, cause); }
  void set_value(const Uid& uid, const SpecValue& value) { own_.set_value(uid, value); }
  void set_static(const StaticValue& value) { own_.set_static(value); }
  /// Published together with the changes that follow from it.
  void set_crash(const CrashMark& mark) { own_.set_crash(mark); }
  /// From elsewhere than another node; all learn it there, and nothing is published.
  void learn(const std::vector<SpecPtr>& specs) { take_specs(specs, true); }
  /// The content of `registry_file`, before this node has met another. See Restoration.
  void restore(const RegistryUpdate& file, std::function<void()> on_restored);
  bool is_restoring() const { return restoration_.is_open(); }
  /// When a peer is complete, and when this node has joined.
  void continue_restoring(NodeId complete = {});
  RegistrySaver& saver() { return saver_; }
  /// This node's table. Unlisted rows (released, epoch 0) erase.
  void set_row(const TableRow& row) { own_.set_row(row); }
  /// As published; what changed since is told with the next flush.
  std::uint64_t own_version() const { return own_.version(); }
  std::uint64_t own_digest() const { return own_.digest(); }

  /// Publishes what was changed in specs; the number of the publication that completes it. Only publications
  /// with specs are confirmed, so none other may be waited for.
  std::uint64_t flush_specs() { return own_.flush_specs(); }
  /// Publishes what was changed in this node's table.
  void flush_rows() { own_.flush_rows(); }
  bool has_rows() const { return own_.has_rows(); }

  // -- facts of others
  void on(NodeId from, const SpecDelta& delta);
  void on(NodeId from, const TableDelta& delta);
  void on(NodeId from, const Pull& pull) {
    if (!restoration_.holds(from, pull)) snapshots_.on(from, pull, acknowledged(from));
  }
  void on(NodeId from, const PullChunk& chunk);
  void on(NodeId from, const PubAck& ack) { acks_.on(from, ack); }
  void on_heartbeat(NodeId from, const Heartbeat& heartbeat) { comparison_.on_heartbeat(from, heartbeat); }
  /// The peer holds the same specs as this node; they contain its publications up to `published`.
  void on_same_specs(NodeId from, std::uint64_t published) { acks_.on_same_specs(from, published); }
  void on_publication(NodeId from, bool wants_ack, bool has_heartbeat);
  void on_session_up(NodeId peer);
  void on_session_end(NodeId peer);
  void on_member_gone(NodeId peer);
  void forget(NodeId peer);
  /// Asks the peer again for everything; it counts as incomplete until it has answered.
  void refresh(NodeId peer);
  /// Asks for what this node lacks, with all values if a digest says that something differs.
  void pull(NodeId peer, bool values) { pulls_.pull(peer, values); }
  bool is_pulling() const { return pulls_.any(); }

  /// Serves snapshots, and ends those of others, in slices; true if more is to do.
  bool work(std::size_t budget);
  void tick();
  void flush_acks() { acks_.flush(registry_.table_version(ctx_.self())); }
  Time next_deadline() const;

  /// A pull from it finished in this session.
  bool complete(NodeId peer) const { return pulls_.complete(peer); }
  /// Our copy is what it last announced.
  bool table_current(NodeId node) const { return tables_.current(node); }
  /// Those of all members are.
  bool tables_current() { return tables_.all_current(); }
  void on_member_up(NodeId peer) { tables_.question(peer); }
  std::uint64_t acknowledged(NodeId peer) const { return acks_.acknowledged(peer); }
  /// The last publication that this many peers have acknowledged, or all of them if fewer are up.
  std::uint64_t acknowledged_by(std::size_t peers) const;
  /// The peer has this publication, and its rows are here as far as it had written them then.
  bool has_rows_after(NodeId peer, std::uint64_t publication) {
    return acknowledged(peer) >= publication && registry_.table_version(peer) >= acks_.table_version(peer);
  }

 private:
  /// All of an answer has come. It counts when its removals and copies are done.
  struct PullEnd {
    NodeId from{};
    std::uint64_t nonce = 0;
    std::uint64_t as_of = 0;
    Removals removals;
  };

  bool was_removed_before_restart(const SpecRecord& spec) const;
  void take_specs(const std::vector<SpecPtr>& specs, bool pulled);
  void pull_from_origins(std::string_view id);
  void take_values(const std::vector<UidValue>& values);
  void take_table(NodeId from, const TablePart& part);
  void end_copy(NodeId node, std::size_t budget);
  bool end_pull(PullEnd& end, std::size_t budget);

  Context& ctx_;
  Registry& registry_;
  Publications& pubs_;
  const Membership& membership_;
  RegistrySyncEvents& events_;
  Restoration restoration_{registry_, membership_};
  std::function<void()> on_restored_{};
  OwnChanges own_;
  Pulls pulls_;
  Acknowledgements acks_;
  CurrentTables tables_;
  Comparison comparison_;
  Snapshots snapshots_;
  RegistrySaver saver_{ctx_, registry_};
  std::list<PullEnd> ends_{};
  /// Copies of tables that have come, with their versions, until the rows that were not in them are gone.
  std::map<NodeId, std::uint64_t> copies_{};
};

}  // namespace processhub::protocol
