// Supervisor: the workers of this node. It starts and stops them through effects, restarts crashed ones in
// place within their intensity and with back-off, and writes this node's table rows. Which children run here
// is Placement's decision.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/containers.hpp"
#include "core/base/recent_map.hpp"
#include "core/protocol/children/failure_retries.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/registry/sync/registry_sync.hpp"
#include "processhub/strategy/redundancy.hpp"

namespace processhub::protocol {

enum class LocalState : std::uint8_t {
  starting,
  running,
  frozen,    ///< it saved its state and takes nothing: another node gets it
  prepared,  ///< it is built, perhaps has its state, and waits to be told to run
  stopping,
  backoff,
  failed
};

/// Of a frozen or prepared child that has only its state: whether its worker has yet to end.
enum class Retirement : std::uint8_t { none, begun, done };

struct LocalChild {
  /// Within the window, and when the next restart is due.
  struct Crashes {
    std::vector<Time> times{};
    Time restart_at{kNever};
  };

  std::uint32_t number = 0;  ///< its place at the supervisor
  std::uint32_t restarts = 0;
  Uid uid{};
  SpecPtr spec{};
  std::uint64_t serial = 0;
  std::uint64_t epoch = 0;
  Time worked_since = kNever;  ///< zero: its state has come with work; kNever: it is unused
  Role role = Role::active;
  LocalState state = LocalState::starting;
  StopReason stop_reason = StopReason::user;
  bool renewed = false;                 ///< it stops to start again
  bool unseen : 1 = false;              ///< a first start: no row until it runs
  bool only_prepared : 1 = false;       ///< nobody else knows of it
  bool demoting : 1 = false;            ///< its worker was told, and has not taken the role yet
  bool ended : 1 = false;               ///< by itself, and for good: what belongs to it ends first
  bool resting : 1 = false;             ///< for a move: it stops as soon as it has nothing open
  bool is_tried_elsewhere : 1 = false;  ///< it has failed, and another owner would start it again
  bool may_defer_moves : 1 = false;     ///< its worker is asked before a planned move
  bool consented : 1 = false;     ///< to the move that begins; the worker is asked again when it freezes
  bool hosted : 1 = false;        ///< its present worker is
  bool is_successor : 1 = false;  ///< it is passive, and is to follow the active instance
  Retirement retirement = Retirement::none;
  RunReason reason = RunReason::start;
  std::unique_ptr<Crashes> crashes{};        ///< null: it never crashed here
  std::unique_ptr<std::string> unstarted{};  ///< why its first start failed; null: it did not

