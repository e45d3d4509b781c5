#include "core/config/option_table.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

#include "core/base/text/log_levels.hpp"
#include "core/config/forms/text.hpp"
#include "core/config/forms/values.hpp"

namespace processhub::config {
namespace {

using H = HubConfig;
using S = SecurityConfig;

const std::array kHubOptions{
    Option{kHubId, &H::hub_id, Unit::text,
           "name of the cluster; only nodes with the same id join each other"},
    Option{"listen", &H::listen, Unit::address,
           "address for other nodes and clients; port 0 picks a free port"},
    Option{"pub_listen", &H::pub_listen, Unit::address,
           "address for cluster events; default: the host of listen and a free port"},
    Option{"advertise", &H::advertise, Unit::address,
           "address that other nodes use instead of listen; required if listen is a wildcard"},
    Option{"pub_advertise", &H::pub_advertise, Unit::address,
           "address that other nodes use instead of pub_listen, such as a mapped port"},
    Option{"seed", &H::seeds, Unit::address,
           "address of a node to join; may be the address of this node itself"},
    Option{"weight", &H::weight, Unit::number,
           "share of the children, relative to other nodes; 0: only children that no other "
           "node can run"},
    Option{"zone", &H::zone, Unit::text, "failure zone of this node; replicas are spread over zones"},
    Option{"role", &H::roles, Unit::text, "role of this node, which a child can ask for with requires_role"},
    Option{"distribution", &H::distribution, Unit::strategy, "decides which nodes own a child; cluster-wide"},
    Option{"redundancy", &H::redundancy, Unit::strategy, "decides how many nodes run a child; cluster-wide"},
    Option{"migration", &H::migration, Unit::strategy,
           "decides whether a child keeps its state when it moves; cluster-wide"},
    Option{"synchronization", &H::synchronization, Unit::strategy,
           "decides how nodes detect missed registry updates; cluster-wide"},
    Option{"partition_tolerance", &H::partition_tolerance, Unit::strategy,
           "decides which side of a network partition runs children; cluster-wide"},

    Option{"discover_interval", &H::discover_interval, Unit::duration,
           "time between attempts to reach seeds and lost nodes", 1},
    Option{"sync_interval", &H::sync_interval, Unit::duration,
           "time within which the registries are equal again after a lost update", 1},
    Option{"heartbeat_interval", &H::heartbeat_interval, Unit::duration,
           "time between heartbeats; at most a fifth of suspect_after", 1},
    Option{"suspect_after", &H::suspect_after, Unit::duration,
           "silence after which a node is probed; set it above the longest harmless pause", 1},
    Option{"probe_timeout", &H::probe_timeout, Unit::duration, "how long to wait for the answer to a probe",
           1},
    Option{"probe_peers", &H::probe_peers, Unit::count,
           "how many other nodes are asked to probe a silent node"},
    Option{"stall_limit", &H::stall_limit, Unit::duration,
           "after a longer pause, a node checks with the cluster before it runs workers "
           "again",
           1},
    Option{"join_timeout", &H::join_timeout, Unit::duration,
           "how long a starting node waits for a silent seed"},
    Option{"drain_timeout", &H::drain_timeout, Unit::duration,
           "how long a leaving node waits for its children to move, and for unsent publications"},
    Option{"deadlock_recovery_timeout", &H::deadlock_recovery_timeout, Unit::duration,
           "a lock of the event queue that is held longer is released and reported", 1},
    Option{"purge_interval", &H::purge_interval, Unit::duration,
           "time between removals of departed nodes from the member list", 1},
    Option{"migration_timeout", &H::migration_timeout, Unit::duration, "a move that takes longer is retried",
           1},
    Option{"takeover_delay", &H::takeover_delay, Unit::duration,
           "how long the children of a lost node wait for its restart before this node takes them over"},
    Option{"max_concurrent_moves", &H::max_concurrent_moves, Unit::count,
           "how many children may be moving to one node at a time", 1},
    Option{"max_move_delay", &H::max_move_delay, Unit::duration,
           "how long a worker's may_move, or its waiting handlers, can defer a planned move"},
    Option{"spec_copies", &H::spec_copies, Unit::count,
           "how many other nodes must confirm a start or stop; all, if there are fewer"},

    Option{
        "max_restarts", &H::max_restarts, Unit::count,
        "a child that crashes more often within max_seconds stays failed; default: it fails after 5, and a "
        "permanent child is tried again"},
    Option{"max_seconds", &H::max_seconds, Unit::duration, "time window of max_restarts", 1},
    Option{"restart_backoff", &H::restart_backoff, Unit::duration,
           "delay before the second restart in the window; it doubles with each restart"},
    Option{"restart_backoff_max", &H::restart_backoff_max, Unit::duration, "upper limit of restart_backoff"},
    Option{"shutdown_timeout", &H::shutdown_timeout, Unit::duration, "how long a worker may take to stop"},

    Option{"pool_threads", &H::pool_threads, Unit::count,
           "threads for pooled workers; 0: one per core, at least 2"},
    Option{"blocking_threads", &H::blocking_threads, Unit::count,
           "threads for ctx().blocking; they are started as they are needed", 1},
    Option{"blocking_queue", &H::blocking_queue, Unit::count,
           "how many blocking functions may wait for a thread before workers get overloaded"},
    Option{"mailbox_limit", &H::mailbox_limit, Unit::count, "how many messages may wait in one mailbox", 1},
    Option{"mailbox_bytes", &H::mailbox_bytes, Unit::bytes,
           "how many bytes may wait in one mailbox; an empty mailbox accepts a message of "
           "any size",
           1024},
    Option{"mailbox_policy", &H::mailbox_policy, Unit::choice,
           "what a full mailbox does; block applies only to threads of the same program", 0,
           "reject drop_oldest block"},
    Option{"turn_batch", &H::turn_batch, Unit::count,
           "how many messages a pooled worker handles before it gives up its thread", 1},
    Option{"inline_limit", &H::inline_limit, Unit::duration,
           "an inline handler that takes longer is counted and logged", 1},
    Option{"max_message_size", &H::max_message_size, Unit::bytes,
           "sender and receiver both refuse a larger message", 1024},
    Option{"link_ring_bytes", &H::link_ring_bytes, Unit::bytes,
           "unacknowledged bytes that are buffered for each peer and lane", 1 << 20},
    Option{"topic_buffer_bytes", &H::topic_buffer_bytes, Unit::bytes,
           "publications that wait for one peer; from a quarter on, reliable ones of a Hub are refused",
           1024},
    Option{"command_queue", &H::command_queue, Unit::count,
           "how many requests may wait for the event loop before callers get overloaded", 1},

    Option{"insecure", &S::insecure, Unit::flag,
           "allow listening on addresses other than loopback without keys"},
    Option{"secret_key_file", &S::secret_key_file, Unit::file,
           "key pair of this node, from hubctl keygen; without it nothing is encrypted"},
    Option{"server_key_file", &S::server_key_file, Unit::file,
           "key pair that all nodes present to incoming connections; default: "
           "secret_key_file"},
    Option{"allow_dir", &S::allow_dir, Unit::file,
           "folder of the public keys that may connect; changes take effect without a "
           "restart"},
    Option{"second_key_file", &S::second_key_file, Unit::file,
           "second public key of the cluster, accepted during a key rotation"},
    Option{"follow_files", &H::follow_files, Unit::flag,
           "restart or stop static children when the config files change, without hubctl "
           "apply"},
    Option{"adopt_options", &H::adopt_options, Unit::flag,
           "join with the cluster-wide options of the other nodes, and switch to these once "
           "all nodes have them"},
    Option{"store", &H::store, Unit::text,
           "database for durable children: sqlite:FILE for the nodes of one machine, or "
           "postgresql://USER@HOST/DATABASE for several; default: none"},
    Option{"store_wait", &H::store_wait, Unit::duration,
           "how long this node alone may fail to reach the store before others take over its "
           "durable children",
           1},
    Option{"max_state", &H::max_state, Unit::bytes,
           "largest state of a durable child; a change that exceeds it is undone", 1024},
    Option{"max_active_entities", &H::max_active_entities, Unit::count,
           "how many entities may be active on this node; at the limit, idle durable entities are evicted",
           1},
    Option{"max_active_bytes", &H::max_active_bytes, Unit::bytes,
           "stored size that the active durable entities of this node may have; 0: no limit"},
    Option{"activation_rate", &H::activation_rate, Unit::count,
           "how many entities this node activates in a second before calls to others get overloaded", 1},
    Option{"inbox_limit", &H::inbox_limit, Unit::count,
           "how many sent messages may wait for one receiver before a program's send gets overloaded", 1},
    Option{"send_attempts", &H::send_attempts, Unit::count,
           "how often the handler of a sent message may fail before the message is a dead letter", 1},
    Option{"send_backoff", &H::send_backoff, Unit::duration,
           "pause before the second attempt at a sent message; it doubles, up to a minute", 1},
    Option{"key_retention", &H::key_retention, Unit::duration,
           "how long the store keeps an idempotency key and its answer, at least", 1},
    Option{"crash_handler", &H::crash_handler, Unit::flag,
           "report a worker that crashes the process, so that no other node starts it"},
    Option{"crash_file", &H::crash_file, Unit::file,
           "file that keeps quarantines and quorum votes across restarts; default: the store"},
    Option{"registry_file", &H::registry_file, Unit::file,
           "file in which this node keeps the ordinary children, so that they restart after a full stop"},
    Option{"on_native_crash", &H::on_native_crash, Unit::choice,
           "after a worker has crashed this node: fail that child, or run all children of its type in hosts",
           0, "quarantine isolate"},
    Option{"host_command", &H::host_command, Unit::text,
           "command that starts a host with further worker types, such as python3 -m processhub.host FILE"},
    Option{"max_hosts", &H::max_hosts, Unit::count,
           "how many host processes this node runs; half of them may serve a single child", 1},
    Option{"hosts_per_type", &H::hosts_per_type, Unit::text,
           "how many hosts share the children of a type, optionally per type: 1,model=4; 0: one, started on "
           "demand"},
    Option{"host_load_deadline", &H::host_load_deadline, Unit::duration,
           "replaces a shorter handler_deadline while a host starts, or constructs, loads or starts a worker",
           100},
    Option{"handler_deadline", &H::handler_deadline, Unit::duration,
           "a host that stays in a worker's code for longer is killed", 100},
    Option{"host_memory", &H::host_memory, Unit::bytes,
           "a host that allocates more memory is terminated; 0: no limit"},
    Option{"gateway", &H::gateway, Unit::text, "HOST:PORT of the HTTP gateway; default: none"},
    Option{"gateway_tokens", &H::gateway_tokens, Unit::file,
           "file of the gateway's bearer tokens; without it the gateway listens on loopback only"},
    Option{"gateway_origin", &H::gateway_origins, Unit::text,
           "origin of web pages that may call the gateway, such as https://shop.example"},
    Option{"gateway_publish", &H::gateway_publish, Unit::text,
           "pattern of the topics on which a gateway without tokens may publish, such as orders.>"},
    Option{"gateway_certificate", &H::gateway_certificate, Unit::file,
           "PEM certificate with which the gateway serves HTTPS"},
    Option{"gateway_key", &H::gateway_key, Unit::file, "PEM private key of gateway_certificate"},
    Option{"gateway_min_tls", &H::gateway_min_tls, Unit::text,
           "oldest version of TLS that the gateway accepts: 1.0, 1.1, 1.2 or 1.3"},
    Option{
        "gateway_json", &H::gateway_json, Unit::text,
        "plain, or lossless: 64-bit integers, times and bytes are strings, as in protobuf's JSON; default: "
        "plain, but gateway_origin needs a choice"},
    Option{"gateway_max_body", &H::gateway_max_body, Unit::bytes, "the gateway refuses a larger body", 1024},
    Option{"gateway_connections", &H::gateway_connections, Unit::count,
           "how many connections the gateway keeps open, event streams included", 1},
    Option{"gateway_rate", &H::gateway_rate, Unit::count,
           "requests a second that the gateway accepts for each token, or each address; 0: no limit"},
    Option{"gateway_stream_age", &H::gateway_stream_age, Unit::duration,
           "an event stream ends at this age, so that a proxy checks its user again; 0: never"},
    Option{"otlp_endpoint", &H::otlp_endpoint, Unit::text,
           "URL of an OpenTelemetry collector for OTLP over HTTP, such as http://127.0.0.1:4318"},
    Option{"trace_sample", &H::trace_sample, Unit::number,
           "share of the requests without a trace that start one, from 0 to 1; needs otlp_endpoint"},
    Option{"hook_timeout", &H::hook_timeout, Unit::duration,
           "a start is refused if its child_data or child_starting hooks take longer", 1},
    Option{"log_level", &H::log_level, Unit::log_levels,
           "lowest level that is logged, optionally per component: info,links=debug"},
    Option{"masked", &H::masked, Unit::text,
           "field of args, metadata or states that tools show as ***; `args` or `metadata` masks all "
           "fields"},
};

constexpr std::array<StrategyKind, 5> kStrategyKinds{{{"distribution", &H::distribution},
                                                      {"redundancy", &H::redundancy},
                                                      {"migration", &H::migration},
                                                      {"synchronization", &H::synchronization},
                                                      {"partition_tolerance", &H::partition_tolerance}}};

/// More than any use, and small enough that sums of durations in microseconds cannot overflow.
constexpr HubConfig::ms kLongest = std::chrono::hours(24 * 365);

template <class T>
Result<void> assign(T& target, Result<T> parsed) {
  if (!parsed.ok()) return parsed.error();
  target = std::move(*parsed);
  return {};
}

template <class Number>
Result<void> assign_count(Number& target, Unit unit, const std::string& text) {
  const auto parsed =
      unit == Unit::bytes ? parse_size(text) : parse_count(text, std::numeric_limits<Number>::max());
  if (!parsed) return parsed.error();
  target = static_cast<Number>(*parsed);
  return {};
}

/// "Info, links=Debug": letter case and blanks mean nothing where all words are known.
std::string plain_words(const std::string& text) {
  auto words = lower_case(text);
  std::erase(words, ' ');
  return words;
}

/// One overload per type a member can have.
struct Setter {
  HubConfig& config;
  const Option& option;
  const std::vector<std::string>& values;

