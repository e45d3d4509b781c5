// Handover: children that move with their state. Placement decides who asks and whether a child may start;
// from there each move is two rows, one at its source and one at its target, and a few messages between them:
//
//   target             source
//   MoveRequest   ->                 (Placement)
//                      freeze: the worker saves its state, its row says moving, messages wait
//                 <-   HandoverState
//   reserve an epoch, build the worker, load the state
//   HandoverReady ->
//                 <-   the messages that wait, HandoverCommit
//   run                stop, once the target lists the child
//
// The source keeps the frozen worker until then: if the target is gone before, the worker goes on (under a
// higher epoch if the target may have run). A target that is ready and sees its source gone runs, if the
// child is still its own to take. Each step is repeated until the next one follows, and harmless if repeated.
//
// In a cold move the frozen worker stops before its state is sent, so two workers never overlap. If the child
// goes on at its source after all, a new worker gets that state. A child whose workers have all failed to
// start with the state that it came with moves on with that state, as if its worker had just stopped.
//
// The same way an active instance gives its state and its role to a passive one: that one's worker starts
// again with the state, the word to run makes it active, and the source goes on as a passive one.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/report.hpp"
#include "processhub/strategy/migration.hpp"

namespace processhub::protocol {

class HandoverEvents {
 public:
  virtual ~HandoverEvents() = default;
  virtual void on_handover_step(Child& child) = 0;  ///< it is to be judged again
  /// A worker is about to be built for a child that comes from that node.
  virtual void on_preparing(const Uid& uid, NodeId from) = 0;
  virtual void forward_held(const LocalChild& child, NodeId to) = 0;
  virtual void on_stays(const Uid& uid) = 0;         ///< the move came to nothing
  virtual bool may_stay(const Uid& uid) const = 0;   ///< false: others run it, and it ends instead
  virtual bool may_go_on(const Uid& uid) const = 0;  ///< false: others may run it, which has to be found out
  virtual bool tables_current() = 0;                 ///< false: what some member runs is not known yet
};

class Handover {
 public:
  Handover(Context& context, Registry& registry, Links& links, Membership& membership, Supervisor& supervisor,
           MovePlan plan, HandoverEvents& events);

  void use(MovePlan plan);
  bool hot() const { return plan_.hot; }
  /// The child moves by a handover. In a cold move, its class needs a state, and each node that runs it or is
  /// to run it has to offer the handover.
  bool carries(const Child& child) const;
  std::size_t incoming() const { return incoming_.size(); }
  std::size_t outgoing() const { return outgoing_.size(); }

  // -- at the source
  enum class Giving : std::uint8_t { begun, under_way, not_now };
  /// `to` asks for a child that runs here, or that is on its way. `goes_on`: only its role moves.
  Giving give(const LocalChild& local, NodeId to, bool goes_on);
  /// Of a frozen child: what became of it. `goes_on`: here, too, as a passive one.
  enum class Fate : std::uint8_t { wait, taken, back };
  Fate fate(const Child& child, bool beaten, bool goes_on);
  void step_back(LocalChild& local);
  /// It lost against the instance on `winner`, which gets its state, once. `into`: that is another start of
  /// its id. False: it may end.
  bool merge_into(const LocalChild& local, NodeId winner, const Uid& into);
  /// Its target was told to run it.
  bool is_committed(const Uid& uid) const;
  NodeId goes_to(const Uid& uid) const;
  /// Of a frozen child that `winner` runs under a higher generation: not because it was handed over.
  bool is_lost(const Uid& uid, NodeId winner) const;
  /// It goes on here.
  void thaw(LocalChild& local, std::uint64_t epoch);

  // -- at the target
  /// The state of a child that `from` lists is here.
  bool holds(const Uid& uid, NodeId from) const;
  bool has_begun(const Uid& uid) const { return incoming_.contains(uid); }
  /// Builds the worker with it; a passive one that runs here starts again. False: there is none.
  bool prepare(const Child& child, std::uint64_t epoch, Role role);
  /// The child belongs elsewhere by now: its source may keep it.
  void decline(const Uid& uid);
  /// It is to come from `source` by now, and who has sent it may wait for another one.
  void decline_others(const Uid& uid, NodeId source);
  /// Of a prepared child: its source is gone, and it could run.
  bool is_heir(const Uid& uid) const;
  void activate(LocalChild& local);
  /// While false nothing starts (a node that was away and does not know what it may run).
  void set_active(bool active) { active_ = active; }
  /// How many instances a child has, and whether one of them is active.
  void set_instances(bool several, bool one_active) {
    several_ = several;
    one_active_ = one_active;
  }

  /// Its worker here has ended.
  void forget(const Uid& uid);
  void on_frozen(const LocalChild& local, event::WorkerFrozen& frozen);
  void on_retired(const LocalChild& local);
  void on_freeze_failed(const LocalChild& local, const event::WorkerFrozen& answer);
  void on_prepared(const LocalChild& local);
  void on_prepare_failed(const LocalChild& local, const std::string& why, bool state_refused);
  void on(NodeId from, HandoverState& m);
  void on(NodeId from, const HandoverReady& m);
  void on(NodeId from, const HandoverCommit& m);
  void on(NodeId from, const HandoverAbort& m);
  /// Why a child that is here is not where it belongs, or does nothing; empty: neither.
  std::string why_stuck(const LocalChild& local, bool belongs_here) const;
  /// What is under way, in order of uid.
  void list(std::vector<MoveInfo>& out) const;
  void list(std::vector<Concern>& out) const;
  void on_session_end(NodeId peer);
  void on_member_gone(NodeId node);
  void flush();
  void tick();
  Time next_deadline() const;

