// Every option of a hub, each with its default, unit and reason. Plain values: build one in code, or read a
// file. `HubConfig` is one hub; `NodeConfig` is a whole file (several hubs, plugins), which is what hubd
// reads.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/entity.hpp"
#include "processhub/export.hpp"
#include "processhub/result.hpp"

namespace processhub {

/// A strategy by name, with the options of its own section. The strategy's factory rejects what it does not
/// know.
struct StrategyChoice {
  std::string name{};
  std::map<std::string, std::string> options{};
  friend bool operator==(const StrategyChoice&, const StrategyChoice&) = default;
};

/// The alter hooks, beside the events of <processhub/hooks.hpp>.
inline constexpr std::string_view kAlterHook = "child_data";
inline constexpr std::string_view kStartingHook = "child_starting";
constexpr bool is_alter_hook(std::string_view event) { return event == kAlterHook || event == kStartingHook; }

/// A hook that a file asks for: `function` is the name of one of the HookFunctions that the program has.
struct HookChoice {
  std::string id{};
  std::string function{};
  std::vector<std::string> events{};  ///< hook names, at least one; or one alter hook
  int priority = 100;                 ///< lower numbers run first
  friend bool operator==(const HookChoice&, const HookChoice&) = default;
};

/// A section [subscription.NAME], for one of its messages. The publisher's node also sends each matching
/// publication to a durable entity or child. All nodes with a store apply it.
struct DurableSubscription {
  std::string name{};     ///< for errors and tools; may be empty
  std::string topic{};    ///< a pattern, in which one token may be `{key}`; as the last it takes the rest
  std::string message{};  ///< the name of the message; other messages on the topic are not sent
  std::string to{};       ///< the receiver's id, such as "stock/{key}"
  friend bool operator==(const DurableSubscription&, const DurableSubscription&) = default;
};

struct SecurityConfig {
  bool insecure = false;  ///< allow other than loopback addresses without keys
  std::string
      secret_key_file{};  ///< this node's CURVE key pair as `hubctl keygen` writes it; empty: no encryption
  std::string server_key_file{};  ///< public key that peers present, when all nodes share one; empty:
                                  ///< allow-list keys are tried by name
  std::string allow_dir{};        ///< directory of public key files that may connect; re-read when it changes
  std::string second_key_file{};  ///< public key that counts beside the shared one while that is changed
};

struct HubConfig {
  using ms = std::chrono::milliseconds;

  std::string hub_id = "default";  ///< nodes with the same hub_id form the cluster
  std::string name{};              ///< this node's name, unique in the cluster; empty: from its address
  std::string listen{};  ///< ROUTER bind address, tcp://HOST:PORT, port 0 picks one; empty: no network until
                         ///< promote()
  std::string pub_listen{};     ///< PUB bind address; empty: the host of `listen`, a free port
  std::string advertise{};      ///< address told to peers; needed when `listen` is a wildcard
  std::string pub_advertise{};  ///< same for `pub_listen`
  std::vector<std::string>
      seeds{};          ///< addresses tried to find the cluster; this node's own may be among them
  double weight = 1.0;  ///< share of children relative to other nodes; 0: none unless it is the only choice
  std::string zone{};   ///< failure zone, for spreading replicas
  std::vector<std::string> roles{};  ///< what children may require

  StrategyChoice distribution{"rendezvous", {}};         ///< cluster-wide
  StrategyChoice redundancy{"singularity", {}};          ///< cluster-wide
  StrategyChoice migration{"cold_swap", {}};             ///< cluster-wide
  StrategyChoice synchronization{"pubsub", {}};          ///< cluster-wide
  StrategyChoice partition_tolerance{"divergence", {}};  ///< cluster-wide

