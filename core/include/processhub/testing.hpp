// The test kit: a whole cluster in one thread and in virtual time, to test your own workers and strategies.
// Core, codec, sessions and failure detection are those of a program; network and clock are simulated;
// workers are instances of your classes. Nothing happens unless a member steps time, an hour takes no hour,
// and the same seed gives the same history. Link processhub::testing. One thread.
//
// A slip of the test itself (an unknown node, a wrong option, a step from inside a worker) throws
// std::invalid_argument or std::logic_error; what a program could meet is a Result.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/config.hpp"
#include "processhub/export.hpp"
#include "processhub/hub.hpp"
#include "processhub/message.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/strategy_catalog.hpp"
#include "processhub/time.hpp"
#include "processhub/trace.hpp"
#include "processhub/worker.hpp"

namespace processhub::testing {

struct ClusterOptions {
  std::uint64_t seed = 1;         ///< decides every delay and every fault
  WorkerTypes types{};            ///< that each node can run
  StrategyCatalog strategies{};   ///< beside the built-in ones; config names those in use
  HubConfig config{};             ///< of every node; names, addresses and seeds are the kit's
  std::string faults{};           ///< as for Cluster::faults
  std::size_t trace_lines = 200;  ///< kept for trace(); 0: no trace, which is two to three times faster
  /// Each durable worker is made anew from its record after every turn: what is missing in its state shows at
  /// once.
  bool rebuild_workers = false;
};

/// A promise of the hub that was broken (see docs/internals/testing.md): a bug of the hub, or of a
/// strategy.
struct Violation {
  Time when{};
  std::string invariant{};
  std::string what{};
};

struct StoredMessage {
  std::string receiver{};
  std::string message{};  ///< its name
  std::string tag{};
  std::uint32_t attempts = 0;  ///< that have failed
  std::string error{};         ///< of the last one
};

/// Fine, or what is wrong. Prints itself, so that CHECK(cluster.settle()) says why it failed.
class Verdict {
 public:
  Verdict() = default;
  explicit Verdict(std::string problem) : problem_(std::move(problem)) {}
  explicit operator bool() const { return problem_.empty(); }
  const std::string& str() const PROCESSHUB_LIFETIMEBOUND { return problem_; }  ///< empty: fine

 private:
  std::string problem_{};
};
PROCESSHUB_API std::ostream& operator<<(std::ostream& out, const Verdict& verdict);

/// An answer that may come while time is stepped. Copies see the same one.
template <class T>
class Pending {
 public:
  bool ready() const { return answer_->has_value(); }
  /// Throws std::logic_error before it is ready.
  const Result<T>& result() const {
    if (!ready())
      throw std::logic_error(
          "processhub::testing: the answer has not arrived yet; advance the simulated time first");
    return **answer_;
  }

 private:
  friend class Cluster;
  std::shared_ptr<std::optional<Result<T>>> answer_ = std::make_shared<std::optional<Result<T>>>();
};

/// What a subscription of the test has received, while time was stepped. Copies see the same. It ends with
/// its node, or with its last copy.
class Subscription {
 public:
  const std::vector<TopicMessage>& messages() const { return *messages_; }
  /// The reports of its losses.
  const std::vector<Missed>& missed() const { return *missed_; }

 private:
  friend class Cluster;
  std::shared_ptr<std::vector<TopicMessage>> messages_ = std::make_shared<std::vector<TopicMessage>>();
  std::shared_ptr<std::vector<Missed>> missed_ = std::make_shared<std::vector<Missed>>();
};

class PROCESSHUB_API Cluster {
 public:
  explicit Cluster(ClusterOptions options = {});
  ~Cluster();
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  // -- nodes. A new one knows the addresses of those that are there; it boots and joins as time passes.
  /// `adjust` may change this node's weight, zone, roles …
  void add_node(const std::string& name, const std::function<void(HubConfig&)>& adjust = {});
  /// Another version of the program, with types of its own.
  void add_node(const std::string& name, const std::function<void(HubConfig&)>& adjust, WorkerTypes types);
  /// They know each other's addresses.
  void add_nodes(const std::vector<std::string>& names);
  /// A program that is no node, as with a Client: it knows the addresses of the nodes that are there. Its
  /// name stands where a node's does in call(), cast() and their kin.
  void add_client(const std::string& name);
  void crash(std::string_view node);   ///< kill -9: peers see the connections end
  void vanish(std::string_view node);  ///< power lost: peers hear nothing any more
  void restart(std::string_view node);
  /// With another version of the program: with these types from now on.
  void restart(std::string_view node, WorkerTypes types);
  void pause(std::string_view node);  ///< SIGSTOP
  void resume(std::string_view node);
  /// Drains and leaves; steps time until done.
  Result<void> leave(std::string_view node);
  bool runs(std::string_view node) const;  ///< also while paused

