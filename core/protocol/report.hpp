// Report: what the core tells tools about its inside, as plain values. Made only when a client asks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/wire/crash_mark.hpp"
#include "core/store/store.hpp"
#include "processhub/config.hpp"
#include "processhub/ids.hpp"
#include "processhub/time.hpp"
#include "processhub/transport.hpp"

namespace processhub::protocol {

/// A child on its way to this node or from it.
struct MoveInfo {
  std::string id{};
  NodeId from{};
  NodeId to{};
  std::string phase{};
  Duration age{};
};

/// The moves to a node since it was last at rest: a second without one begins anew.
struct MoveTotals {
  std::uint64_t done = 0;
  std::uint64_t under_way = 0;
  std::uint64_t waiting = 0;  ///< until there are fewer under way than max_concurrent_moves
  Duration took{};            ///< from the first to the last, or to now
  Duration rest{};            ///< since the last one; 0: they go on
};

/// Somebody who holds the event queue.
struct LockInfo {
  std::string holder{};
  std::string reason{};
  int level = 0;
  bool discard = false;
  Duration age{};
  std::uint64_t token = 0;
};

/// Events of one priority that wait.
struct WaitInfo {
  int priority = 0;
  std::uint64_t count = 0;
  Duration oldest{};
};

/// How this node sees another one.
struct PeerInfo {
  NodeId id{};
  std::string state{};
  bool agrees = false;   ///< it announces the view that this node has
  Duration silent{};     ///< since anything was heard of it
  bool current = false;  ///< all that it announced of its children is here
  std::uint64_t table_digest = 0;
  std::uint64_t spec_digest = 0;
  std::string publisher{};  ///< where it publishes
};

struct LinkInfo {
  NodeId peer{};
  LinkId link = 0;
  std::string endpoint{};
  bool session = false;
  bool refused = false;  ///< nobody listens at its address
  bool relayed = false;  ///< frames go through a third node
  Duration without_session{};
  std::uint64_t queued_control = 0;  ///< bytes sent or to be sent, and not confirmed
  std::uint64_t queued_data = 0;
  std::uint64_t resends = 0;
  // The last sequence of each lane.
  std::uint64_t sent_control = 0;
  std::uint64_t sent_data = 0;
  std::uint64_t received_control = 0;
  std::uint64_t received_data = 0;
};

/// A node as one that a child could run on. Those that can come first, as the distribution ranks them.
struct CandidateInfo {
  std::string node{};
  std::optional<double> score{};  ///< of the distribution's own scale, higher is better
  std::string why{};              ///< what the score is made of
  std::string unable{};           ///< why it cannot; empty: it can
};

/// Why a child is where it is.
struct ChildReport {
  bool known = false;
  std::string uid{};
  std::string origin{};               ///< the node that was asked to start it
  std::vector<std::string> first{};   ///< chosen then
  std::vector<std::string> owners{};  ///< where it belongs now
  std::string distribution{};         ///< that ranks the nodes
  std::vector<CandidateInfo> candidates{};
  std::string wish{};  ///< the node somebody asked for
  std::uint64_t epoch = 0;
  std::string failure{};
  std::string waits{};  ///< why it is not where it belongs; empty: it is, or this node does not decide it
};

/// What a node knows to be wrong with itself.
struct Concern {
  std::string check{};    ///< short and stable, for programs
  bool critical = false;  ///< else a warning
  std::string text{};
  std::string advice{};
};

/// So many children, and the first of them.
struct SomeIds {
  static constexpr std::size_t kMost = 10'000;

  std::uint64_t count = 0;
  std::vector<std::string> first{};

  void add(const std::string& id) {
    if (count++ < kMost) first.push_back(id);
  }
};

/// A section of this node's file that differs from its child.
struct DifferingSection {
  std::string id{};
  std::uint64_t hash = 0;
  std::uint32_t declarers = 0;  ///< how many nodes have a section with this id
};

/// Static children that differ from the config files.
struct FileChanges {
  static constexpr std::size_t kMostSections = 100;

  // Each child is listed by the one node that has to act.
  SomeIds changed{};  ///< they restart with the spec of the file
  SomeIds removed{};  ///< no file has them any more
  SomeIds spared{};   ///< either of these, but they are durable and would lose their state
  SomeIds absent{};   ///< only the file of an absent node may have them
  std::vector<DifferingSection> sections{};  ///< the first ones; by these a tool compares the nodes' files

  std::uint64_t count() const { return changed.count + removed.count; }
};

/// Of the whole cluster, as this node sees it.
struct SomeChildren {
  std::uint64_t count = 0;
  std::string one{};  ///< the id of one of them
};

struct TroubledChildren {
  SomeChildren failed{};   ///< that crashed too often
  SomeChildren nowhere{};  ///< that no node runs
  SomeChildren twice{};    ///< that several nodes run, though one is to; so it is for a moment after a cut
  SomeChildren unmade{};   ///< that could run here, if this node had their worker type
  std::string lacks{};     ///< the worker type of one of them
};

struct EntityReport {
  std::uint64_t active = 0;  ///< on this node
  std::uint32_t store_format = 0;
  std::optional<store::Totals> stored{};
  // The members that have a store.
  std::vector<NodeId> know_latest_format{};
  std::vector<NodeId> lack_latest_format{};
};

/// The subscribers of one pattern on a node.
struct PatternReport {
  std::string pattern{};
  std::uint64_t workers = 0;
  std::uint64_t clients = 0;
  std::uint64_t delivered = 0;
  std::uint64_t missed = 0;
  std::uint64_t waiting_bytes = 0;        ///< in the core, without mailboxes and the program's queues
  std::vector<std::uint64_t> serials{};   ///< of the workers that run
  std::vector<std::uint64_t> programs{};  ///< their SubscriptionId
};

struct TopicReport {
  std::vector<PatternReport> patterns{};  ///< of a child: only their texts
  bool has_more = false;
  std::vector<DurableSubscription> durable{};
};

struct Report {
  EntityReport entities{};
  TroubledChildren troubled{};  ///< for `inspect` only
  std::vector<MoveInfo> moves{};
  MoveTotals move_totals{};
  std::vector<LockInfo> locks{};
  std::vector<WaitInfo> waiting{};
  int level = 0;
  std::vector<PeerInfo> peers{};
  std::vector<LinkInfo> links{};
  std::uint64_t view_digest = 0;
  std::uint64_t spec_digest = 0;
  std::uint64_t table_digest = 0;
  bool agreed = false;
  bool settled = false;
  bool loading = false;                ///< children of its file or its store may not be known yet
  std::vector<std::string> counted{};  ///< for a quorum: names, or lives as "name/incarnation"
  bool votes = false;                  ///< that is to change, by a vote
  bool moves_held = false;             ///< by hand
  bool drained = false;                ///< this node gives its children away and stays
  Duration drained_for{};
  std::string options{};  ///< that all members must have alike
  std::string store{};    ///< by its id; empty: none
  std::vector<Concern> concerns{};
  std::vector<CrashMark> crashes{};  ///< the active ones
  FileChanges file_changes{};
  ChildReport child{};
  TopicReport topics{};  ///< for `topics` and `inspect-child` only
};

}  // namespace processhub::protocol
