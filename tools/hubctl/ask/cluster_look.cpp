#include "tools/hubctl/ask/cluster_look.hpp"

#include <algorithm>
#include <map>
#include <thread>
#include "core/base/clock.hpp"

namespace processhub::hubctl {

namespace {

using Clock = std::chrono::steady_clock;

/// Who it is, how far away, and what its clock says.
Result<void> introduce(Client& client, NodeLook& node, const LookOptions& options) {
  const auto before = Clock::now();
  const auto wall = wall_us();
  auto status = ask(client, {"status"}, options.patience);
  if (!status) return status.error();
  node.round_trip = std::chrono::duration_cast<std::chrono::microseconds>(Clock::now() - before);
  node.clock_us = wall + node.round_trip.count() / 2;
  node.name = status->value("node", node.name);
  node.incarnation = status->value("incarnation", node.incarnation);
  return {};
}

void ask_node(NodeLook& node, const LookOptions& options, const std::vector<Question>& questions) {
  auto client = connect_to({node.endpoint}, options.patience, options.security);
  if (!client) {
    node.error = client.error().message;
    return;
  }
  ask_node(*client, node, options, questions);
}

bool is_gone(const std::string& state) { return state == "down" || state == "left"; }

void ask_all(std::vector<NodeLook>& nodes, const LookOptions& options,
             const std::vector<Question>& questions) {
  std::vector<std::jthread> threads;
  for (auto& node : nodes) {
    if (!node.error.empty() || node.endpoint.empty() || !node.answers.empty()) continue;
    threads.emplace_back([&] { ask_node(node, options, questions); });
  }
}

/// The members, as the first address that answers knows them. The first is asked alone, the others together
/// if it is silent: many dead ones take no longer than one. `silent`: what became of those that did not
/// answer.
Result<Json> who_is_there(const LookOptions& options, std::map<std::string, std::string>& silent) {
  const auto ask_at = [&](const std::string& endpoint) {
    return ask_one({endpoint}, {"nodes", {{"all", true}}}, options.patience, options.security);
  };
  const auto& endpoints = options.endpoints;
  std::vector<Result<Json>> told;
  told.push_back(ask_at(endpoints[0]));
  if (!told[0]) {
    told.resize(endpoints.size(), Error{});
    std::vector<std::jthread> threads;
    for (std::size_t i = 1; i < endpoints.size(); ++i)
      threads.emplace_back([&, i] { told[i] = ask_at(endpoints[i]); });
  }
  for (std::size_t i = 0; i < told.size(); ++i) {
    if (told[i]) return told[i];
    silent[endpoints[i]] = told[i].error().message;
  }
  return told[0].error();
}

/// A member may be reached from here at another address than the one its peers use: a given one goes first.
void take_members_out(ClusterLook& look) {
  std::erase_if(look.others, [&](NodeLook& other) {
    if (!other.answered()) return false;
    for (auto& node : look.nodes) {
      if (node.name != other.name || node.incarnation != other.incarnation) continue;
      other.state = node.state;
      node = std::move(other);
      return true;
    }
    return false;
  });
}

}  // namespace

std::int64_t wall_us() { return static_cast<std::int64_t>(wall_clock_us()); }

const Json& NodeLook::answer(std::size_t index) const {
  static const Json kNone = Json::object();
  return index < answers.size() && !answers[index].is_null() ? answers[index] : kNone;
}

Result<Client> connect_to(const std::vector<std::string>& endpoints, std::chrono::milliseconds patience,
                          const SecurityConfig& security, bool one_node) {
  constexpr std::chrono::milliseconds kStarts{1'500};  // a node refuses connections until it listens
  ClientConfig config{endpoints, security, std::min(patience, kStarts)};
  config.one_node = one_node;
  auto client = Client::connect(config);
  if (!client && client.error().code == ErrorCode::timeout && patience > kStarts) {
    config.connect_timeout = patience - kStarts;
    client = Client::connect(config);
  }
  if (client || client.error().code == ErrorCode::invalid) return client;
  return {ErrorCode::node_down, client.error().message};
}

Result<Json> ask(Client& client, const Question& question, std::chrono::milliseconds patience) {
  const auto reply = client.ask(question.verb, bytes_of(question.args), patience).get();
  if (!reply) return reply.error();
  auto answer = json_to_show(reply->body);
  if (!answer || reply->code == ErrorCode{}) return answer;
  return Error{reply->code, answer->is_object() ? answer->value("error", "refused") : "refused", true};
}

void ask_node(Client& client, NodeLook& node, const LookOptions& options,
              const std::vector<Question>& questions) {
  if (auto known = introduce(client, node, options); !known) {
    node.error = "connected, but " + known.error().message;
    return;
  }
  for (const auto& question : questions) {
    auto answer = ask(client, question, options.patience);
    if (!answer && answer.error().code == ErrorCode::timeout) {
      node.error = "connected, but it does not answer";
      return;
    }
    const bool refused = !answer && answer.error().code == ErrorCode::refused && answer.error().answered;
    if (refused && !question.dispensable && !node.refusal) node.refusal = answer.error();
    node.answers.push_back(answer ? std::move(*answer) : Json());
  }
}

std::vector<NodeLook> members_of(const Json& nodes) {
  std::vector<NodeLook> out;
  for (const auto& node : nodes) {
    NodeLook look;
    look.name = node.value("name", "");
    look.endpoint = node.value("endpoint", "");
    look.incarnation = node.value("incarnation", std::uint64_t{0});
    look.state = node.value("state", "");
    if (is_gone(look.state)) look.error = "is " + look.state;
    out.push_back(std::move(look));
  }
  std::sort(out.begin(), out.end(), [](const NodeLook& a, const NodeLook& b) {
    return a.name != b.name ? a.name < b.name : a.incarnation < b.incarnation;
  });
  return out;
}

Result<Json> ask_one(const std::vector<std::string>& endpoints, const Question& question,
                     std::chrono::milliseconds patience, const SecurityConfig& security) {
  auto client = connect_to(endpoints, patience, security);
  if (!client) return client.error();
  return ask(*client, question, patience);
}

namespace {

/// `all`: also those that are gone.
Result<NodeLook> find_node(const LookOptions& options, const std::string& node, bool all) {
  auto nodes = ask_one(options.endpoints, {"nodes", {{"all", all}}}, options.patience, options.security);
  if (!nodes) return nodes.error();
  std::string known;
  for (auto& member : members_of(*nodes)) {
    if (member.name == node) return std::move(member);
    known += (known.empty() ? "" : ", ") + member.name;
  }
  return {ErrorCode::invalid, "there is no node '" + node + "'; there are: " + known};
}

}  // namespace

Result<void> check_node(const LookOptions& options, const std::string& node) {
  const auto found = find_node(options, node, true);
  return found ? Result<void>() : found.error();
}

Result<std::string> endpoint_of(const LookOptions& options, const std::string& node) {
  const auto found = find_node(options, node, false);
  if (!found) return found.error();
  return found->endpoint;
}

Result<ClusterLook> look_at(const LookOptions& options, const std::vector<Question>& questions) {
  if (options.endpoints.empty()) return {ErrorCode::invalid, "no address is given"};
  ClusterLook look;
  std::map<std::string, std::string> silent;
  auto nodes = who_is_there(options, silent);
  if (!nodes) return nodes.error();
  look.nodes = members_of(*nodes);
  for (const auto& endpoint : options.endpoints) {
    const bool member = std::any_of(look.nodes.begin(), look.nodes.end(),
                                    [&](const NodeLook& n) { return n.endpoint == endpoint; });
    if (member) continue;
    NodeLook other;
    other.name = other.endpoint = endpoint;
    look.others.push_back(std::move(other));
  }
  for (auto* all : {&look.others, &look.nodes}) {  // those that were silent a moment ago hold up nobody twice
    for (auto& node : *all)
      if (const auto known = silent.find(node.endpoint); known != silent.end() && node.error.empty())
        node.error = known->second;
  }
  ask_all(look.others, options, questions);
  take_members_out(look);
  ask_all(look.nodes, options, questions);
  // What is missing in the answers would be taken for a fault of the cluster.
  for (const auto& node : look.nodes)
    if (node.refusal) return Error{ErrorCode::refused, node.name + ": " + node.refusal->message};
  return look;
}

}  // namespace processhub::hubctl