  // -- network
  void cut(std::string_view a, std::string_view b);
  void cut_one_way(std::string_view from, std::string_view to);
  void split(const std::vector<std::string>& left, const std::vector<std::string>& right);
  void heal();
  void heal(std::string_view a, std::string_view b);
  /// The node does not reach the store of durable children. No name: nobody does. heal() ends it.
  void cut_store(std::string_view node = {});
  /// Sets fault options from "name=value …": "loss=0.02 delay_max=20ms worker_crash=0.001". An unknown name
  /// is answered with the list of all.
  void faults(std::string_view settings);

  // -- time; starts at 0. After a violation it stands still.
  Time now() const;
  void run_for(Duration duration);
  /// Until `done()`, looked at after everything that happens; false: not within `limit`.
  [[nodiscard]] bool run_until(const std::function<bool()>& done, Duration limit);
  /// Until the cluster is as it should be: in every part that is not cut off, all nodes agree, each child
  /// runs exactly on its owners, nothing is locked or overdue. Needs at least half a second of virtual time.
  [[nodiscard]] Verdict settle(Duration limit = std::chrono::seconds(30));

  // -- what a program does with a Hub; each steps time until it is answered
  Result<StartResult> start(std::string_view node, std::vector<ChildSpec> specs, StartOptions options = {});
  Result<StopResult> stop(std::string_view node, std::vector<std::string> ids, StopOptions options = {});
  Result<StopResult> erase(std::string_view node, std::vector<std::string> ids, StopOptions options = {});
  Result<void> update_metadata(std::string_view node, const std::string& id, Metadata metadata);
  Result<void> restart_child(std::string_view node, const std::string& id);
  /// The node that is asked, the child, and where it shall run.
  Result<void> migrate(std::string_view node, const std::string& id, const std::string& target);
  /// As Hub::ensure_children.
  Result<StartResult> ensure(std::string_view node, std::vector<ChildSpec> specs, StartOptions options = {});
  /// The clusters of both nodes become one.
  Result<void> join(std::string_view node, std::string_view other);
  /// Calls, casts and sends that later enter at a node have this ctx().caller(), as if they came through its
  /// gateway. No rights are checked.
  void set_caller(CallerInfo caller);
  template <class R = detail::DeducedAnswer, class M>
  Result<detail::AnswerTo<R, M>> call(std::string_view node, std::string_view id, const M& message,
                                      std::chrono::milliseconds timeout = std::chrono::seconds(5)) {
    return call<R>(node, id, message, CallOptions{timeout});
  }
  template <class R = detail::DeducedAnswer, class M>
  Result<detail::AnswerTo<R, M>> call(std::string_view node, std::string_view id, const M& message,
                                      const CallOptions& options) {
    using Value = detail::AnswerTo<R, M>;
    const auto pending = begin_call<R>(node, id, message, options);
    wait([&pending] { return pending.ready(); }, in_range(options.timeout));
    return pending.ready() ? pending.result() : Result<Value>(unanswered("call", node));
  }