  const std::string& text() const { return values.back(); }
  Result<void> operator()(std::string H::*m) const {
    const bool words = option.unit == Unit::choice || option.unit == Unit::log_levels;
    return assign(config.*m, Result(words ? plain_words(text()) : text()));
  }
  Result<void> operator()(std::string S::*m) const { return assign(config.security.*m, Result(text())); }
  Result<void> operator()(std::vector<std::string> H::*m) const { return assign(config.*m, Result(values)); }
  Result<void> operator()(StrategyChoice H::*m) const { return assign((config.*m).name, Result(text())); }
  Result<void> operator()(double H::*m) const { return assign(config.*m, parse_real(text())); }
  Result<void> operator()(bool S::*m) const { return assign(config.security.*m, parse_flag(text())); }
  Result<void> operator()(bool H::*m) const { return assign(config.*m, parse_flag(text())); }
  Result<void> operator()(HubConfig::ms H::*m) const { return assign(config.*m, parse_duration(text())); }
  Result<void> operator()(std::uint32_t H::*m) const { return assign_count(config.*m, option.unit, text()); }
  Result<void> operator()(std::uint64_t H::*m) const { return assign_count(config.*m, option.unit, text()); }
  Result<void> operator()(std::optional<std::uint32_t> H::*m) const {
    return assign_count((config.*m).emplace(), option.unit, text());
  }
};

struct Formatter {
  const HubConfig& config;
  const Option& option;

