// Admin requests: what hubctl and other clients may ask of a node. A request is a verb with a msgpack map of
// arguments; the answer is a code (0, or the value of an ErrorCode) and a msgpack value. Unknown verbs,
// unknown or mistyped arguments are `invalid` and named. Runs on the callback pool; never blocks it: requests
// that take time answer when they are done. Only `snapshot` waits there, for one page from the store.
//
//   verb      arguments (defaults)            answer
//   nodes     all=false (also down and left)  [{"name","incarnation","endpoint","state"}]
//   list      local=false, contains="",       [child] by id, those whose id contains the text, at most
//             limit=0, specs=false,           so many (0: all); with specs as lookup has them; only those
//             parent="", after=""             that belong to this child; only those behind this id;
//             metadata={}                     only those with all these pairs, of which none may be masked
//   warnings  send="", stop=[]                [text] about a send to that id, and about erasing those ids
//   tree      limit=0, parent="", path=[]     [child], each followed by those that belong to it; only those
//                                             behind this one, named with all that are above it
//   tag       tag, limit=0, after=""          [child]
//   lookup    id                              child with "spec" and "metadata"; no_such_child
//   dump      limit=0, after=""               text, one line per instance; with a limit [{"id","text"}]
//   status    - {"node","hub","version","uptime_ms","members","joined","locked",
//                                             "partitioned","children_local","children_total","digest",
//                                             "incarnation","time_us","stats":{counter: n}}
//   digest    -                               {"digest": 16 hex digits}
//   admits    name=""                         {"refusal"?,"namesake"?}: why the key that asks may not be this
//                                             node; the address of a node of that name that is up
//   moves     -                               {"done","under_way","waiting","took_ms","rest_ms","moves"}: how
//                                             many children came to the asked node since it was last at
//                                             rest, and [{"id","from","to","phase","age_ms"}] to it and from
//                                             it
//   inspect   -                               the inside of the asked node: locks and what waits behind
//                                             them, peers, links, sockets, moves, digests, options, and what
//                                             it knows to be wrong with itself: "concerns", "file_changes",
//                                             "native_crashes" [crash], "stuck_workers"
//                                             [{"id","ms","inline"}]; "isolated_types" [crash];
//                                             "hosts" [{"type","child","pid","workers","memory",
//                                             "memory_limit","restarts","last_death","last_death_ms"?}];
//                                             "entities": {"active","store_format","delayed"?,
//                                             "stored"?,"messages"?,"oldest_ms"?,"dead_letters"?}
//   explain/ID  -                             the child as lookup has it, with "origin","first","owners",
//                                             "distribution","candidates" (the nodes as it ranks them, each
//                                             with "score"?,"why","unable"), "wish","waits" (why it is not
//                                             where it belongs), "crash"? if it is quarantined
//   metrics   -                               {"node","hub","metrics":{name:{"kind","series"}}}
//   events    after=0, limit=500, child=""    {"events":[{"number","time_us","part","level","text",
//                                             "children"}],"missed","last"}: the node's journal behind a
//                                             number; "children" are some if there are many, with the
//                                             given one if it is among them
//   tap       watcher (any number), most=400, {"messages":[[time µs, hop, kind, peer, child, message, topic,
//             child, kind, topic (filters)    token, trace, size, body]],"dropped"}: since the last time; the
//                                             first opens the tap, which ends 2 s after the last
//   types     -                               [{"type","entity","takes_any_message","messages":[{"name",
//                                             "reads","schema","answer"}]}], with JSON schemas
//   hot-begin watcher (any number),           {"is_open"}; opens that watcher's window for `hot`, for at
//             measure_states=false            most 30 s, unless 16 are open
//   hot       watcher, by="cpu", most=100     {"window_ms","children":[usage],"types":[usage]}; closes it
//   flows     -                               {"flows":[{"way","type","other","count"}]}, estimated since
//                                             the first of the requests that are under 5 s apart
//   slow      -                               [{"child","type","message","ago_ms","total_ms","mailbox_ms"?,
//                                             "handler_ms","store_ms"?,"error"?,"trace"?}]
//   inspect-child  id                         {"id","type","node","activity","mailbox","running"?,"timers",
//                                             "subscriptions","durable_subscriptions"} of a worker of the
//                                             asked node, at once
//   topics    pattern=">", most=100           {"patterns":[{"pattern","workers","programs","clients",
//                                             "delivered","missed","waiting_bytes"}],"more",
//                                             "durable_subscriptions":[{"name","topic","message","to"}]}
//   inspect-state  id, stored=false           {"state"?,"state_hex"?,"state_error"?,"state_bytes",
//                                             "state_from","reminders"}, after the worker's next turn
//   freeze, unfreeze  -                       nil; no child moves or is taken over, on any node
//   drain, undrain  -                         nil; the asked node gives its children away, and stays
//   apply-files  -                            nil; static children that run otherwise than this node's file
//                                             says restart, and those that no file has any more stop. A
//                                             durable child that would lose its state is spared
//   lock      reason="an operator", level=10  {"token"}: the asked node's queue is locked
//   unlock    token                           nil
//   start     specs, timeout_ms=10000,        {"status","rolled_back",
//             rollback=false,                 "children":[{"id","instances","error"?}]}
//             check_existing=true,
//             ensure=false                    a child that lives is waited for until it runs
//   stop      ids | prefix | tag | parent,    {"status","children":[{"id","nodes","error"?}]}, with those
//             timeout_ms, limit=0, after=""   that belonged to them. If `limit` or more are selected,
//                                             only so many stop, and "after" says how to ask for the rest.
//                                             What is durable is refused
//   erase     as stop                         the same, and it deletes stored state
//   join      endpoint, timeout_ms=10000      nil when both clusters are one
//   call      id, message, body=nil,          the handler's answer, with field names
//             timeout_ms=5000
//   cast      id, message, body=nil           nil; no_such_child if this node has joined and knows of none
//   metadata  id, set? {key: value}           {key: value}, as it is afterwards; set replaces all
//   migrate   id, node (its name),            nil when the child runs there
//             timeout_ms=10000
//   unisolate type                            nil; its children start on threads again
//   forget    node (its name)                 nil; it is down, does not come back, and counts as left
//   reset-cluster-size  -                     nil; every node that is up has been told, no other one counts
//   restart   ids: clears `failed`, and what   {"children":[{"id","restarted","code"?,"error"?}]}; when all
//             runs on the asked node starts   run again. Code `moved`: it is not failed and runs elsewhere
//             again in place
//
//   records   after="", most=100              {"children":[record],"more"}: of the store, by id, behind
//                                             `after`
//   stored    id                              {"revision","saved_us","bytes","generation"}: what the store
//                                             has of a durable child
//   import    children: [record]              {"children":[{"id","code"?,"error"?}]}; they run a moment later
//   check-import  children, unknown_fields?   nil, or {"index","error"} of the first record that is wrong
//   reset     id                              nil; its next life begins from its args
//   snapshot  snapshot=0, after="", most=100  {"snapshot","lines","after"?}: the lines of an export. The
//   first
//                                             answer has none, and the last one has no "after"
//   import-part  name (a random number),      nil, or as check-import; the node keeps the lines
//             first, lines, unknown_fields?
//   import-all  name, lines (how many)        nil or {"outdated_views"} when the store has them all
//   entities  prefix, after="", most=100,     {"entities":[{"id","revision","saved_us","node"?,"state"?}],
//             contents?                       "now_us": the store's clock,
//                                             "next"?: the arguments for the next page}
//   messages  dead=false, most=100, after="", {"messages":[{"tag","to","number","message","sent_us",
//             after_number=0, contents?,      "attempts","error","due_us"?,"body"?}],"now_us","next"?}
//             delayed=false (list those too)
//   resolve-message  tag, retry=false, id?    {"tag","to"}; it is dropped or retried, if its receiver is `id`
//   retry-messages, drop-messages             {"messages": how many were still there}; in the given order
//             ids, tags, numbers (one each for a message)
//   reset-entity  id, cannot_stop=false       nil; already_started if it is active, or a workflow that can
//                                             be erased instead
//   store-upgrade  -                          {"format"}
//   store-purge  older_than_ms=3600000        {"tombstones","more"}: one slice
//
//   record    {"id","spec","metadata","revision","saved_us","state"?,"state_hex"?,"reminders"?}; state_hex if
//             it is no JSON; "damaged": {"spec"?,"record"?} has in hex what cannot be read
//   child     {"id","type","tag","parent"?,"durable"?,"entity"?,"instances":[instance]}; lookup adds
//   "spec","metadata" crash     {"child","node","cause","place","time_us","text","stack":[text]} instance
//   {"node" (its name),"ref","role","state","generation"} spec
//   {"id","type","args"?,"tag"?,"restart"?,"executor"?,"metadata"?,"max_restarts"?,
//             "max_seconds"? (ms),"shutdown_timeout"? (ms),"passivate_after"? (ms),"requires_role"?,"nodes"?
//             [name],"parent"?,"crashes_with_parent"?,"durable"?,"quiet"?}; args is any value, the worker
//             gets it as msgpack
//   error     {"code": name, "error": text}; the whole answer when the code is not 0. But a start, stop or
//             restart that fails in part answers its usual map, with "code" and "error" of the first failure
//             that is a cause (not a roll-back) added
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/entity_declarations.hpp"
#include "core/api/hub_port.hpp"
#include "core/protocol/effect.hpp"
#include "core/protocol/report.hpp"
#include "core/runtime/admin/admin_rights.hpp"
#include "core/runtime/admin/staged_import.hpp"
#include "core/runtime/operate/figure_history.hpp"
#include "core/runtime/operate/tap.hpp"
#include "core/runtime/views/journal.hpp"
#include "core/runtime/views/registry_view.hpp"
#include "core/store/store.hpp"
#include "core/worker/figures/failure_window.hpp"
#include "processhub/child.hpp"
#include "processhub/future.hpp"
#include "processhub/hub.hpp"
#include "processhub/metrics.hpp"

