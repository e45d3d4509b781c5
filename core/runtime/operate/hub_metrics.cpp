#include "core/runtime/operate/hub_metrics.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "core/runtime/operate/logging.hpp"

namespace processhub::runtime {

namespace {

using protocol::CountByCode;
using protocol::Histogram;
using Labels = MetricSeries::Labels;

double seconds(std::chrono::microseconds time) { return static_cast<double>(time.count()) / 1e6; }

/// Doubles hold 53 bits exactly: as many of a digest can be compared.
double comparable(std::uint64_t digest) { return static_cast<double>(digest >> 11U); }

class Builder {
 public:
  void gauge(const char* name, const char* help, double value) { one(MetricKind::gauge, name, help, value); }
  void counter(const char* name, const char* help, std::uint64_t value) {
    one(MetricKind::counter, name, help, static_cast<double>(value));
  }
  /// A metric with series that add() adds.
  void begin(MetricKind kind, const char* name, const char* help) {
    out_.all.push_back({std::string("processhub_") + name, help, kind, {}});
  }
  void add(double value) { out_.all.back().series.push_back({{}, value, {}, {}}); }
  void add(const char* label, std::string_view of, double value) {
    out_.all.back().series.push_back({Labels{{label, std::string(of)}}, value, {}, {}});
  }
  void add(const char* label, std::string_view of, std::uint64_t value) {
    add(label, of, static_cast<double>(value));
  }
  void histogram(const char* name, const char* help, const Histogram& of) {
    begin(MetricKind::histogram, name, help);
    add({}, of);
  }
  void add(Labels labels, std::uint64_t value) {
    out_.all.back().series.push_back({std::move(labels), static_cast<double>(value)});
  }
  void add(Labels labels, const Histogram& of) {
    MetricSeries series{std::move(labels)};
    series.value = seconds(of.sum);
    for (const auto bound : Histogram::kBounds) series.bounds.push_back(seconds(Duration(bound)));
    series.buckets.assign(of.buckets.begin(), of.buckets.end());
    out_.all.back().series.push_back(std::move(series));
  }
  Metrics take() { return std::move(out_); }