  using Texts = std::vector<std::string>;
  static Texts unless_empty(const std::string& text) { return text.empty() ? Texts{} : Texts{text}; }
  Texts count(std::uint64_t value) const {
    return {option.unit == Unit::bytes ? format_size(value) : std::to_string(value)};
  }
  Texts operator()(std::string H::*m) const { return unless_empty(config.*m); }
  Texts operator()(std::string S::*m) const { return unless_empty(config.security.*m); }
  Texts operator()(std::vector<std::string> H::*m) const { return config.*m; }
  Texts operator()(StrategyChoice H::*m) const { return unless_empty((config.*m).name); }
  Texts operator()(double H::*m) const { return {format_real(config.*m)}; }
  Texts operator()(bool S::*m) const { return {config.security.*m ? "true" : "false"}; }
  Texts operator()(bool H::*m) const { return {config.*m ? "true" : "false"}; }
  Texts operator()(HubConfig::ms H::*m) const { return {format_duration(config.*m)}; }
  Texts operator()(std::uint32_t H::*m) const { return count(config.*m); }
  Texts operator()(std::uint64_t H::*m) const { return count(config.*m); }
  Texts operator()(std::optional<std::uint32_t> H::*m) const {
    return config.*m ? count(*(config.*m)) : Texts();
  }
};

bool is_choice(std::string_view choices, const std::string& word) {
  const std::string padded = " " + std::string(choices) + " ";
  return !word.empty() && word.find(' ') == std::string::npos &&
         padded.find(" " + word + " ") != std::string::npos;
}

struct Checker {
  const HubConfig& config;
  const Option& option;

