// The part of the doctor that judges how nodes reach each other: silence, cut ways, refusals, slow readers.
#include <algorithm>
#include <optional>

#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

constexpr int kNoAccident = 5;                     // attempts to connect that failed
constexpr std::uint64_t kMuchQueued = 8ULL << 20;  // bytes that a peer does not confirm
constexpr std::uint64_t kHeardLately_ms = 1'000;   // a process that stopped is silent for longer
constexpr std::uint64_t kStarts_ms = 10'000;       // until then a node may be alone

/// Why the others gave this life up the last time, as one of them said: "silent for 3 s".
std::string why_down(const Examination& of, const NodeLook& node) {
  const auto begin = "node " + node.name + "/" + std::to_string(node.incarnation) + " is down: ";
  std::string why;
  std::int64_t newest = 0;
  for (const auto& [teller, journal] : of.journals) {
    for (const auto& event : events_of(journal)) {
      const auto time = event.value("time_us", std::int64_t{0});
      const auto text = event.value("text", "");
      if (time < newest || text.rfind(begin, 0) != 0) continue;
      newest = time;
      why = text.substr(begin.size());
    }
  }
  return why;
}

/// Of a node that was started again only the present life counts.
bool lived_again(const ClusterLook& look, const NodeLook& node) {
  return std::any_of(look.nodes.begin(), look.nodes.end(), [&](const NodeLook& n) {
    return n.name == node.name && (n.incarnation > node.incarnation || (!is_gone(n) && &n != &node));
  });
}

/// Since when none of the others has heard of it; none: nobody holds it as up, or tells.
std::optional<std::uint64_t> silence(const ClusterLook& look, const NodeLook& node) {
  std::optional<std::uint64_t> out;
  for (const auto& by : look.nodes) {
    for (const auto& peer : by.answer(kInspect).value("peers", Json::array())) {
      if (peer.value("name", "") != node.name ||
          peer.value("incarnation", std::uint64_t{0}) != node.incarnation ||
          peer.value("state", "") != "up" || !peer.contains("silent_ms"))
        continue;
      const auto ms = peer.value("silent_ms", std::uint64_t{0});
      out = std::min(ms, out.value_or(ms));
    }
  }
  return out;
}

void check_reach(const Examination& of, Findings& out) {
  constexpr auto kStopped =
      "check with ps and top whether the process is stopped or its machine is overloaded";
  for (const auto& node : of.now.nodes) {
    if (node.state == "left" || node.answered() || lived_again(of.now, node)) continue;
    if (node.state != "down") {
      if (silence(of.now, node).value_or(kHeardLately_ms) < kHeardLately_ms)
        out.warn("slow_line", node.name,
                 "is reachable from the other nodes, but does not answer zmq-monitor in time: " + node.error,
                 "the network path from here to " + node.endpoint +
                     " is slow or blocked: retry with --timeout 10s");
      else
        out.critical("silent_node", node.name, "is a member and does not answer: " + node.error, kStopped);
      continue;
    }
    const auto why = why_down(of, node);
    if (why.rfind("silent", 0) == 0)
      out.critical("silent_node", node.name, "does not answer, and was declared down: " + why, kStopped);
    else
      out.critical(
          "node_down", node.name, "is down" + (why.empty() ? why : ": " + why),
          "check its log and start it; if it is permanently gone: hubctl forget " + as_argument(node.name));
  }
}

/// Members that the others take for dead, though they run, answer nobody here: they are found by views.
void check_views(const Examination& of, Findings& out) {
  const auto view = membership_view(of.now);
  for (const auto& difference : view.at("differences")) {
    const auto text = difference.get<std::string>();
    if (text.find("does not answer") != std::string::npos) continue;  // told already
    const bool blocked = text.find("is blocked") != std::string::npos;
    out.critical(blocked ? "one_way" : "views_differ", "", text,
                 "check firewalls and routes between the two, in both directions, for both of their ports");
  }
}

/// A connection to who was there before goes on for a while.
bool is_to_earlier_life(const ClusterLook& look, const Json& link) {
  const auto incarnation = link.value("incarnation", std::uint64_t{0});
  return std::any_of(look.nodes.begin(), look.nodes.end(), [&](const NodeLook& node) {
    // The incarnation that answers is the newest, even if a clock set back gave it a lower number.
    const bool other = node.answered() ? node.incarnation != incarnation : node.incarnation > incarnation;
    return node.name == link.value("peer", "") && incarnation != 0 && other;
  });
}

void check_links(const Examination& of, Findings& out) {
  for (const auto& link : links_view(of.now)) {
    if (is_to_earlier_life(of.now, link)) continue;
    const auto name = link.value("from", "") + " to " + link.value("peer", "");
    const auto state = link.value("state", "");
    if (state == "down" || state == "left" || state == "leaving" || state.empty()) continue;
    if (link.value("relayed", false)) {
      out.critical("one_way", link.value("from", ""), "the link from " + name + " goes through a third node",
                   "the direct path is blocked: check firewalls and routes between the two");
    } else if (!link.value("session", false) && link.value("down_ms", 0) > 1000) {
      out.critical("no_session", link.value("from", ""), "there is no session from " + name,
                   "check firewalls and routes between the two");
    }
    const auto queued = link.value("queued_data", std::uint64_t{0});
    if (queued > kMuchQueued) {
      out.warn("slow_peer", link.value("from", ""),
               number(static_cast<double>(queued)) + " bytes from " + name + " are not acknowledged",
               "the receiver or the network is too slow for the traffic");
    }
  }
}