  Generation generation(NodeId node) const { return {epoch, restarts, node}; }
  bool durable() const { return spec->spec.kind->durable; }
  bool has_worked() const { return worked_since != kNever; }
  bool is_entity() const { return spec->spec.kind->entity; }
  /// It only reads what another instance has saved.
  bool follows() const { return role == Role::passive && durable(); }
  /// Its worker has claimed it, or is about to.
  bool saves() const {
    return durable() && !follows() && (state == LocalState::starting || state == LocalState::running);
  }
};

/// The state that has come with a child, and who gets it.
struct NextState {
  enum class Reader : std::uint8_t {
    worker,
    keeper,  ///< its class cannot read it, so a stand-in keeps it
    nobody,  ///< its constructor has failed, so a worker is built only when the child is to run
  };
  std::shared_ptr<const Bytes> bytes{};  ///< null: it starts from its args
  Reader reader = Reader::worker;
  bool is_unused = false;  ///< no worker has worked with it
};

/// What a worker does about new messages and its open handlers while it waits to be frozen.
enum class Urgency : std::uint8_t {
  serves,  ///< it takes all messages
  holds,   ///< it takes only answers and callbacks
  forced,  ///< it freezes after its present turn, unless an exclusive handler is open
};

class SupervisorEvents {
 public:
  virtual ~SupervisorEvents() = default;
  virtual void on_running(const LocalChild& child) = 0;
  /// It does not run here any more and its row is written. `leftovers` are the messages it did not get to.
  virtual void on_stopped(const LocalChild& child, std::vector<PostedMessage> leftovers) = 0;
  virtual void on_start_failed(const LocalChild& child, const std::string& why) = 0;
  /// Over its intensity: the spec value is to say so.
  virtual void on_failed(const LocalChild& child, const std::string& why) = 0;
  /// Its worker threw, whatever follows.
  virtual void on_crashed(const LocalChild& child) = 0;
  /// The child has ended by itself, or is temporary and has crashed: remove the uid. `erases`: by erase_self.
  virtual void on_finished(const LocalChild& child, bool erases) = 0;
  /// Messages a crashed worker had not begun: they wait for its restart.
  virtual void on_undelivered(std::vector<PostedMessage> messages, const std::string& id) = 0;
  /// The store does not let it go on; what it had not handled is still with `down`.
  virtual void on_displaced(const LocalChild& child, const event::WorkerDown& down) = 0;
  virtual void on_frozen(const LocalChild& child, event::WorkerFrozen& frozen) = 0;
  /// The worker of a frozen child has ended, as retire() has asked.
  virtual void on_retired(const LocalChild& child) = 0;
  /// A frozen one goes on here.
  virtual void on_thawed(const LocalChild& child) = 0;
  /// It has not come to rest for stop_at_rest(), and goes on.
  virtual void on_restless(const LocalChild& child, const std::string& why) = 0;
  virtual void on_freeze_failed(const LocalChild& child, const event::WorkerFrozen& answer) = 0;
  virtual void on_prepared(const LocalChild& child) = 0;
  virtual void on_prepare_failed(const LocalChild& child, const std::string& why, bool state_refused) = 0;
  /// The activation of an entity is about to start.
  virtual void on_activating(effect::StartWorker& start) = 0;
  /// Its worker has ended, for whatever reason. on_stopped() follows: an activation is never restarted.
  virtual void on_activation_down(const LocalChild& child, const event::WorkerDown& down) = 0;
};

class Supervisor {
 public:
  Supervisor(Context& context, Registry& registry, RegistrySync& registry_sync, SupervisorEvents& events)
      : ctx_(context), registry_(registry), registry_sync_(registry_sync), events_(events) {}
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  void tell_roles(RoleSignal signals) { signals_ = signals; }
  /// Whether durable workers do, for passive instances. Those that were started without that stop, to start
  /// anew.
  void tell_saves(bool tell);
  LocalChild* find(const Uid& uid);
  const LocalChild* find_serial(std::uint64_t serial) const;
  std::size_t count() const { return by_uid_.size(); }
  /// Every local child, in order of uid.
  std::vector<Uid> all() const;