  Result<void> at_least(std::uint64_t value, const std::string& least, const std::string& text) const {
    if (value < option.least) return expected("at least " + least, text);
    return {};
  }
  Result<void> count(std::uint64_t value) const {
    return option.unit == Unit::bytes ? at_least(value, format_size(option.least), format_size(value))
                                      : at_least(value, std::to_string(option.least), std::to_string(value));
  }
  Result<void> operator()(std::string H::*m) const {
    if (option.unit == Unit::log_levels) {
      const auto levels = LogLevels::parse(config.*m);
      return levels ? Result<void>() : levels.error();
    }
    if (option.unit != Unit::choice || is_choice(option.choices, config.*m)) return {};
    return expected("one of " + std::string(option.choices), config.*m);
  }
  Result<void> operator()(std::string S::*) const { return {}; }
  Result<void> operator()(std::vector<std::string> H::*m) const {
    for (const auto& value : config.*m) {
      if (value.empty()) return {ErrorCode::invalid, "the value is empty"};
    }
    return {};
  }
  Result<void> operator()(StrategyChoice H::*m) const {
    if ((config.*m).name.empty())
      return {ErrorCode::invalid, "the value is empty; expected the name of a strategy"};
    return {};
  }
  Result<void> operator()(double H::*m) const {
    if (std::isfinite(config.*m) && config.*m >= 0) return {};
    return expected("a number of 0 or more", format_real(config.*m));
  }
  Result<void> operator()(bool S::*) const { return {}; }
  Result<void> operator()(bool H::*) const { return {}; }
  Result<void> operator()(HubConfig::ms H::*m) const {
    const auto least = HubConfig::ms(static_cast<std::int64_t>(option.least));
    if (config.*m < least) return expected("at least " + format_duration(least), format_duration(config.*m));
    if (config.*m > kLongest)
      return expected("at most " + format_duration(kLongest), format_duration(config.*m));
    return {};
  }
  Result<void> operator()(std::uint32_t H::*m) const { return count(config.*m); }
  Result<void> operator()(std::uint64_t H::*m) const { return count(config.*m); }
  Result<void> operator()(std::optional<std::uint32_t> H::*) const { return {}; }
};

}  // namespace

std::span<const Option> hub_options() { return kHubOptions; }

const Option* find_hub_option(std::string_view name) {
  const auto* at =
      std::find_if(kHubOptions.begin(), kHubOptions.end(), [&](const Option& o) { return o.name == name; });
  return at == kHubOptions.end() ? nullptr : &*at;
}

std::vector<std::string> hub_option_names() {
  std::vector<std::string> names;
  for (const auto& option : kHubOptions) names.emplace_back(option.name);
  return names;
}

std::string unit_text(const Option& option) {
  switch (option.unit) {
    case Unit::text:
      return "text";
    case Unit::address:
      return "tcp://HOST:PORT";
    case Unit::file:
      return "path";
    case Unit::choice:
      return "one of " + std::string(option.choices);
    case Unit::log_levels:
      return "trace, debug, info, warn, error or off, and PART=LEVEL";
    case Unit::strategy:
      return "strategy";
    case Unit::number:
      return "number";
    case Unit::count:
      return "count";
    case Unit::bytes:
      return "bytes, KiB, MiB or GiB";
    case Unit::duration:
      return "ms, s, m or h";
    case Unit::flag:
      return "true or false";
  }
  return "";
}

Result<void> set_option(HubConfig& config, const Option& option, const std::vector<std::string>& values) {
  return std::visit(Setter{config, option, values}, option.member);
}

std::vector<std::string> option_values(const HubConfig& config, const Option& option) {
  return std::visit(Formatter{config, option}, option.member);
}

Result<void> check_option(const HubConfig& config, const Option& option) {
  return std::visit(Checker{config, option}, option.member);
}

std::span<const StrategyKind> strategy_kinds() { return kStrategyKinds; }

const StrategyKind* find_strategy_kind(std::string_view name) {
  const auto* at = std::find_if(kStrategyKinds.begin(), kStrategyKinds.end(),
                                [&](const StrategyKind& k) { return k.name == name; });
  return at == kStrategyKinds.end() ? nullptr : &*at;
}

}  // namespace processhub::config
