// What this node does next for a child. Pure functions from facts to one step, read from top to bottom: the
// first line that fits decides. Placement gathers the facts and carries the step out; whatever does not come
// of it is found again the next time. tests/unit/protocol/placement/next_step_test.cpp has a line for each
// case.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/handover/handover.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

enum class Act : std::uint8_t {
  none,
  wait,             ///< it cannot be decided yet
  start,            ///< its first start, on a node that it was placed on
  reserve,          ///< a later epoch, with which it starts, is promoted or goes on
  ask,              ///< `node` to let it go
  await_role,       ///< the active one goes first to whoever is to be active
  activate,         ///< the prepared one runs: its source is gone
  stop,             ///< with `reason`
  merge,            ///< the state into the instance on `node`, which counts; it stops with `reason`
  step_back,        ///< it gave its state and role away, and goes on as a passive one
  demote,           ///< it is to be passive
  keep,             ///< as it is; a state that is on its way is not wanted
  tell_failure,     ///< to all: who asked for the start cannot
  retry,            ///< it has failed here, and goes on with the state that it came with
  show_failed,      ///< by a row without a worker
  release_unheard,  ///< it was to start here first, and did not
  release_row,      ///< its new owner shows it as failed
  drop_row,         ///< nobody needs to know any more that it ran here
  remove,           ///< the child, for good
  ask_last_words,   ///< of a node that is gone: others may know that it let the child go
  check_tables,     ///< before a step that would lose a replica's state if a row were outdated
};

struct Step {
  Act act = Act::none;
  NodeId node{};
  StopReason reason = StopReason::user;
  const char* why = nullptr;  ///< for the log
  bool operator==(const Step&) const = default;
};

/// One of several instances of a child runs here, or did. `settled`, here and below: the view is agreed, all
/// tables are current, and nobody out of reach may still run something.
struct ReplicaFacts {
  bool owned = true;
  bool all_owners_run = false;
  bool needed = false;    ///< its state and role have yet to go to the one that is to be active
  bool outdated = false;  ///< it is active, and so is a later one
  bool busy = false;      ///< it does not run, or its role or epoch is changing
  Role role = Role::active;
  Role wanted = Role::active;     ///< by the strategy
  NodeId active{};                ///< another one that is active
  bool state_here = false;        ///< that one's
  bool hands_over = false;        ///< role and state go together
  bool has_successor = false;     ///< the one that is to be active is there, and takes no state from here
  bool first_unresolved = false;  ///< a node that was to start it first has not said what became of it
  bool settled = true;
  bool checked = true;  ///< here and below: the TableCheck is done, or the child needs none
};
Step next_step(const ReplicaFacts& f);

/// A child that runs here, or did and has failed.
struct RunningFacts {
  LocalState here = LocalState::running;
  bool owned = true;            ///< by this node
  bool has_owners = true;       ///< somebody may run it
  NodeId winner{};              ///< a living node with a later instance, of which there is to be one
  bool outlived = false;        ///< the same on a node that may be gone, with a quorum
  bool marked_failed = false;   ///< for all nodes
  bool unstarted = false;       ///< it failed by not starting at all
  bool runs_elsewhere = false;  ///< another copy of it
  enum { here_too, there, gone } starter = there;  ///< who asked for its start
  bool leaving = false;                            ///< this node, and it keeps nothing
  bool newcomer_expected = false;                  ///< that may own it in a moment
  std::optional<ReplicaFacts> replica{};           ///< it is one of several instances
  bool lacks_host = false;                         ///< it waits for a host that does not start
  bool has_unused_state = false;                   ///< no worker has started with the state that it came with
};
Step next_step(const RunningFacts& f);

/// A child whose state this node has given away, or wants to.
struct FrozenFacts {
  Handover::Fate fate = Handover::Fate::wait;
  bool goes_on = false;      ///< as a passive one
  bool surplus = false;      ///< others run it, and it is one more than there have to be
  bool uncommitted = false;  ///< nobody was told to run it
  NodeId winner{};           ///< runs a later one, which was not made from this state
  bool reserving = false;
  bool settled = true;
  bool checked = true;
};
Step next_step(const FrozenFacts& f);

/// A child that was built here with its state, and whose source says when it may run.
struct PreparedFacts {
  bool source_gone = false;
  bool may_run = false;  ///< it belongs here, nobody else has it, and no later epoch is known
  bool settled = true;
};
Step next_step(const PreparedFacts& f);

/// A child that belongs here and does not run here.
struct MissingFacts {
  bool may_act = true;  ///< this node has joined, and reserves no epoch for it
  bool marked_failed = false;
  bool shown_failed = false;     ///< by this node
  bool first_here = false;       ///< nobody has run it, and it was placed here
  bool heard_late = false;       ///< of that, or could not start it then: others may have gone on without it
  bool held = false;             ///< moves are held by hand, or a node out of sight runs it
  NodeId holder{};               ///< has to let it go first
  bool role_goes_first = false;  ///< and gives the active instance to another node before
  bool first_unresolved = false;
  bool lost = false;           ///< it is temporary, and ended with its node
  bool gone_for_good = false;  ///< no node that ran it is expected back
  bool heard_all = true;       ///< all have told what they know of the nodes that ran it, or were to
  bool replicated = false;
  bool may_lack_rows = false;  ///< of its last node, which may have released it
  bool settled = true;
  bool checked = true;
};
Step next_step(const MissingFacts& f);

/// The former owners that still list an instance of a replicated child, as a new owner sees them.
struct SourceFacts {
  struct Source {
    NodeId node{};
    bool is_free = true;  ///< it has not begun to hand its instance over
  };
  std::vector<Source> sources{};  ///< in order of name
  NodeId chosen{};                ///< the source that has sent its state here, or may be about to
  std::size_t rank = 0;           ///< of this node among the owners that lack an instance, by name
};
/// The node whose state this node takes. No node: the child gets a further instance, from its args.
NodeId source_of(const SourceFacts& f);

/// A child that belongs elsewhere, or nowhere, and does not run here.
struct ForeignFacts {
  enum { none, released, other } row = none;  ///< of this node
  bool was_first = false;                     ///< it was placed here, and somebody may wait for it
  bool obsolete = false;                      ///< it runs elsewhere under a later generation
};
Step next_step(const ForeignFacts& f);

/// Who ran a child last, as far as the tables here say, when this node wants to run it.
struct LastRunFacts {
  bool known = true;  ///< another node did
  bool up = true;
  bool listed = true;         ///< it has not let the child go
  std::uint64_t epoch = 1;    ///< of its row
  std::uint64_t highest = 2;  ///< that is known; one of them is what this node reserves
  bool ran_here = false;
};
/// Somebody may run it of whom no row has come yet: all have to be asked.
bool may_be_missed(const LastRunFacts& f);

/// An epoch is reserved for a child: what it may be used for. The world may have changed since.
struct ReservedFacts {
  enum { nothing, running, frozen, busy } here = nothing;
  bool latest = true;  ///< no later epoch is known
  bool owned = true;
  bool marked_failed = false;
  bool released = true;  ///< nobody else has to let it go first
  bool passive = false;  ///< the one here
  bool to_be_active = false;
  bool active_elsewhere = false;
  bool inherits = false;  ///< the active one's state is here
  bool returned = false;  ///< the frozen one, by who was to have it
  bool surplus = false;
  bool settled = true;
};
enum class Use : std::uint8_t { none, promote, succeed, thaw, start };
Use use_of(const ReservedFacts& f);

}  // namespace processhub::protocol