  // -- the same without a step; the answer comes while time is stepped
  Pending<StartResult> begin_start(std::string_view node, std::vector<ChildSpec> specs,
                                   StartOptions options = {});
  Pending<StopResult> begin_stop(std::string_view node, std::vector<std::string> ids,
                                 StopOptions options = {});
  Pending<StopResult> begin_erase(std::string_view node, std::vector<std::string> ids,
                                  StopOptions options = {});
  Pending<bool> begin_leave(std::string_view node);  ///< true when it has left
  template <class R = detail::DeducedAnswer, class M>
  Pending<detail::AnswerTo<R, M>> begin_call(std::string_view node, std::string_view id, const M& message,
                                             std::chrono::milliseconds timeout = std::chrono::seconds(5)) {
    return begin_call<R>(node, id, message, CallOptions{timeout});
  }
  template <class R = detail::DeducedAnswer, class M>
  Pending<detail::AnswerTo<R, M>> begin_call(std::string_view node, std::string_view id, const M& message,
                                             const CallOptions& options) {
    using Value = detail::AnswerTo<R, M>;
    Pending<Value> pending;
    begin_call_raw(node, id, message_name<M>(), processhub::encode(message), options,
                   [answer = pending.answer_](Result<Bytes> bytes) {
                     answer->emplace(detail::decode_answer<Value>(bytes));
                   });
    return pending;
  }
  template <class M>
  Result<void> cast(std::string_view node, std::string_view id, const M& message) {
    return cast_raw(node, id, message_name<M>(), processhub::encode(message));
  }
  /// To another instance than the active one, or to all of them.
  template <class M>
  Result<void> cast(std::string_view node, std::string_view id, const M& message, To to) {
    return cast_raw(node, id, message_name<M>(), processhub::encode(message), to);
  }
  template <class M>
  Result<void> broadcast(std::string_view node, std::string_view tag, const M& message) {
    return broadcast_raw(node, tag, message_name<M>(), processhub::encode(message));
  }
  /// As Hub::publish, on a node and not a client.
  template <class M>
  Result<void> publish(std::string_view node, std::string_view topic, const M& message,
                       PublishOptions options = {}) {
    return publish_typed(node, topic, detail::published_name<M>(), processhub::encode(message), options,
                         detail::LabelledBody::of(message));
  }
  Result<void> publish_raw(std::string_view node, std::string_view topic, std::string_view message,
                           Bytes body, PublishOptions options = {});
  /// As Hub::publish_confirmed, on a node or client: steps time until the store has every copy.
  template <class M>
  Result<void> publish_confirmed(std::string_view node, std::string_view topic, const M& message,
                                 const ConfirmOptions& options = {}) {
    const auto pending = begin_publish_confirmed(node, topic, message, options);
    wait([&pending] { return pending.ready(); }, in_range(options.timeout));
    return pending.ready() ? pending.result() : Result<void>(unanswered("publish_confirmed", node));
  }
  template <class M>
  Pending<void> begin_publish_confirmed(std::string_view node, std::string_view topic, const M& message,
                                        const ConfirmOptions& options = {}) {
    return begin_confirm(node, topic, detail::published_name<M>(), processhub::encode(message), options,
                         detail::LabelledBody::of(message));
  }
  /// As Hub::subscribe, on a node and not a client. It steps time until the subscription is in place.
  Result<Subscription> subscribe(std::string_view node, std::string_view pattern);
  /// As Hub::send: steps time until the store has the message.
  template <class M, std::convertible_to<SendOptions> Options = detail::BracedSendOptions>
  Result<void> send(std::string_view node, std::string_view id, const M& message,
                    const Options& options = {}) {
    const auto pending = begin_send(node, id, message, options);
    wait([&pending] { return pending.ready(); }, in_range(SendOptions(options).timeout));
    return pending.ready() ? pending.result() : Result<void>(unanswered("send", node));
  }
  template <class M, std::convertible_to<SendOptions> Options = detail::BracedSendOptions>
  Pending<void> begin_send(std::string_view node, std::string_view id, const M& message,
                           const Options& options = {}) {
    return begin_send_raw(node, id, message_name<M>(), detail::encode_labelled(message), options);
  }
  /// As Hub::find: steps time until the page is there.
  template <class V = NoView>
  Result<ViewPage<V>> find(std::string_view node, std::string_view type, const FindOptions& options = {}) {
    auto [id, message, body] = detail::find_call_for<V>(type, options);
    return detail::decode_page<V>(call_raw(node, id, message, std::move(body), options.timeout));
  }
  Result<Bytes> call_raw(std::string_view node, std::string_view id, std::string_view message, Bytes body,
                         std::chrono::milliseconds timeout = std::chrono::seconds(5));
  Result<void> cast_raw(std::string_view node, std::string_view id, std::string_view message, Bytes body,
                        To to = {});
  Result<void> broadcast_raw(std::string_view node, std::string_view tag, std::string_view message,
                             Bytes body);

  // -- what one node knows
  std::vector<NodeInfo> nodes(std::string_view seen_by) const;        ///< all it has met, itself included
  std::vector<std::string> up_nodes(std::string_view seen_by) const;  ///< names of those it believes up
  detail::Found<ChildInfo> lookup(std::string_view seen_by, const std::string& id) const {
    return find_child(seen_by, id);
  }
  std::vector<ChildInfo> list(std::string_view seen_by) const;  ///< sorted by id
  HubStats stats(std::string_view node) const;

  // -- what is really so
  /// Names of the nodes that run the child, sorted.
  std::vector<std::string> runs_on(std::string_view id) const;
  /// Ids of the children that run on the node, sorted.
  std::vector<std::string> children_on(std::string_view node) const;
  /// Names of the nodes on which the child belongs, best first: the distribution's choice among the nodes
  /// that `seen_from` can reach (default: the first that runs).
  std::vector<std::string> owners_of(std::string_view id, std::string_view seen_from = {}) const;
  /// The first of them; empty: none.
  std::string owner_of(std::string_view id, std::string_view seen_from = {}) const;
  /// Your own object behind the child's active instance, wherever it runs; with several (a cut) that of the
  /// highest generation. Null: none runs, it is passivated, or it is no W. Good until time is
  /// stepped.
  template <class W>
  W* worker(std::string_view id) const {
    return dynamic_cast<W*>(instance(id, {}));
  }
  template <class W>
  W* worker_on(std::string_view node, std::string_view id) const {
    return dynamic_cast<W*>(instance(id, node));
  }