  ms discover_interval{2'000};           ///< seeds and lost members are tried this often
  ms sync_interval{2'000};               ///< registries are equal again so soon after any loss
  ms heartbeat_interval{200};            ///< one small PUB message each; a fifth of suspect_after or less
  ms suspect_after{1'300};               ///< silence before probes start; longer than a tolerable pause (1 s)
  ms probe_timeout{500};                 ///< an answer to a direct or relayed probe
  std::uint32_t probe_peers = 3;         ///< peers asked to probe a suspect
  ms stall_limit{1'000};                 ///< a longer gap in our own loop means we trust nothing we believed
  ms join_timeout{2'000};                ///< a silent seed does not hold up the boot longer
  ms drain_timeout{10'000};              ///< graceful leave gives up waiting for moves after this
  ms deadlock_recovery_timeout{60'000};  ///< a lock held longer is freed and reported
  ms purge_interval{15'000};    ///< members that left or died are forgotten when nothing refers to them
  ms migration_timeout{5'000};  ///< one move; after it the next pass tries again
  ms takeover_delay{0};         ///< the children of a lost node wait so long for its restart
  std::uint32_t max_concurrent_moves = 2'000;  ///< moves under way to one target
  std::uint32_t spec_copies = 2;               ///< other nodes that confirm a start or stop (all, if fewer)

  /// Crashes of a child within max_seconds before it is `failed` for good. None: it is `failed` after 5, and
  /// a permanent child is tried again after each backoff.
  std::optional<std::uint32_t> max_restarts{};
  ms max_seconds{10'000};          ///< window of max_restarts
  ms restart_backoff{20};          ///< wait before the second restart in the window; doubles
  ms restart_backoff_max{30'000};  ///< its limit
  ms shutdown_timeout{5'000};      ///< time for a worker's on_stop

  std::uint32_t pool_threads = 0;                ///< 0: one per core, at least 2
  std::uint32_t mailbox_limit = 100'000;         ///< messages waiting at one child
  std::uint64_t mailbox_bytes = 64ULL << 20;     ///< the same in bytes; an empty one takes any message
  std::string mailbox_policy = "reject";         ///< reject | drop_oldest | block (local senders only)
  std::uint32_t turn_batch = 64;                 ///< messages per turn of a pooled worker
  ms inline_limit{1};                            ///< an inline handler that takes longer is counted and named
  std::uint64_t max_message_size = 64ULL << 20;  ///< bytes; larger ones are refused on both ends
  std::uint64_t link_ring_bytes = 64ULL << 20;   ///< unacknowledged bytes kept per peer and lane
  std::uint32_t command_queue =
      1U << 20;  ///< commands waiting for the loop before callers are told overloaded

  SecurityConfig security{};
  std::vector<ChildSpec>
      static_children{};  ///< started once in the cluster by the lowest-named node that declares them
  bool follow_files =
      false;  ///< static children that run otherwise than the files say start anew by themselves
  ms hook_timeout{
      1'000};  ///< child_data hooks of one start that take longer refuse it, so does child_starting
  std::vector<HookChoice> hooks{};  ///< registered before the node joins
  std::string store{};              ///< of durable children: sqlite:FILE, or postgresql://…; empty: none
  ms store_wait{10'000};            ///< a node that alone does not reach the store gives up its durable
                                    ///< children after this
  std::uint64_t max_state = 16ULL << 20;  ///< bytes of a durable child's state; a handler that makes it
                                          ///< larger has done nothing
  std::string log_level = "info";     ///< trace | debug | info | warn | error | off; others for components
                                      ///< behind it: "info,links=debug"
  std::vector<std::string> masked{};  ///< names in args, metadata and states whose values no tool shows
  bool adopt_options = false;  ///< join with the cluster-wide options of the others; these here count once
                               ///< all nodes have them
  bool crash_handler = true;   ///< a worker that crashes this process is reported, and is not started again
  std::string crash_file{};  ///< keeps quarantined children and quorum votes across restarts; empty: `store`
                             ///< does
  std::uint32_t blocking_threads = 16;   ///< for ctx().blocking; started as they are needed
  std::uint32_t blocking_queue = 1'024;  ///< functions that may wait for one of them
  ms max_move_delay{600'000};            ///< for may_move and waiting handlers

  std::vector<EntityChoice> entities{};
  std::uint32_t max_active_entities = 1'000'000;  ///< on this node
  std::uint32_t activation_rate = 100'000;        ///< entities that this node activates in a second
  std::uint32_t inbox_limit =
      100'000;                      ///< sent messages for one receiver, before a program's send is refused
  std::uint32_t send_attempts = 6;  ///< to handle a sent message, before it is a dead letter
  ms send_backoff{1'000};           ///< before the second attempt; doubles, up to a minute

  std::string host_command{};     ///< starts a host with further worker types, such as Python's; empty: none
  std::uint32_t max_hosts = 32;   ///< host processes of this node
  ms handler_deadline{30'000};    ///< a host that stays in a worker's code for longer is killed
  std::uint64_t host_memory = 0;  ///< bytes that one host may allocate; 0: no limit
  std::string on_native_crash = "quarantine";  ///< quarantine | isolate (children of its type run in hosts)

  std::string gateway{};         ///< HOST:PORT of the HTTP gateway; empty: there is none
  std::string gateway_tokens{};  ///< file of bearer tokens; empty: no authentication, and loopback only
  std::vector<std::string> gateway_origins{};  ///< of the web pages that may call it
  std::string gateway_certificate{};           ///< PEM file; empty: no TLS
  std::string gateway_key{};                   ///< PEM file of the certificate's private key
  std::uint64_t gateway_max_body = 1U << 20;   ///< bytes
  std::uint32_t gateway_connections = 1'024;
  std::uint32_t gateway_rate = 10'000;  ///< requests a second for each token or address; 0: no limit

  std::string otlp_endpoint{};  ///< URL of an OpenTelemetry collector; empty: no spans are recorded
  double trace_sample = 0.01;   ///< share of the requests without a trace that start one

  std::uint64_t max_active_bytes = 0;  ///< stored size of the active entities on this node; 0: no limit

  std::string hosts_per_type = "1";  ///< hosts that share the children of a type, such as "2" or "1,model=4"
  ms host_load_deadline{120'000};    ///< for the start of a host, and for the start of a worker in it

  ms key_retention = std::chrono::hours(24);  ///< of idempotency keys, by the store's clock

  std::string gateway_min_tls = "1.2";  ///< the oldest version of TLS that the gateway accepts
  /// "plain", or "lossless", in which every value can be sent back unchanged. Empty: plain, but
  /// gateway_origins needs a choice.
  std::string gateway_json{};
  /// This node's copy of the ordinary children, which restart from it after all nodes were down; empty: none.
  std::string registry_file{};
  ms gateway_stream_age{0};  ///< an event stream ends at this age, and its reader reconnects; 0: never

  std::uint64_t topic_buffer_bytes = 256ULL << 20;   ///< publications that wait for one other node
  std::vector<DurableSubscription> subscriptions{};  ///< they need a store
  std::vector<std::string> gateway_publish{};  ///< patterns on which a gateway without tokens may publish

  /// Reads a file that describes one hub. The error names file, line and key.
  PROCESSHUB_API static Result<HubConfig> from_file(const std::string& path);
  /// The same from the text of such a file.
  PROCESSHUB_API static Result<HubConfig> from_text(std::string_view text);
  /// Checks ranges and what options demand of each other; the error names the option.
  PROCESSHUB_API Result<void> validate() const;
};

/// A whole node file: plugins and one or more hubs.
struct NodeConfig {
  std::string name{};
  std::vector<std::string> plugins{};
  std::string metrics{};  ///< HOST:PORT where hubd answers Prometheus; empty: nowhere
  bool log_json = false;  ///< of hubd: a log line is a JSON object
  std::vector<HubConfig> hubs{};
  std::string log_file{};  ///< of hubd: where log lines go; empty: standard error
  std::map<std::string, std::string> plugin_options{};  ///< by "NAME.KEY", from the sections [plugin.NAME]

  PROCESSHUB_API static Result<NodeConfig> from_file(const std::string& path);
  /// A file (may be empty) and command-line flags, which win. Flags have the form --key=value or --key value.
  PROCESSHUB_API static Result<NodeConfig> from_command_line(int argc, const char* const* argv);
  /// Every option: name, default, unit, meaning.
  PROCESSHUB_API static std::string describe_options();
};

}  // namespace processhub