/// Handshakes that failed lately at a node's own addresses. Whoever reaches the port can fail there as often
/// as he likes, so it wakes nobody: members and seeds that are refused are told by those who miss them.
void check_incoming(const NodeLook& node, const Json& socket, Findings& out) {
  const auto why = socket.value("problem", "");
  // Whoever only looks whether somebody listens breaks off, as nodes do: no fault.
  if (why.empty() || why.rfind("disconnected", 0) == 0) return;
  const auto text = "a peer connecting to " + socket.value("endpoint", "") + " failed the handshake " +
                    number(socket.value("failed", 0.0)) + " times: " + why;
  const auto ago_us = socket.value("problem_ms", std::int64_t{0}) * 1000;
  if (why.find("key") != std::string::npos) {
    out.happened(ago_us, {Severity::warning, "wrong_key", node.name, text,
                          "compare the key files (hubctl keygen) and allow_dir on both sides; if the peer is "
                          "not one of your nodes or clients, this is an unauthorized connection attempt"});
  } else {
    out.happened(ago_us, {Severity::warning, "handshake_failed", node.name, text,
                          "the connecting program does not use the ProcessHub protocol"});
  }
}

bool is_member(const ClusterLook& look, const std::string& endpoint) {
  return std::any_of(look.nodes.begin(), look.nodes.end(),
                     [&](const NodeLook& one) { return one.endpoint == endpoint; });
}

/// Addresses of members, and of seeds that never were any, to which a node does not get through.
void check_outgoing(const NodeLook& node, const Json& socket, const Examination& of, Findings& out) {
  const auto endpoint = socket.value("endpoint", "");
  const auto kind = socket.value("kind", "");
  if (socket.value("up", false) || kind == "subscriber") return;
  if (socket.value("failed", 0) >= kNoAccident &&
      socket.value("problem_ms", std::int64_t{0}) * 1000 < kGoesOn_us) {
    out.critical(
        "port_conflict", node.name,
        "something at " + endpoint + " answers, and the handshake fails: " + socket.value("problem", ""),
        "check whether another program listens there; otherwise compare the key files and allow_dir on both "
        "sides");
    return;
  }
  if (kind == "link" && !is_member(of.now, endpoint) && socket.value("connected", 0) == 0 &&
      socket.value("retried", 0) >= kNoAccident)
    out.warn("unreachable_seed", node.name, "no node answers at " + endpoint + ", one of its seeds",
             "start that node, or remove the address from the configuration");
}

void check_sockets(const Examination& of, Findings& out) {
  for (const auto& node : of.now.nodes) {
    for (const auto& socket : node.answer(kInspect).value("sockets", Json::array())) {
      if (socket.value("kind", "") == "incoming")
        check_incoming(node, socket, out);
      else
        check_outgoing(node, socket, of, out);
    }
  }
}

/// A node whose seeds led to nobody is a cluster of its own, in which all looks well.
void check_alone(const Examination& of, Findings& out) {
  if (of.now.nodes.size() != 1 || out.has("alone")) return;
  const auto& node = of.now.nodes.front();
  if (node.answer(kStatus).value("uptime_ms", kStarts_ms) < kStarts_ms) return;
  std::string seeds;
  for (const auto& socket : node.answer(kInspect).value("sockets", Json::array())) {
    const auto endpoint = socket.value("endpoint", "");
    if (socket.value("kind", "") == "link" && endpoint != node.endpoint)
      seeds += (seeds.empty() ? "" : ", ") + endpoint;
  }
  if (!seeds.empty())
    out.warn("alone", node.name, "runs alone, though it has seeds: " + seeds,
             "start those nodes; if they run, compare hub.id, keys and addresses on both sides, and merge "
             "them with hubctl join ADDRESS");
}

/// Subscribers that have taken nothing between the two looks, though there is something for them.
void check_subscribers(const Examination& of, Findings& out) {
  const auto earlier = sockets_view(of.before);
  for (const auto& now : sockets_view(of.now)) {
    if (now.value("unread", std::uint64_t{0}) == 0) continue;
    const auto stalls = [&](const Json& before) {
      return before.value("node", "") == now.value("node", "") &&
             before.value("endpoint", "") == now.value("endpoint", "") &&
             before.value("unread", std::uint64_t{0}) > 0 &&
             before.value("confirmed", std::uint64_t{0}) == now.value("confirmed", std::uint64_t{0});
    };
    if (std::none_of(earlier.begin(), earlier.end(), stalls)) continue;
    out.warn("stalled_subscriber", now.value("node", ""),
             "its publications are not being read by " + now.value("endpoint", "") + ": " +
                 number(now.value("unread", 0.0)) +
                 " bytes are unread, and further publications queue behind them",
             "check whether that process is stopped or overloaded; above 65,536 queued frames, its "
             "publications are dropped");
  }
}

}  // namespace

void check_ways(const Examination& of, Findings& out) {
  check_reach(of, out);
  check_views(of, out);
  check_links(of, out);
}

void check_connections(const Examination& of, Findings& out) {
  check_sockets(of, out);
  check_alone(of, out);
  check_subscribers(of, out);
}

}  // namespace processhub::monitor