  void start(const Child& child, std::uint64_t epoch, Role role, StartReason reason, bool unseen);
  void stop(const Uid& uid, StopReason reason, effect::Teardown teardown = effect::Teardown::full);
  /// For the move of a durable child, an entity, or a child that has consented: it stops when it has no open
  /// call and no suspended handler. Each call is one attempt, and on_restless() follows one that fails. After
  /// max_move_delay, or just before its node exits, it stops all the same unless `patient`.
  void stop_at_rest(const Uid& uid, bool patient);
  /// The node's drain_timeout ends then.
  void on_exiting(Time at);
  /// Without the store, handlers may never end, while another node could run their worker.
  void set_store_lost(bool lost);
  /// Its first start here goes on with this.
  void bring(const Uid& uid, event::Brought brought) { brought_[uid] = std::move(brought); }
  /// Its worker stops and starts again in place, with the next `restarts`, and is not counted as crashed; one
  /// that waits after a crash starts now. What it did not get to is sent again. False: there is nothing to
  /// restart.
  bool restart(const Uid& uid);
  /// Workers of this type run in hosts from now on, and those on threads go there. `teardown`: what of their
  /// code may still run on a thread.
  void isolate(const std::string& type, effect::Teardown teardown);
  /// Workers that are in a host stay there until their next start.
  void unisolate(const std::string& type) { isolated_.erase(type); }
  void stop_all(StopReason reason);
  /// Some of the durable workers, from that number on, save though nothing has changed. Where to go on;
  /// kNoNumber: all have.
  std::uint32_t save_again(std::uint32_t from);
  /// It has ended for good, and stays listed until it is removed.
  void await_removal(LocalChild& child);
  /// Of a passive child that runs: it is active from now on, under a higher epoch.
  void promote(LocalChild& child, std::uint64_t epoch);
  /// The same of a durable one. Only a start claims the child, so another worker takes the place of this one.
  void promote_anew(LocalChild& child, std::uint64_t epoch, StartReason reason);
  /// Of an active one that runs: its row says passive once its worker knows. A durable one stops, when all is
  /// saved.
  void demote(LocalChild& child);
  /// It goes on as it is, and outranks a copy on another node from now on.
  void raise_epoch(LocalChild& child, std::uint64_t epoch);

  // -- a move with the state (handover.hpp)
  void freeze(const LocalChild& child, bool save, Urgency urgency) {
    ctx_.emit(effect::FreezeWorker{child.serial, save, urgency != Urgency::serves, child.consented,
                                   urgency == Urgency::forced});
  }
  /// The worker of a frozen child ends, and the child stays frozen. If it is thawed, a new worker gets
  /// `state`.
  void retire(const Uid& uid, std::shared_ptr<const Bytes> state);
  bool is_exiting() const { return exits_at_ != kNever; }
  /// If this node exits: the last moment at which a child can still be handed over.
  Time last_handover() const;
  void cancel_freeze(const LocalChild& child) { ctx_.emit(effect::CancelFreeze{child.serial}); }
  /// A frozen one goes on, under a higher epoch if one is given.
  void thaw(LocalChild& child, std::uint64_t epoch);
  /// Starts a worker that waits for activate(); it has no row.
  void prepare(const Child& child, std::uint64_t epoch, Role role, NextState state);
  void activate(LocalChild& child);
  /// Of a passive one that runs, and is to follow the active one: its worker starts again with that one's
  /// state, if there is one, and waits to be promoted.
  void succeed(LocalChild& child, NextState state);
  /// It stays passive.
  void end_succession(const Uid& uid);
  /// The child has come with a state, and each worker has failed to start with it so far.
  bool has_unused_state(const LocalChild& child) const;
  /// Its worker is a stand-in that only keeps a state.
  bool only_keeps_state(const LocalChild& child) const;
  /// Of a failed child with an unused state: it is tried again here, or waits until its new owner asks for
  /// it.
  void retry(LocalChild& child);
  /// Of a child with an unused state that waits for its restart: it is frozen and retired. Returns the state.
  std::shared_ptr<const Bytes> freeze_unused(const Uid& uid);
  /// Of a frozen active one that another one has followed: it goes on as a passive one.
  void step_back(LocalChild& child);
  /// How long its worker's on_stop may take.
  Duration shutdown_timeout(const LocalChild& child) const;
  /// It waits here to be told to run, or to be active.
  bool is_prepared(const Uid& uid) const;

  void on(const event::WorkerUp& up);
  void on(const event::WorkerUsed& used);
  void on(event::WorkerFrozen& frozen);
  void on(const event::WorkerPrepared& prepared);
  void on(const event::RoleTaken& taken);
  void on(event::WorkerDown& down);
  void on(event::Undelivered& back);
  void tick();
  Time next_deadline() const;

 private:
  /// Serials count up as uids do, and share their index.
  static Uid key_of(std::uint64_t serial) { return {{}, serial}; }