 private:
  void one(MetricKind kind, const char* name, const char* help, double value) {
    begin(kind, name, help);
    add(value);
  }
  Metrics out_{};
};

void add_hub(Builder& b, const MetricSources& from) {
  const auto& now = from.meters.core.now;
  b.begin(MetricKind::gauge, "info", "Always 1; the label has the ProcessHub version of this node");
  b.add("version", PROCESSHUB_VERSION, 1.0);
  b.gauge("joined", "1 once this node has joined its cluster", from.cluster.joined ? 1 : 0);
  b.gauge("partitioned", "1 while this node has no quorum", from.cluster.partitioned ? 1 : 0);
  b.gauge("settled", "1 while this node agrees with all others on the members and knows what they run",
          now.settled ? 1 : 0);
  b.gauge("alone", "1 while this node has seeds but has never reached another node through them",
          now.alone ? 1 : 0);
  b.gauge("publishers_unheard",
          "Nodes whose pub_listen address is unreachable, so that their events take the "
          "slower request connection",
          static_cast<double>(now.unheard));
  b.gauge("static_children_differing", "Static children whose spec differs from the config files",
          static_cast<double>(now.statics_differ));
  b.begin(MetricKind::gauge, "durable_without_store",
          "1 for each durable entity type while no member has a store");
  for (const auto& type : now.types_without_store) b.add("type", type, 1.0);
}

void add_queue(Builder& b, const MetricSources& from) {
  const auto& core = from.meters.core;
  b.gauge("queue_waiting", "Events waiting in the event queue", static_cast<double>(core.now.queue_waiting));
  b.gauge("queue_level", "Priority below which events wait; 0 while the event queue is not locked",
          core.now.queue_level);
  b.histogram("queue_wait_seconds", "How long events waited in the event queue", core.queue_wait);
  b.gauge("commands_waiting", "Requests of other threads that the event loop has not taken yet",
          static_cast<double>(from.commands_waiting));
}

void add_loop(Builder& b, const MetricSources& from) {
  b.histogram("loop_lag_seconds", "Time between two network polls of the event loop", from.meters.lag);
  b.gauge("loop_lag_max_seconds", "Longest time between two network polls since the start",
          seconds(from.stats.loop_lag_max));
}

void add_lock(Builder& b, const MetricSources& from) {
  static constexpr std::array kHolders = {"joining", "quorum", "redistribution", "user"};
  const auto& core = from.meters.core;
  b.gauge("locked", "1 while the event queue is locked and user requests wait", from.cluster.locked ? 1 : 0);
  b.begin(MetricKind::gauge, "lock_holders", "Holders of the lock of the event queue, by kind");
  for (std::size_t i = 0; i < kHolders.size(); ++i)
    b.add("holder", kHolders.at(i), core.now.lock_holders.at(i));
  b.gauge("lock_age_seconds", "Age of the oldest lock of the event queue", seconds(core.now.lock_age));
  b.counter("locks_freed_total", "Locks that were released because they were held too long",
            core.locks_freed);
}

void add_membership(Builder& b, const MetricSources& from) {
  constexpr std::array kStates = {NodeState::joining,  NodeState::up,      NodeState::suspect,
                                  NodeState::indirect, NodeState::leaving, NodeState::down};
  b.begin(MetricKind::gauge, "members", "Nodes by state as this node sees them, itself included");
  for (const auto state : kStates) {
    std::uint64_t count = 0;
    for (const auto& node : from.cluster.nodes) count += node.state == state ? 1 : 0;
    b.add("state", to_string(state), count);
  }
  b.begin(MetricKind::counter, "member_changes_total", "State changes of other nodes");
  b.add("change", "up", from.meters.core.members_up);
  b.add("change", "down", from.meters.core.members_down);
  b.add("change", "left", from.meters.core.members_left);
}

void add_registry(Builder& b, const MetricSources& from) {
  b.begin(MetricKind::gauge, "children",
          "Children in the registry: on this node (local) and in the cluster (total)");
  b.add("scope", "local", from.cluster.children_local);
  b.add("scope", "total", from.cluster.children_total);
  b.gauge("children_waiting", "Children that this node cannot place yet",
          static_cast<double>(from.meters.core.now.children_waiting));
  b.gauge("registry_digest", "53 bits of the registry digest; equal on all nodes of a stable cluster",
          comparable(from.cluster.digest));
}

void add_moves(Builder& b, const MetricSources& from) {
  const auto& core = from.meters.core;
  b.begin(MetricKind::gauge, "moves_running", "Children that are moving to or from this node");
  b.add("direction", "in", core.now.moves_in);
  b.add("direction", "out", core.now.moves_out);
  b.begin(MetricKind::counter, "moves_total",
          "Children that moved here, that were taken over from a lost node, and moves that were undone");
  b.add("result", "moved_here", core.moved_here);
  b.add("result", "taken_over", core.taken_over);
  b.add("result", "undone", core.moves_undone);
  b.histogram("move_seconds", "Time from the request to move a child here until it runs", core.move_time);
}

/// Every code of which there is one, and success.
void add_codes(Builder& b, const char* label, const CountByCode& counts) {
  for (std::size_t code = 1; code < CountByCode::kCodes; ++code) {
    if (counts.counts.at(code) > 0)
      b.add(label, to_string(static_cast<ErrorCode>(code)), counts.counts.at(code));
  }
}

void add_calls(Builder& b, const MetricSources& from) {
  const auto& core = from.meters.core;
  b.gauge("calls_open", "Calls that have no answer yet", static_cast<double>(core.now.calls_open));
  b.begin(MetricKind::counter, "calls_total", "Completed calls, by result: ok or the error code");
  b.add("result", "ok", core.calls_ended.counts[0]);
  add_codes(b, "result", core.calls_ended);
  b.histogram("call_seconds",
              "Duration of calls; of those to a local worker that is not durable, one in 32 is timed",
              core.call_time);
  b.gauge("messages_held", "Messages that wait for a starting or moving child",
          static_cast<double>(core.now.messages_held));
}

void add_mailboxes(Builder& b, const MetricSources& from) {
  b.gauge("mailbox_waiting", "Messages in all mailboxes of this node",
          static_cast<double>(from.load.waiting));
  b.gauge("mailbox_largest", "Messages in the fullest mailbox", static_cast<double>(from.load.largest));
  b.gauge("mailbox_limit", "Value of the option mailbox_limit", from.config.mailbox_limit);
  b.begin(MetricKind::gauge, "mailbox_wait_seconds",
          "Expected wait of a new message at the child that is furthest behind; 0 if all "
          "keep up");
  b.add("child", from.load.behind_id, seconds(from.load.wait));
}

void add_drops(Builder& b, const MetricSources& from) {
  const auto& stats = from.stats;
  b.begin(MetricKind::counter, "dead_letters_total",
          "Casts that no worker handled, by error code; worker: refused at a mailbox");
  std::uint64_t at_core = 0;
  for (const auto count : from.meters.core.dead_letters.counts) at_core += count;
  add_codes(b, "reason", from.meters.core.dead_letters);
  b.add("reason", "worker", stats.dead_letters - at_core);
  b.begin(MetricKind::counter, "drops_total",
          "Dropped items; send_refused: a connected peer does not read; bad_frame: "
          "malformed or for another hub");
  b.add("reason", "dead_letter", stats.dead_letters);
  b.add("reason", "mailbox_full", from.workers.mailbox_full);
  b.add("reason", "send_refused", stats.send_refusals);
  b.add("reason", "bad_frame", stats.bad_frames);
  b.add("reason", "log_line", Logger::dropped());
  b.counter("refused_casts_total",
            "Casts refused by a full mailbox; drops_total counts each as both dead_letter and "
            "mailbox_full",
            from.workers.refused_casts);
  const auto& core = from.meters.core;
  b.begin(MetricKind::counter, "refusals_total",
          "Refused clients beyond the limit, messages without the right, and activations of entities");
  b.add("what", "client", core.clients_refused);
  b.add("what", "message", core.messages_refused);
  b.add("what", "activation", core.activations_refused);
}

void add_links(Builder& b, const MetricSources& from) {
  const auto& stats = from.stats;
  b.begin(MetricKind::counter, "messages_total", "Messages between nodes");
  b.add("direction", "in", stats.messages_in);
  b.add("direction", "out", stats.messages_out);
  b.add("direction", "published", stats.published);
  b.counter("gaps_total", "Cluster events that were found missing and repaired", stats.gaps);
  b.counter("resends_total", "Frames that were resent for lack of an acknowledgement", stats.resends);
}

void add_executor(Builder& b, const MetricSources& from) {
  b.gauge("workers", "Workers on this node", static_cast<double>(from.load.workers));
  b.gauge("workers_passivated", "Passivated workers on this node", static_cast<double>(from.load.passivated));
  b.gauge("pool_threads", "Threads for pooled workers", from.load.threads);
  b.gauge("pool_busy", "Pool threads that are running a worker's code", from.load.busy);
  b.counter("turns_total", "Turns that workers have run", from.workers.turns);
  b.counter("handled_total", "Messages handled by workers", from.workers.handled);
  b.counter("worker_crashes_total", "Workers that ended by an exception", from.stats.worker_crashes);
  b.counter("native_crashes_total",
            "Node crashes caused by a worker's code that this node has seen since its start",
            from.meters.core.native_crashes);
  b.gauge("children_quarantined",
          "Children of the cluster that have crashed a node and are not started again",
          static_cast<double>(from.meters.core.now.quarantined));
  b.counter("workers_stuck_total",
            "Pooled and inline handlers that took over a second, and workers that did not "
            "stop in time",
            from.workers.stuck);
  b.gauge("stuck_handlers", "Pooled and inline handlers that have not returned for a second or more",
          from.load.stuck);
  b.gauge("pool_threads_replaced",
          "Threads that were replaced because a stuck handler holds them; /live fails at 64",
          from.load.replaced);
  b.counter("inline_overruns_total", "Inline handlers that took longer than inline_limit",
            from.workers.slow_inline);
}

void add_threads(Builder& b, const MetricSources& from) {
  b.begin(MetricKind::gauge, "threads", "Threads of the library in this process, by name");
  for (const auto& [name, use] : from.threads) b.add("thread", name, std::uint64_t{use.threads});
  b.begin(MetricKind::counter, "thread_cpu_seconds_total", "CPU time of these threads");
  for (const auto& [name, use] : from.threads) b.add("thread", name, seconds(use.cpu));
}

void add_process(Builder& b, const MetricSources& from) {
  const auto& use = from.process;
  const auto gauge = [&b](const char* name, const char* help, std::uint64_t value) {
    b.gauge(name, help, static_cast<double>(value));
  };
  b.begin(MetricKind::counter, "process_cpu_seconds_total", "CPU time of this process");
  b.add(seconds(use.cpu));
  gauge("process_open_files", "File descriptors of this process", use.open_files);
  gauge("process_open_files_limit", "Most file descriptors that this process may open", use.open_files_limit);
  gauge("process_memory_bytes", "Resident memory of this process", use.memory);
  gauge("memory_available_bytes",
        "Memory that is left on the machine, or within the limit of the control group; 0 if unknown",
        use.memory_available);
  gauge("store_disk_used_bytes", "Used space on the file system of an SQLite store", use.disk_used);
  gauge("store_disk_available_bytes", "Free space on the file system of an SQLite store; 0 without one",
        use.disk_available);
}

/// By type, because the children that have a host of their own come and go.
void add_hosts(Builder& b, const MetricSources& from) {
  std::map<std::string, std::uint64_t> largest;
  std::uint64_t running = 0;
  std::uint64_t memory = 0;
  for (const auto& host : from.load.hosts) {
    running += host.pid != 0 ? 1 : 0;
    memory += host.memory;
    largest[host.type] = std::max(largest[host.type], host.memory);
  }
  b.gauge("hosts", "Host processes of this node", static_cast<double>(running));
  b.gauge("hosts_memory_bytes", "Resident memory of all hosts of this node", static_cast<double>(memory));
  b.counter("host_restarts_total", "Hosts that have crashed or were killed", from.load.host_deaths);
  b.begin(MetricKind::gauge, "host_largest_memory_bytes",
          "Resident memory of the largest host of each worker type");
  for (const auto& [type, bytes] : largest) b.add("type", type, bytes);
}

void add_messages(Builder& b, const MetricSources& from) {
  const auto add = [&](MetricKind kind, const char* name, const char* help, auto member) {
    b.begin(kind, name, help);
    for (const auto& row : from.messages)
      b.add(Labels{{"type", row.type}, {"message", row.message}}, row.*member);
  };
  using enum MetricKind;
  add(counter, "message_handled_total",
      "Calls, casts and sent messages that reached a worker, by type and message; * if it has no such "
      "handler",
      &MessageTotals::handled);
  add(counter, "message_errors_total",
      "Handled calls, casts and sent messages that ended with an error or a crash", &MessageTotals::errors);
  add(histogram, "message_mailbox_seconds", "Wait in the mailbox, by type and message; sampled at high rates",
      &MessageTotals::mailbox);
  add(histogram, "message_handler_seconds", "Time in the handler, by type and message; sampled at high rates",
      &MessageTotals::handler);
  add(histogram, "message_store_seconds",
      "Wait of an answer for its save, by type and message; sampled at high rates", &MessageTotals::store);
  b.begin(counter, "failed_starts_total", "Workers whose constructor, state or on_start has failed, by type");
  for (const auto& one : from.types) b.add("type", one.type, one.failed_starts);
  b.begin(counter, "workflows_ended_total", "Workflows that have ended on this node, by type and status");
  for (const auto& one : from.types)
    for (const auto& [status, count] : one.ended)
      b.add(Labels{{"type", one.type}, {"status", std::string(status)}}, count);
}

void add_http(Builder& b, const MetricSources& from) {
  b.gauge("gateway_connections", "Open connections of the HTTP gateway",
          static_cast<double>(from.gateway.connections));
  b.gauge("gateway_connection_limit", "Most connections that the HTTP gateway keeps open",
          static_cast<double>(from.gateway.connection_limit));
  b.counter("gateway_refused_connections_total", "Connections refused because the gateway was full",
            from.gateway.refused_connections);
  b.gauge("gateway_token_file_broken", "1 while the gateway's token file cannot be read or has a mistake",
          from.gateway.token_file_broken ? 1 : 0);
  b.gauge("gateway_certificate_expiry_timestamp_seconds",
          "When the gateway's certificate expires, in seconds since 1970; 0 without TLS",
          static_cast<double>(from.gateway.certificate_expires));
  b.gauge("gateway_streams", "Open event streams of the HTTP gateway",
          static_cast<double>(from.gateway.streams));
  b.begin(MetricKind::counter, "gateway_responses_total", "Responses of the HTTP gateway");
  for (const auto& [status, count] : from.gateway.responses) b.add("status", std::to_string(status), count);
  b.begin(MetricKind::counter, "spans_total",
          "Spans that the collector has accepted, and those that were dropped");
  b.add("result", "exported", from.spans.exported);
  b.add("result", "dropped", from.spans.dropped);
  b.gauge("span_export_failing", "1 while the OpenTelemetry collector is unreachable or refuses spans",
          from.spans.is_failing ? 1 : 0);
}

void add_store(Builder& b, const MetricSources& from) {
  if (!from.store) return;
  b.gauge("store_waiting", "Requests that the store has not answered",
          static_cast<double>(from.store->waiting));
  b.gauge("store_wait_seconds", "Age of the oldest request that the store has not answered",
          seconds(from.store->oldest));
  b.counter("store_requests_total", "Requests that the store has answered", from.store->done);
  b.counter("store_shed_total",
            "Calls, sends and activations that were refused because the store was overloaded",
            from.store->shed);
  b.counter("children_displaced_total",
            "Durable children that stopped here because another node has claimed them",
            from.meters.core.displaced);
}

void add_topics(Builder& b, const MetricSources& from) {
  const auto& core = from.meters.core;
  b.counter("topic_published_total", "Publications that this node has accepted", core.publications);
  b.counter("topic_refused_total",
            "Publications that this node has refused because a peer or the store was behind",
            core.publications_refused);
  b.counter(
      "topic_skipped_total",
      "Publications of this node that match the topic of a durable subscription, but none of its messages",
      core.publications_skipped);
  b.counter("topic_delivered_total",
            "Publications that this node has given to a handler or a client, once for each subscriber",
            from.workers.publications + from.program_topics.delivered + core.publications_to_clients);
  b.begin(MetricKind::gauge, "topic_waiting_bytes",
          "Publications that wait for the slowest peer, for the program and the gateway, and for clients");
  b.add("where", "link", core.now.topic_bytes_for_peers);
  b.add("where", "program", from.program_topics.waiting_bytes);
  b.add("where", "client", core.now.topic_bytes_for_clients);
  const auto add_places = [&](const auto& counts) {
    for (std::size_t place = 0; place < kLossPlaces; ++place)
      b.add("where", std::string(to_string(static_cast<LossPlace>(place))), counts.at(place));
  };
  b.begin(MetricKind::counter, "topic_missed_total",
          "Publications that were lost on their way to this node, for one of its subscribers, or for a "
          "durable subscription");
  add_places(core.publications_missed);
  b.begin(MetricKind::counter, "topic_gaps_total",
          "Times that an unknown number of publications may have been lost, as at a takeover");
  add_places(core.topic_gaps);
}

void add_entities(Builder& b, const MetricSources& from) {
  const auto& core = from.meters.core;
  b.gauge("entities_active", "Entities that are active on this node",
          static_cast<double>(core.now.entities_active));
  b.counter("entity_activations_total", "Entities that this node has activated", core.activations);
  if (!from.store) return;
  const auto stored = core.now.stored.value_or(store::Totals());
  b.gauge("entities_stored", "Entities whose state is in the store; the same on all nodes",
          static_cast<double>(stored.entities));
  b.gauge("sent_messages_waiting",
          "Sent messages in the store that are not handled yet, up to 100,000; the same on all nodes",
          static_cast<double>(stored.messages));
  b.gauge("sent_messages_oldest_seconds", "Age of the oldest of these messages",
          seconds(Duration(stored.oldest_age)));
  b.gauge("sent_messages_dead",
          "Dead letters in the store: sent messages and reminders that have failed permanently",
          static_cast<double>(stored.dead_letters));
  b.counter("entities_expired_total", "Entities that this node has erased because of expire_after",
            core.entities_expired);
}

void add_keys_and_views(Builder& b, const MetricSources& from) {
  if (!from.store) return;
  const auto& core = from.meters.core;
  const auto add_uses = [&b](const char* name, const char* help, const KeyCounts<>& counts) {
    b.begin(MetricKind::counter, name, help);
    for (std::size_t at = 0; const char* use : {"first", "repeated", "reused"})
      b.add("use", use, counts.by_use.at(at++));
  };
  add_uses("keyed_calls_total", "Calls with an idempotency key that have reached a worker on this node",
           from.workers.keyed_calls);
  add_uses("keyed_sends_total",
           "Sends with an idempotency key through this node, except those of durable workers",
           core.keyed_sends);
  b.histogram("query_seconds", "Duration of the queries of views that this node has run", core.query_time);
  b.counter("queries_failed_total",
            "Queries of views that failed in the store, took too long or met a full queue",
            core.queries_failed);
  b.gauge("workflows_blocked",
          "Workflows that are blocked, up to 1,000 of each type; one node counts each type",
          static_cast<double>(core.now.workflows_blocked));
  b.gauge("views_outdated", "Entities whose view is outdated or missing; one node counts each type",
          static_cast<double>(core.now.views_outdated));
}

}  // namespace

Metrics make_metrics(const MetricSources& from) {
  Builder b;
  add_hub(b, from);
  add_queue(b, from);
  add_loop(b, from);
  add_lock(b, from);
  add_membership(b, from);
  add_registry(b, from);
  add_moves(b, from);
  add_calls(b, from);
  add_mailboxes(b, from);
  add_drops(b, from);
  add_links(b, from);
  add_executor(b, from);
  add_threads(b, from);
  add_process(b, from);
  add_hosts(b, from);
  add_messages(b, from);
  add_http(b, from);
  add_store(b, from);
  add_topics(b, from);
  add_entities(b, from);
  add_keys_and_views(b, from);
  auto out = b.take();
  out.fullest = from.load.largest_id;
  return out;
}

}  // namespace processhub::runtime