  /// The sent messages that the store has, or its dead letters. Those of one receiver are in order.
  std::vector<StoredMessage> waiting_messages() const;
  std::vector<StoredMessage> dead_letters() const;
  /// Ids of the entities whose state the store has, sorted.
  std::vector<std::string> stored_entities() const;

  // -- when something is wrong
  /// Fine unless a promise was broken so far, or a request is overdue.
  [[nodiscard]] Verdict check() const;
  const std::vector<Violation>& violations() const;
  /// The last lines of what happened: events (<), effects (>), faults (*).
  std::string trace(std::size_t lines = 50) const;
  /// A hash of all lines so far; equal for equal histories.
  std::uint64_t trace_hash() const;

 private:
  using Answer = std::function<void(Result<Bytes>)>;
  void begin_call_raw(std::string_view node, std::string_view id, std::string_view message, Bytes body,
                      const CallOptions& options, Answer answer);
  Pending<void> begin_send_raw(std::string_view node, std::string_view id, std::string_view message,
                               Bytes body, SendOptions options);
  Result<void> publish_typed(std::string_view node, std::string_view topic, std::string_view message,
                             Bytes body, PublishOptions options, detail::LabelledBody labelled);
  Pending<void> begin_confirm(std::string_view node, std::string_view topic, std::string_view message,
                              Bytes body, const ConfirmOptions& options, detail::LabelledBody labelled);
  void wait(const std::function<bool()>& ready, Duration timeout);
  Error unanswered(std::string_view what, std::string_view node) const;
  Pending<StopResult> begin_end(std::string_view node, std::vector<std::string> ids, StopOptions options,
                                bool erases);
  std::optional<ChildInfo> find_child(std::string_view seen_by, const std::string& id) const;
  Worker* instance(std::string_view id, std::string_view node) const;

  friend class ProgramWorld;  // of hub-sim
  class Impl;
  std::unique_ptr<Impl> impl_;
};

struct ReplayReport {
  std::size_t replayed = 0;                      ///< workflows that have started and not ended
  std::map<std::string, std::string> blocked{};  ///< by id: why it would be blocked
};

/// Runs the functions of `types` against the journals in the output of `hubctl export`. No step has an
/// effect. `invalid`: a line cannot be read.
[[nodiscard]] PROCESSHUB_API Result<ReplayReport> replay_workflows(const WorkerTypes& types,
                                                                   std::istream& exported);

/// A distribution under test, and how far its promises go. The scenarios run on node-1 … node-5.
struct DistributionCase {
  StrategyCatalog strategies{};       ///< beside the built-in ones
  StrategyChoice distribution{};      ///< the one to check, by name, and its options
  std::vector<ChildSpec> children{};  ///< to be placed; their type is the kit's. Empty: shop-1/child-1 …
  std::vector<std::size_t> copies{1, 2};  ///< how many owners a child shall have: one run for each
  /// A node that joins takes children but moves none between the others; one that goes moves only its own.
  bool moves_little = true;
  /// It may give fewer owners than there could be (guided): children may run nowhere for a while.
  bool may_wait = false;
};

/// The scenarios of every distribution: its options, owners that are members, as many as asked for, alike on
/// all nodes and for the same view later, stable while unrelated nodes come and go; and in a simulated
/// cluster, on a good and on a bad network, that each child runs on its owners after starts, a join, a
/// crash, a leave and a return. Says what is wrong first. Takes about a second.
[[nodiscard]] PROCESSHUB_API Verdict check_distribution(const DistributionCase& what);

/// A strategy of another kind under test.
struct StrategyCase {
  StrategyCatalog strategies{};  ///< beside the built-in ones
  StrategyChoice choice{};       ///< the one to check, by name, and its options
};

// The scenarios of these kinds, in simulated clusters of at most five nodes, on a good and on a bad network.
// All look at name and options first, and at whether nodes that see the same get the same answers.

/// How many instances there are and what their roles are, for all sets of owners; in a cluster, that it is so
/// after a join, a crash, a leave and a return.
[[nodiscard]] PROCESSHUB_API Verdict check_redundancy(const StrategyCase& what);
/// Children with a state move because a node joins or leaves, and by hand: no call fails meanwhile, and the
/// state is there afterwards if the plan says so.
[[nodiscard]] PROCESSHUB_API Verdict check_migration(const StrategyCase& what);
/// Publications are lost, nodes come and go, and one is cut off for a while: all registries are equal again.
[[nodiscard]] PROCESSHUB_API Verdict check_synchronization(const StrategyCase& what);
/// Two of five nodes are cut off: a side that lacks the quorum runs nothing and refuses starts, the other one
/// goes on, and after the heal all children run, once.
[[nodiscard]] PROCESSHUB_API Verdict check_partition_tolerance(const StrategyCase& what);

}  // namespace processhub::testing