  /// The attempts of stop_at_rest() for one worker. An attempt passes the phases in their order.
  struct Rest {
    enum class Phase : std::uint8_t { serving, holding, cancelling, pausing, over };
    Time since{};  ///< of the first attempt
    Time due{};    ///< the end of the phase
    Phase phase = Phase::serving;
    bool patient = false;
    bool is_first = true;
    bool has_held_long = false;
    const char* limit = nullptr;  ///< the option by which it stops after this hold; null: it goes on
    std::string why{};            ///< the attempt has failed
  };
  void enter(std::uint64_t serial, Rest::Phase phase, Duration length);
  void go_on_resting(std::uint64_t serial);
  Duration plan_hold(const LocalChild& child, Rest& rest) const;
  void pause_resting(const LocalChild& child, std::string why);
  void hurry_rests();
  void tell_role(const LocalChild& child, Role role);
  static void end_demotion(LocalChild& child);
  LocalChild& add(const Child& child, std::uint64_t epoch, Role role);
  LocalChild* running_as(std::uint64_t serial);
  void add_what_came_back(event::WorkerDown& down);
  void stop_to_renew(LocalChild& child, StopReason reason,
                     effect::Teardown teardown = effect::Teardown::full);
  void move_to_host(LocalChild& child);
  void renew(LocalChild& child, event::WorkerDown& down);
  void fail_succession(LocalChild& child, const std::string& why, bool state_refused);
  bool refuses_state(LocalChild& child, const event::WorkerDown& down);
  void set_next_state(const Uid& uid, NextState state);
  void launch(LocalChild& child, StartReason reason);
  void relaunch(LocalChild& child);
  void write_row(const LocalChild& child, InstanceState state);
  bool lives(const Uid& uid) const;
  void forget(LocalChild& child, std::vector<PostedMessage> leftovers);
  void on_child_down(LocalChild& child, event::WorkerDown& down);
  void on_crash(LocalChild& child, const event::WorkerDown& down);
  void on_own_end(LocalChild& child, WorkerExit exit);
  void on_retired_down(LocalChild& child, event::WorkerDown& down);
  void revive(LocalChild& child);
  void fail(LocalChild& child, const std::string& note, const std::string& why);
  void try_again(const Uid& uid);
  Duration crash_window(const LocalChild& child) const;
  std::size_t count_crash(LocalChild& child, bool keeps_earlier);
  void restart_now(LocalChild& child);
  void restart_in_place(LocalChild& child);
  bool awaits_move(const LocalChild& child) const;
  void back_off(LocalChild& child, Duration pause);
  void end_backoff(LocalChild& child);

  Context& ctx_;
  Registry& registry_;
  RegistrySync& registry_sync_;
  SupervisorEvents& events_;
  RoleSignal signals_ = RoleSignal::all;
  bool tells_saves_ = false;
  Slab<LocalChild> children_{};
  UidIndex by_uid_{};
  UidIndex by_serial_{};
  std::map<std::pair<Time, Uid>, LocalChild*> backoff_{};
  std::map<std::uint64_t, std::vector<PostedMessage>> came_back_{};  ///< by serial, until its WorkerDown
  std::map<std::uint64_t, Rest> resting_{};                          ///< by serial
  std::multimap<Time, std::uint64_t> rests_{};  ///< their serials by Rest::due, also by former values of it
  Time exits_at_ = kNever;
  bool store_lost_ = false;
  /// The ids of activations that have ended: a message may still come back from one.
  RecentMap<Uid, std::string> ended_activations_{std::chrono::seconds(10)};
  std::uint64_t last_serial_ = 0;
  std::map<Uid, event::Brought> brought_{};  ///< of children that have yet to start here
  /// What the next worker of a child starts with. It stays until on_start has returned, or while a keeper
  /// runs.
  std::map<Uid, NextState> next_states_{};
  FailureRetries retries_{ctx_};
  std::map<std::string, effect::Teardown> isolated_{};  ///< by type
};

}  // namespace processhub::protocol