namespace processhub::runtime {

class WorkerHost;

/// What admin requests need of a hub; the hub itself in a program, a double in tests.
class AdminHub : public HubPort {
 public:
  virtual Future<Bytes> call_raw(std::string_view id, std::string_view message, Bytes body,
                                 std::chrono::milliseconds timeout, bool named, CallerPtr caller) = 0;
  virtual Result<void> cast_raw(std::string_view id, std::string_view message, Bytes body,
                                CallerPtr caller) = 0;
  virtual std::vector<ChildInfo> list_some(ListFilter filter, Scope scope) const = 0;
  virtual std::string dump() const = 0;
  virtual Metrics metrics() const = 0;
  virtual const Journal& journal() const = 0;
  virtual Tap& tap() = 0;
  /// Of durable children; null: this node has none.
  virtual store::Store* store() const { return nullptr; }
  StagedImport& staged_import() { return staged_import_; }
  // Null in tests that have no workers.
  virtual const WorkerTypes* worker_types() const { return nullptr; }
  virtual const WorkerHost* workers() const { return nullptr; }
  /// For a subscription of the program or the gateway.
  virtual std::uint64_t waiting_bytes(SubscriptionId /*id*/) const { return 0; }
  /// For `doctor`: those of the parts around the node, such as the gateway.
  virtual std::vector<protocol::Concern> concerns() const { return {}; }
  virtual std::vector<RecentFailures> recent_failures() const { return {}; }
  /// Null: this node does not have the type.
  const WorkerClass* worker_class(std::string_view type) const {
    return worker_types() != nullptr ? worker_types()->find(type).get() : nullptr;
  }
  /// Of a child or an entity. Null: this node does not know the child, or does not have its type.
  /// metrics() adds a sample. Null: none is kept.
  virtual const FigureHistory* history() const { return nullptr; }
  const WorkerClass* worker_class_of(std::string_view id) const {
    const auto child = lookup(id);
    return worker_class(child ? child->spec.type : entity_type_in(id));
  }
  /// Names in args and metadata that are not shown.
  virtual const std::vector<std::string>& masked() const = 0;
  /// Who changes what, for the log and the journal.
  virtual void note_change(Change change) = 0;
  virtual void note_refused(const Principal& who, const Error& why) = 0;

 private:
  StagedImport staged_import_{};
};

struct AdminResult {
  std::uint8_t code = 0;
  Bytes body{};  ///< msgpack
};

/// What is answered in place of an answer that the session cannot carry.
AdminResult too_long_answer(std::string_view verb);

/// Calls `answer` exactly once, on this thread or, when the request is done, on the callback pool.
void handle_admin(AdminHub& hub, const protocol::effect::AdminQuery& query,
                  std::function<void(AdminResult)> answer);

}  // namespace processhub::runtime
