#include "core/runtime/operate/watched_figures.hpp"

#include <array>

namespace processhub::runtime {

namespace {

constexpr std::string_view kLost = "publications_lost";
constexpr std::string_view kSlowSubscriber =
    "a subscriber is slower than its publishers, or has stalled; zmq-monitor topics shows its pattern";

constexpr auto kLosses = std::to_array<LossFigure>({
    {{"topic_missed_total", "link"},
     kLost,
     "publications were lost on their way to this node",
     "the network is too slow or was blocked; see zmq-monitor links, and topic_buffer_bytes of the "
     "publishers"},
    {{"topic_missed_total", "worker"},
     kLost,
     "publications were lost for workers",
     "a worker is slower than its publishers, or cannot read their message; zmq-monitor topics shows its "
     "pattern, and the log the cause"},
    {{"topic_missed_total", "program"},
     kLost,
     "publications were lost for handlers of the program",
     kSlowSubscriber},
    {{"topic_missed_total", "client"}, kLost, "publications were lost for clients", kSlowSubscriber},
    {{"topic_missed_total", "stream"}, kLost, "publications were lost for HTTP streams", kSlowSubscriber},
    {{"topic_missed_total", "store"},
     kLost,
     "publications did not reach a durable subscription",
     "the store has not taken their copies; the dead letters in the log have the cause"},
    {{"topic_skipped_total"},
     "publications_skipped",
     "publications matched the topic of a durable subscription, but none of its messages",
     "the node's log names the subscription and the message; add the message if the receiver should get it",
     true},
    {{"topic_gaps_total"},
     "publications_uncertain",
     "subscribers may have lost publications",
     "that follows a move, a takeover or a network partition; the subscribers were notified",
     true},
    {{"topic_refused_total"},
     "publications_refused",
     "publications were refused, because a peer or the store was behind",
     "the publishers' errors have the cause; slow the publishers, or for a peer raise topic_buffer_bytes"},
    {{"drops_total", "log_line"},
     "log_lines_lost",
     "log lines were dropped",
     "the log is written too slowly: check its disk or its reader, or lower log_level"},
    {{"queries_failed_total"},
     "queries_fail",
     "queries of views have failed",
     "the store is slow or refuses them, or too many wait; the callers' errors have the cause"},
    {{"keyed_calls_total", "reused"},
     "key_reused",
     "calls were refused, because their idempotency key was used for another message",
     "make a new key for each operation"},
    {{"keyed_sends_total", "reused"},
     "key_reused",
     "sends were refused, because their idempotency key was used for another message",
     "make a new key for each operation"},
    {{"children_displaced_total"},
     "children_displaced",
     "durable children were stopped, because another node has claimed them",
     "this node was paused or in a network partition; zmq-monitor timeline shows when"},
    {{"dead_letters_total"}, "dead_letters"},
    {{"drops_total", "dead_letter"}, "dead_letters"},
    {{"drops_total", "mailbox_full"}, "mailbox_full"},
    {{"drops_total", "send_refused"}, "send_refused"},
    {{"drops_total", "bad_frame"}, "bad_frames"},
    {{"refused_casts_total"}, "mailbox_full"},
    {{"gaps_total"}, "gaps"},
    {{"refusals_total", "client"}, "too_many_clients"},
    {{"refusals_total", "message"}, "request_refused"},
    {{"refusals_total", "activation"}, "activations_refused"},
    {{"gateway_refused_connections_total"}, "gateway_full"},
    {{"spans_total", "dropped"}, "otlp_collector"},
    {{"store_shed_total"}, "store_overloaded"},
});

constexpr std::string_view kSlowConsumer =
    "it is filled faster than it is emptied: slow the senders, or find the slow receiver with zmq-monitor "
    "hot and topics";

constexpr auto kLevels = std::to_array<LevelFigure>({
    {.name = "file descriptors",
     .used = {"process_open_files"},
     .limit = {"process_open_files_limit"},
     .near = 0.8,
     .advice = "look for a leak with ls -l /proc/PID/fd, or raise the limit of open files (LimitNOFILE, "
               "ulimit -n)"},
    {.name = "memory",
     .used = {"process_memory_bytes"},
     .available = {"memory_available_bytes"},
     .near = 0.85,
     .is_bytes = true,
     .advice = "zmq-monitor hot --by state and --by mailbox show the largest workers; or raise the memory "
               "limit, or add nodes"},
    {.name = "the disk of the store",
     .used = {"store_disk_used_bytes"},
     .available = {"store_disk_available_bytes"},
     .near = 0.9,
     .is_bytes = true,
     .advice = "free disk space: a full disk stops all durable children"},
    {.name = "connections of the gateway",
     .used = {"gateway_connections"},
     .limit = {"gateway_connection_limit"},
     .near = 0.9,
     .advice = "look for clients that keep connections open, or raise gateway_connections"},
    {.name = "the fullest mailbox",
     .used = {"mailbox_largest"},
     .limit = {"mailbox_limit"},
     .advice = kSlowConsumer},
    {.name = "messages in all mailboxes", .used = {"mailbox_waiting"}, .advice = kSlowConsumer},
    {.name = "waiting publications",
     .used = {"topic_waiting_bytes"},
     .is_bytes = true,
     .advice = kSlowConsumer},
    {.name = "messages for children in transit",
     .used = {"messages_held"},
     .advice = "hubctl moves shows what they wait for"},
    {.name = "open calls",
     .used = {"calls_open"},
     .advice = "a handler does not answer; zmq-monitor slow shows which"},
    {.name = "events in the queue",
     .used = {"queue_waiting"},
     .advice = "zmq-monitor locks shows what they wait for"},
    {.name = "requests to the store",
     .used = {"store_waiting"},
     .advice = "check the load on the store's disk or server"},
    {.name = "sent messages in the store",
     .used = {"sent_messages_waiting"},
     .advice = "hubctl messages shows their receivers"},
});

}  // namespace

std::span<const LossFigure> loss_figures() { return kLosses; }
std::span<const LevelFigure> level_figures() { return kLevels; }

}  // namespace processhub::runtime
