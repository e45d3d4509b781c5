// The codes of all findings, also those that nodes raise. docs/reference/doctor.md is generated from this
// table, and tools/docs/reference.py fails if the sources raise a code that it lacks.
#pragma once

#include <array>
#include <string_view>

namespace processhub::monitor {

struct FindingCodes {
  std::string_view section;  ///< of doctor.md
  std::string_view codes;    ///< separated by spaces
  std::string_view meaning;  ///< in Markdown
};

inline constexpr auto kFindingCodes = std::to_array<FindingCodes>({
    {"outcomes", "type_fails", "many messages and starts of one worker type fail"},
    {"outcomes", "workflows_fail", "many of the ended workflows of one type have failed"},
    {"outcomes", "gateway_fails", "many HTTP requests get one error status, or any of several"},
    {"limits", "publications_lost publications_uncertain publications_refused",
     "in the last minute, publications were lost; subscribers got an inexact report, which is never an "
     "alarm; publications were refused"},
    {"limits", "publications_skipped",
     "in the last minute, publications matched the topic of a durable subscription, but none of its "
     "messages. "
     "It is never an alarm"},
    {"limits", "log_lines_lost queries_fail key_reused children_displaced",
     "the same for log lines, queries of views, idempotency keys used for another message, and durable "
     "children that another node has claimed"},
    {"limits", "near_limit",
     "a node uses 80 % of its file descriptors, 85 % of the memory that it can get, or 90 % of its store's "
     "disk or its gateway's connections; for memory and disk, less than 2 GiB must be left"},
    {"limits", "steady_growth",
     "for 40 s, one of these or the fullest mailbox has grown at a rate that reaches its limit in 30 "
     "minutes; or another queue by 1,000 entries or 4 MiB"},
    {"repeats", "repeats",
     "three times in 5 minutes, the last within a minute, a node went down, was paused, lost a direct "
     "connection, saw its store restart, or freed a lock. Graceful restarts do not count"},
    {"repeats", "node_differs",
     "a node has four times the memory of the others and 512 MiB more, or four times their share of a type's "
     "failures; or it lacks a handler that others have, and no node has started for 10 minutes"},
    {"nodes", "node_down", "a member died and has not returned"},
    {"nodes", "silent_node", "a member does not answer: it is stopped, swapping or overloaded"},
    {"nodes", "slow_line", "a member answers the other nodes, but is too slow to reach from this machine"},
    {"nodes", "unreachable", "nothing answers at an address that you gave"},
    {"nodes", "one_way views_differ no_session",
     "traffic between two nodes passes in one direction only, or not at all; reported when two polls in a "
     "row agree"},
    {"nodes", "alone", "a node has seeds, but has found no other node"},
    {"nodes", "port_conflict unreachable_seed",
     "another program or a node with other keys answers at a member's or seed's address; or nothing does"},
    {"nodes", "no_quorum frozen", "the node has no quorum; moves are frozen"},
    {"nodes", "joining drained", "a node has been joining for 10 s, or drained for 5 minutes"},
    {"nodes", "votes_lost votes_unsaved",
     "too many nodes restarted [without their votes](strategies/majority_quorum.md#when-a-majority-is-gone); "
     "a node cannot store its votes"},
    {"nodes", "lock_held lock_freed",
     "the event queue has been locked for over 3 s (critical from 10 s); a forgotten lock was released"},
    {"nodes", "stalled_subscriber", "a node does not read another node's cluster events"},
    {"nodes", "publications_blocked",
     "another node's `pub_listen` address is unreachable, so its cluster events take the slower request "
     "connection"},
    {"nodes", "slow_peer send_refused gaps bad_frames",
     "the network or a receiver is too slow; frames are malformed"},
    {"nodes", "clock_skew versions_differ registries_differ",
     "the nodes' clocks, versions or registries differ"},
    {"nodes", "thread_saturated",
     "one of the [threads that limit a node](../operations/capacity.md#use-a-large-server) uses 90 % of a "
     "core"},
    {"nodes", "log_file", "a node cannot write its log file"},
    {"refusals", "config_differs another_cluster refused", "a node was not admitted; the text says why"},
    {"refusals", "duplicate_name", "a second node with the same name tried to join"},
    {"refusals", "wrong_key handshake_failed",
     "somebody connected with an unknown key, or with another protocol"},
    {"refusals", "key_refused", "a seed does not accept this node's key"},
    {"refusals", "request_refused", "a client's key lacks the right for its request"},
    {"refusals", "too_many_clients", "a node has reached its [limit of clients](limits.md)"},
    {"refusals", "options_wait options_old",
     "a node's [strategies](../operations/running-a-cluster.md#change-the-strategies-of-a-running-cluster) "
     "are waiting for the other nodes, or are outdated"},
    {"children", "native_crash",
     "a child has [crashed a node](../guide/when-a-worker-crashes.md#segfaults) and is quarantined"},
    {"children", "child_failed",
     "a child could not start or crashed too often, or a durable one has ended itself"},
    {"children", "crash_loop", "a child keeps crashing, too slowly to count as failed"},
    {"children", "runs_nowhere missing_type",
     "no node has a child's role or type, or moves are frozen; a node lacks a type that it should run"},
    {"children", "state_stuck",
     "a child cannot move, because its state cannot be saved or sent; or it has moved, and cannot read its "
     "state"},
    {"children", "runs_twice", "a child without replicas keeps running on several nodes"},
    {"children", "files_changed",
     "static children differ from the config files; run `hubctl apply`, or `hubctl erase` for a durable "
     "child whose state they would discard"},
    {"children", "outlives_parent",
     "a durable child is stored with `crashes_with_parent`, which has no effect on it"},
    {"children", "files_disagree", "two nodes' config files declare a child differently"},
    {"children", "section_absent",
     "for a minute, only the config file of an absent node has declared a running child"},
    {"children", "host_crash host_memory",
     "a [host](../guide/workers-in-processes.md) has died in the last minute; a host uses 80 % of "
     "`host_memory`"},
    {"children", "host_busy",
     "the named child has been in one handler for 3 s, and other workers share its host"},
    {"children", "host_blocking_threads",
     "blocking functions have waited 3 s for a thread of a host; it names the child that uses most of the "
     "threads"},
    {"children", "host_start host_version",
     "a host [does not start, or restarts slowly](../guide/workers-in-processes.md#when-hosts-start); a host "
     "has loaded a file that was replaced"},
    {"children", "isolated_type",
     "a type [runs in hosts](../guide/workers-in-processes.md#use-hosts-only-after-a-crash) because one of "
     "its children has crashed a node"},
    {"children", "stuck_worker", "a pooled or inline handler has been running for over a second"},
    {"children", "handler_blocks",
     "an exclusive or transactional handler has held other messages back for over 5 s; it may need "
     "`ph::reentrant`"},
    {"children", "leaked_threads pool_exhausted",
     "a stuck handler still holds its thread after a restart of its child; 64 threads are held"},
    {"children", "backlog", "a new message to a child would wait over 5 s; critical while calls time out"},
    {"children", "message_retried",
     "the handler of a sent message or a reminder has failed three times, and is retried"},
    {"children", "call_cycle", "a call was refused, because exclusive handlers wait for each other"},
    {"children", "calls_time_out", "calls to one child keep timing out, and no other finding explains it"},
    {"children", "mailbox_flood mailbox_full", "a mailbox is over half full, or was full"},
    {"children", "dead_letters", "casts were not delivered"},
    {"gateway", "gateway_full",
     "in the last 10 minutes the gateway has refused a connection, because all `gateway_connections` were in "
     "use"},
    {"gateway", "gateway_share",
     "in the last 10 minutes a user or token has exceeded its [share of the connections](gateway.md#limits)"},
    {"gateway", "gateway_tokens",
     "the token file cannot be read or has a mistake, so the previous tokens stay valid"},
    {"gateway", "gateway_certificate",
     "the gateway's certificate has expired or expires within 14 days, or its changed files cannot be used"},
    {"gateway", "blocking_threads",
     "blocking functions or `run` steps wait, and no thread of the node has become free for 3 s; it names "
     "the child that has held one longest"},
    {"gateway", "registry_file",
     "the node cannot write its "
     "[`registry_file`](../operations/running-a-cluster.md#keep-children-across-a-full-stop)"},
    {"gateway", "otlp_collector",
     "the node's last [export of spans](../guide/looking-inside.md#when-the-collector-fails), within 10 "
     "minutes, failed or was partly rejected, or its queue of spans was full"},
    {"store", "store_silent store_slow", "the store does not answer a node, or takes over a second"},
    {"store", "store_overloaded",
     "the node [refuses work](../concepts/durability.md#when-the-store-is-overloaded) that the store would "
     "not finish in time"},
    {"store", "activations_refused",
     "the node is at one of its [limits on entities](limits.md#entities-and-sent-messages)"},
    {"store", "store_lease_connection",
     "the node's second connection to PostgreSQL is refused or hangs, so its lease shares the first"},
    {"store", "store_refuses",
     "the store keeps refusing a request for one child, for example because its row is locked"},
    {"store", "store_rejects",
     "in the last minute the database has [rejected a value](stores.md#errors-of-the-database)"},
    {"store", "store_encoding", "the PostgreSQL database is not UTF-8"},
    {"store", "store_copied",
     "a member writes to a copy of the store, so durable children lose changes when they move"},
    {"store", "store_shared",
     "a node that is not a member uses the store: there is a network partition, or a second cluster"},
    {"store", "store_missing", "a durable entity type loses every change, because no member has a store"},
    {"store", "store_restored",
     "this node has dropped the tables that a [restore](../operations/backup.md) of an earlier format had "
     "left behind"},
    {"store", "store_damaged", "a stored spec [cannot be read](../operations/backup.md#repair-damage)"},
    {"store", "store_went_back",
     "the store has lost saves or messages, after a restore or a failover; their workers have restarted from "
     "what it has"},
    {"store", "messages_undeliverable",
     "[sent messages](../guide/sending.md) wait for a receiver that does not exist, has failed, cannot "
     "start, or is not durable"},
    {"store", "messages_need_upgrade reminders_need_upgrade",
     "a sent message or a reminder [waits for a node that can handle "
     "it](../guide/changing-messages.md#add-a-message)"},
    {"store", "messages_old messages_dead",
     "a sent message has waited for over a minute; the store has dead letters"},
    {"store", "step_ignores_stop",
     "the work of a `run` goes on 3 s after its [timeout or "
     "cancel](../guide/workflows.md#attempts-and-timeouts)"},
    {"store", "workflows_blocked",
     "a workflow is [blocked](../guide/workflows.md#when-a-workflow-is-blocked); the finding names it and "
     "its step"},
    {"store", "views_outdated",
     "entities have an outdated view or none, so queries can miss them; see [Add or change a "
     "view](../guide/views.md#add-or-change-a-view)"},
    {"store", "expiry_paused",
     "a type's `expire_after` has no effect: the nodes have different values, or the store lacks format 3"},
    {"store", "subscription_missing",
     "a node cannot read a [durable subscription](sending.md#durable-subscriptions) "
     "of another, so its publications do not reach that receiver"},
    {"store", "store_old_snapshot",
     "a transaction or a replication slot has kept PostgreSQL from removing 5,000 handled messages, which "
     "slows inboxes"},
    {"store", "store_unsafe",
     "PostgreSQL can lose confirmed commits: `fsync` or `synchronous_commit` is off, or no standby is "
     "synchronous"},
});

}  // namespace processhub::monitor
