// What a hub's options demand, one by one and of each other.
#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "core/api/host_counts.hpp"
#include "core/api/node_name.hpp"
#include "core/api/subscriptions.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/draft.hpp"
#include "core/config/forms/values.hpp"
#include "core/config/hook_options.hpp"
#include "core/config/option_table.hpp"

namespace processhub::config {
namespace {

using Found = std::optional<Problem>;

constexpr std::uint32_t kMostThreads = 1024;
constexpr std::size_t kMaxName = 255;

Found problem(std::string option, std::string text, std::size_t index = 0) {
  return Problem{std::move(option), index, std::move(text)};
}

Found each_option(const HubConfig& c) {
  for (const auto& option : hub_options()) {
    if (auto ok = check_option(c, option); !ok) return problem(std::string(option.name), ok.error().message);
  }
  return {};
}

Found names(const HubConfig& c) {
  constexpr std::string_view kExpected = "at most 255 bytes";
  if (c.zone.size() > kMaxName) return problem("zone", expected(kExpected, c.zone).message);
  for (std::size_t i = 0; i < c.roles.size(); ++i)
    if (c.roles[i].size() > kMaxName) return problem("roles", expected(kExpected, c.roles[i]).message, i);
  if (auto text = name_problem(c.hub_id); !text.empty()) return problem(std::string(kHubId), text);
  if (c.name.empty()) return {};
  if (auto text = name_problem(c.name); !text.empty()) return problem(std::string(kName), text);
  return {};
}

/// Each crash would leave a name behind that these quorums count.
Found stable_name(const HubConfig& c) {
  const auto& quorum = c.partition_tolerance.name;
  const bool counts_names = quorum == "majority_quorum" || quorum == "dynamic_quorum";
  if (!counts_names || !c.name.empty() || c.listen.empty() || !name_of_address(c).empty()) return {};
  return problem("listen",
                 quorum + " needs a name that outlasts a restart: set name, or listen on a fixed port");
}

enum class Use : std::uint8_t { bind, reach };

/// A bind address may have port 0 or be a wildcard; one that others shall reach may not.
Found address(const std::string& option, const std::string& text, Use use, std::size_t index = 0) {
  if (text.empty()) return {};
  const auto endpoint = parse_endpoint(text);
  if (!endpoint) return problem(option, endpoint.error().message, index);
  if (use == Use::bind) return {};
  if (endpoint->is_wildcard())
    return problem(option, "expected an address that others can reach, not '" + text + "'", index);
  if (endpoint->port == 0) return problem(option, "expected a port from 1 to 65535, not 0", index);
  return {};
}

Found addresses(const HubConfig& c) {
  if (auto p = address("listen", c.listen, Use::bind)) return p;
  if (auto p = address("pub_listen", c.pub_listen, Use::bind)) return p;
  if (auto p = address("advertise", c.advertise, Use::reach)) return p;
  if (auto p = address("pub_advertise", c.pub_advertise, Use::reach)) return p;
  for (std::size_t i = 0; i < c.seeds.size(); ++i) {
    if (auto p = address("seed", c.seeds[i], Use::reach, i)) return p;
  }
  return {};
}

Found wildcard_has_advertise(const std::string& option, const std::string& bind,
                             const std::string& advertise_option, const std::string& advertise) {
  if (bind.empty() || !advertise.empty() || !parse_endpoint(bind).value().is_wildcard()) return {};
  return problem(option, "'" + bind + "' listens on every address, so " + advertise_option +
                             " must be set to the address that peers use");
}

Found wildcards(const HubConfig& c) {
  if (auto p = wildcard_has_advertise("listen", c.listen, "advertise", c.advertise)) return p;
  // Publications are reached at the host of `advertise`, if nothing else is said.
  return wildcard_has_advertise("pub_listen", c.pub_listen, "pub_advertise",
                                c.pub_advertise.empty() ? c.advertise : c.pub_advertise);
}

Found keys(const HubConfig& c) {
  const auto& s = c.security;
  if (s.secret_key_file.empty()) {
    if (!s.server_key_file.empty())
      return problem("server_key_file", "has no effect without secret_key_file");
    if (!s.allow_dir.empty()) return problem("allow_dir", "has no effect without secret_key_file");
    if (!s.second_key_file.empty())
      return problem("second_key_file", "has no effect without secret_key_file");
    return {};
  }
  if (s.insecure) return problem("insecure", "must be false when secret_key_file is set");
  if (!s.server_key_file.empty() && s.allow_dir.empty()) {
    return problem("server_key_file",
                   "needs allow_dir: with a key pair per node, allow_dir lists the keys that may connect");
  }
  return {};
}

/// Without encryption a hub must not be reachable from other machines by accident.
Found exposure(const HubConfig& c) {
  if (!c.security.secret_key_file.empty() || c.security.insecure) return {};
  for (const auto& [option, text] : {std::pair{"listen", &c.listen}, {"pub_listen", &c.pub_listen}}) {
    if (text->empty() || parse_endpoint(*text).value().is_loopback()) continue;
    return problem(option,
                   "'" + *text +
                       "' can be reached from other machines: set secret_key_file, or insecure = true "
                       "if the network is trusted");
  }
  return {};
}

/// As a browser sends it.
bool is_origin(std::string_view text) {
  if (text.ends_with('/')) text.remove_suffix(1);
  const auto host = text.starts_with("https://") ? 8U : text.starts_with("http://") ? 7U : text.size();
  return host < text.size() && text.find_first_of("/* ,", host) == std::string_view::npos;
}

Found gateway(const HubConfig& c) {
  for (std::size_t i = 0; i < c.gateway_origins.size(); ++i)
    if (const auto& origin = c.gateway_origins[i]; !is_origin(lower(origin)))
      return problem("gateway_origin", expected("http://HOST[:PORT] or https://HOST[:PORT]", origin).message,
                     i);
  for (std::size_t i = 0; i < c.gateway_publish.size(); ++i)
    if (const auto good = check_topic_pattern(c.gateway_publish[i]); !good)
      return problem("gateway_publish", good.error().message, i);
  if (!c.gateway_publish.empty() && !c.gateway_tokens.empty())
    return problem("gateway_publish",
                   "is only for a gateway without tokens; give each token a line `publish` instead");
  if (c.gateway_certificate.empty() != c.gateway_key.empty())
    return c.gateway_key.empty() ? problem("gateway_certificate", "needs gateway_key")
                                 : problem("gateway_key", "needs gateway_certificate");
  if (const auto& tls = c.gateway_min_tls; tls != "1.0" && tls != "1.1" && tls != "1.2" && tls != "1.3")
    return problem("gateway_min_tls", expected("1.0, 1.1, 1.2 or 1.3", tls).message);
  if (!c.gateway_json.empty() && c.gateway_json != "plain" && c.gateway_json != "lossless")
    return problem("gateway_json", expected("plain or lossless", c.gateway_json).message);
  if (c.gateway.empty()) return {};
  if (!c.gateway_origins.empty() && c.gateway_json.empty())
    return problem(
        "gateway_origin",
        "a web page rounds integers above 2^53: set gateway_json = lossless, or gateway_json = plain "
        "if the messages have no such numbers");
  const auto endpoint = parse_endpoint("tcp://" + c.gateway);
  if (!endpoint || c.gateway.find("://") != std::string::npos)
    return problem("gateway", expected("HOST:PORT", c.gateway).message);
  if (endpoint->is_loopback() || !c.gateway_tokens.empty()) return {};
  return problem("gateway", "'" + c.gateway + "' can be reached from other machines: set gateway_tokens");
}

Found tracing(const HubConfig& c) {
  if (c.trace_sample > 1)
    return problem("trace_sample", expected("a number from 0 to 1", format_real(c.trace_sample)).message);
  const auto url = lower(c.otlp_endpoint);
  if (url.empty() || url.starts_with("http://") || url.starts_with("https://")) return {};
  return problem("otlp_endpoint", expected("a URL such as http://127.0.0.1:4318", c.otlp_endpoint).message);
}

/// With less, a host dies while it loads its libraries.
Found host_memory(const HubConfig& c) {
  constexpr std::uint64_t kLeast = 64U << 20;
  if (c.host_memory == 0 || c.host_memory >= kLeast) return {};
  return problem("host_memory", expected("0, or at least 64MiB", format_size(c.host_memory)).message);
}

Found host_counts(const HubConfig& c) {
  const auto counts = HostCounts::parse(c.hosts_per_type, c.max_hosts);
  return counts ? Found() : problem("hosts_per_type", counts.error().message);
}

Found times(const HubConfig& c) {
  if (c.heartbeat_interval * 2 > c.suspect_after) {
    return problem("heartbeat_interval", "expected at most half of suspect_after (" +
                                             format_duration(c.suspect_after) + "), not '" +
                                             format_duration(c.heartbeat_interval) + "'");
  }
  if (c.restart_backoff > c.restart_backoff_max) {
    return problem("restart_backoff", "expected at most restart_backoff_max (" +
                                          format_duration(c.restart_backoff_max) + "), not '" +
                                          format_duration(c.restart_backoff) + "'");
  }
  return {};
}

Found threads(const HubConfig& c) {
  for (const auto& [option, count] :
       {std::pair("pool_threads", c.pool_threads), std::pair("blocking_threads", c.blocking_threads),
        std::pair("max_hosts", c.max_hosts)}) {
    if (count > kMostThreads)
      return problem(option,
                     expected("at most " + std::to_string(kMostThreads), std::to_string(count)).message);
  }
  return {};
}

/// Children of a file that would each wait for the other.
Found circles(const HubConfig& c) {
  std::map<std::string_view, std::size_t> places;
  for (std::size_t i = 0; i < c.static_children.size(); ++i) places[c.static_children[i].id] = i;
  std::vector<std::size_t> met(places.size());  // on the way up from which child, counted from 1
  for (std::size_t i = 0; i < met.size(); ++i) {
    auto up = places.find(c.static_children[i].id);
    while (up != places.end() && met[up->second] == 0) {
      met[up->second] = i + 1;
      up = places.find(c.static_children[up->second].parent);
    }
    if (up == places.end() || met[up->second] != i + 1) continue;
    return problem("child", "parent: the parents of '" + std::string(up->first) + "' form a cycle",
                   up->second);
  }
  return {};
}

Found children(const HubConfig& c) {
  std::set<std::string_view> ids;
  for (std::size_t i = 0; i < c.static_children.size(); ++i) {
    const auto& spec = c.static_children[i];
    if (auto ok = validate(spec); !ok) return problem("child", ok.error().message, i);
    if (!ids.insert(spec.id).second)
      return problem("child", "there are two children with the id '" + spec.id + "'", i);
  }
  return circles(c);
}

Found hooks(const HubConfig& c) {
  std::set<std::string_view> ids;
  for (std::size_t i = 0; i < c.hooks.size(); ++i) {
    const auto& hook = c.hooks[i];
    if (auto text = hook_problem(hook); !text.empty()) return problem("hook", text, i);
    if (!ids.insert(hook.id).second)
      return problem("hook", "there are two hooks with the id '" + hook.id + "'", i);
  }
  return {};
}

Found subscriptions(const HubConfig& c) {
  for (std::size_t i = 0; i < c.subscriptions.size(); ++i) {
    if (auto text = subscription_problem(c.subscriptions[i]); !text.empty())
      return problem("subscription", text, i);
    if (c.store.empty())
      return problem("subscription", "it needs a store, and this node has none (option store)", i);
  }
  return {};
}

}  // namespace

std::string name_problem(std::string_view name) {
  const auto bad = [](unsigned char c) { return c <= ' ' || c == 127; };
  if (name.empty() || name.size() > kMaxName || std::any_of(name.begin(), name.end(), bad)) {
    return expected("a name of 1 to 255 bytes without spaces", name).message;
  }
  if (!is_utf8(name)) return "expected a name in UTF-8, not in another encoding";
  if (name.find("${") != std::string_view::npos)
    return expected("a name", name).message + ": the variable was not expanded";
  return {};
}

std::optional<Problem> find_problem(const HubConfig& config) {
  for (const auto& check :
       {each_option, names, addresses, stable_name, wildcards, keys, exposure, times, threads, children,
        hooks, gateway, tracing, host_memory, host_counts, subscriptions}) {
    if (auto found = check(config)) return found;
  }
  return std::nullopt;
}

}  // namespace processhub::config