 private:
  static constexpr Duration kRepeat = std::chrono::milliseconds(300);  ///< of a step that nothing followed

  enum class Phase : std::uint8_t {
    freezing,   ///< source: asked its worker to
    retiring,   ///< source: has the state, and waits for the end of its worker
    frozen,     ///< source: sends, or has sent, the state
    committed,  ///< source: the target may run
    arriving,   ///< target: not all of the state is here
    here,       ///< target: all of it is
    preparing,  ///< target: the worker is being built
    ready,      ///< target: waits to be told to run
  };
  struct Outgoing {
    NodeId to{};
    Uid into{};  ///< as in HandoverState
    std::uint64_t serial = 0;
    std::uint64_t attempt = 0;
    Phase phase = Phase::freezing;
    bool has_state = false;
    bool queued = false;  ///< in sending_
    Urgency urgency = Urgency::serves;
    bool retires = false;  ///< its worker ends before the state is sent
    bool merging = false;  ///< `to` runs it already
    bool merged = false;
    bool refused = false;   ///< the target took it back after the commit
    bool unwanted = false;  ///< by the target; whether it goes on here has to be found out
    std::shared_ptr<const Bytes> state{};
    std::uint64_t sent = 0;  ///< bytes, in this session
    bool all_sent = false;
    std::uint64_t epoch = 0;  ///< the target's
    Time due = kNever;        ///< the end of patience, or the next repetition
    Time kept_until = kNever;
    Time since{};
  };
  struct Incoming {
    NodeId from{};
    Generation source{};
    std::uint64_t attempt = 0;
    Phase phase = Phase::arriving;
    bool has_state = false;
    bool is_unused = false;
    std::shared_ptr<Bytes> state{};  ///< until the worker has it
    NextState::Reader reader = NextState::Reader::worker;
    std::string why{};  ///< no worker reads it
    std::uint64_t epoch = 0;
    Time due = kNever;  ///< the next repetition
    Time since{};
  };

  void list_one(const Uid& uid, NodeId from, NodeId to, Phase phase, Time since,
                std::vector<MoveInfo>& out) const;
  Outgoing& begin(const LocalChild& local, NodeId to);
  bool can_give(const LocalChild& local) const;
  void on_merge(NodeId from, HandoverState& m);
  bool takes_merge(const LocalChild* local) const;
  void merge_here(const Uid& uid, Outgoing& out);
  Outgoing* outgoing(const Uid& uid);
  Incoming* incoming(const Uid& uid);
  Duration patience(const LocalChild& local, NodeId to) const;
  void put_aside(const Uid& uid, Outgoing& out);
  void send_state(const Uid& uid, Outgoing& out);
  bool outdated(const Uid& uid, const Incoming& in) const;
  bool is_given_up(const Incoming& in) const;
  bool must_leave(NodeId source) const;
  bool may_succeed(const LocalChild& local) const;
  bool counts_more(const Child& child, const Generation& one, const Generation& other) const;
  const Entry* third_instance(const LocalChild& local, const Incoming& in) const;
  void drop(const Uid& uid);
  bool send_pieces(const Uid& uid, Outgoing& out, std::uint64_t& budget);
  void undo(const Uid& uid, const std::string& why);
  void refuse(const LocalChild& local, const std::string& why, bool is_own_failure);
  void offer_state(const LocalChild& local, Outgoing& out);
  void hurry_freeze(const LocalChild& local, Outgoing& out);
  unsigned stretch(const Uid& uid) const;
  void commit(const Uid& uid, Outgoing& out);
  void say_ready(const Uid& uid, Incoming& in);
  void later(const Uid& uid);
  void touch(const Uid& uid);
  void begin_looking();
  void on_overdue(const Uid& uid, Outgoing& out);

  Context& ctx_;
  Registry& registry_;
  Links& links_;
  Membership& membership_;
  Supervisor& supervisor_;
  MovePlan plan_{};
  HandoverEvents& events_;
  std::map<Uid, Outgoing> outgoing_{};
  std::map<Uid, Incoming> incoming_{};
  struct Merging {
    std::uint64_t attempt = 0;
    Bytes state{};
  };
  std::map<std::pair<Uid, NodeId>, Merging> merging_{};  ///< states that are not all here
  std::map<Uid, std::set<Generation>> merged_{};         ///< of instances that lost against ours
  std::map<Uid, Time> not_before_{};        ///< moves that came to nothing are not tried again at once
  std::map<Uid, unsigned> failed_moves_{};  ///< cold ones, in a row; each may cost the child a restart
  /// Of one worker of a child whose state could not be read here, or where it was to go.
  struct Stuck {
    std::uint64_t serial = 0;
    std::string why{};
  };
  std::map<Uid, Stuck> stuck_{};
  std::deque<Uid> sending_{};
  Time send_due_ = kNever;
  Time look_due_ = kNever;
  std::uint64_t last_attempt_ = 0;
  bool several_ = false;
  bool one_active_ = true;
  bool active_ = true;
};

}  // namespace processhub::protocol
