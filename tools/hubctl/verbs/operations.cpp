#include "tools/hubctl/verbs/operations.hpp"

#include <algorithm>
#include <map>
#include <thread>

namespace processhub::hubctl {

namespace {

using Clock = std::chrono::steady_clock;

Result<std::uint64_t> children_at(const std::string& endpoint, const LookOptions& options) {
  auto status = ask_one({endpoint}, {"status"}, options.patience, options.security);
  if (!status) return status.error();
  return status->value("children_local", std::uint64_t{0});
}

Result<void> tell(const std::string& endpoint, const std::string& verb, const LookOptions& options) {
  auto done = ask_one({endpoint}, {verb}, options.patience, options.security);
  if (!done) return done.error();
  return {};
}

}  // namespace

SecurityConfig security_files(const Command& command) {
  SecurityConfig security;
  security.secret_key_file = command.key_file;
  security.server_key_file = command.server_key_file;
  return security;
}

Result<Json> run_drain(const Command& command, const LookOptions& options, const Progress& progress) {
  const auto& node = command.words[0];
  auto endpoint = endpoint_of(options, node);
  if (!endpoint) return endpoint.error();
  auto before = children_at(*endpoint, options);
  if (!before) return before.error();
  if (auto told = tell(*endpoint, "drain", options); !told) return told.error();
  const auto deadline = Clock::now() + command.timeout;
  for (auto left = *before; left > 0;) {
    const auto done = 1.0 - static_cast<double>(left) / static_cast<double>(std::max(left, *before));
    progress(done, std::to_string(left) + " children left on " + node);
    if (Clock::now() >= deadline) {
      return {ErrorCode::timeout,
              std::to_string(left) + " children are still on " + node +
                  "; the drain continues. Workers may defer their moves: see zmq-monitor explain ID"};
    }
    std::this_thread::sleep_for(kLookAgain);
    auto now = children_at(*endpoint, options);
    if (!now) return now.error();
    left = *now;
  }
  return Json{{"node", node}, {"children", 0}};
}

Result<Json> run_undrain(const Command& command, const LookOptions& options, const Progress&) {
  auto endpoint = endpoint_of(options, command.words[0]);
  if (!endpoint) return endpoint.error();
  if (auto told = tell(*endpoint, "undrain", options); !told) return told.error();
  return Json{{"node", command.words[0]}};
}

std::string held_locks(const ClusterLook& look) {
  std::string out;
  for (const auto& node : look.nodes) {
    for (const auto& lock : node.answer(0).value("locks", Json::array())) {
      if (lock.value("holder", "") != "user") continue;
      out += (out.empty() ? "" : ", ") + std::to_string(lock.value("token", std::uint64_t{0})) + " on " +
             node.name + " (" + lock.value("reason", "") + ")";
    }
  }
  return out;
}

Result<Json> run_unlock(const Command& command, const LookOptions& options, const Progress&) {
  auto token = parse_number(command.words[0], "unlock: the token", ~std::uint64_t{0});
  if (!token) return token.error();
  auto client = connect_to(options.endpoints, command.timeout, options.security, true);
  if (!client) return client.error();
  auto done = ask(*client, {"unlock", {{"token", *token}}}, command.timeout);
  if (done || done.error().code != ErrorCode::invalid) return done;
  const auto look = look_at(options, {{"inspect"}});
  const auto held = look ? held_locks(*look) : std::string();
  const auto text = std::string(client->node().name()) + " has no lock " + command.words[0] + "; " +
                    (held.empty() ? "no lock is held now" : "held now: " + held);
  return Json{{"code", "invalid"}, {"error", text}};
}

namespace {

std::uint64_t number(const Json& node, const char* name) { return node.value(name, std::uint64_t{0}); }

/// Of the nodes to which children moved at the same time as the last ones: what was done before that is
/// another story.
Json total_of_moves(const Json& nodes) {
  Json total{{"done", 0}, {"under_way", 0}, {"waiting", 0}};
  auto rest = ~std::uint64_t{0};  // since the last one; 0: they go on
  std::uint64_t took = 0;
  for (const auto& node : nodes) {
    if (number(node, "done") + number(node, "under_way") + number(node, "waiting") == 0) continue;
    const auto own = number(node, "rest_ms");
    if (own > rest) continue;
    took = own < rest ? number(node, "took_ms") : std::max(took, number(node, "took_ms"));
    rest = own;
  }
  for (const auto& node : nodes) {
    if (number(node, "rest_ms") > rest + took) continue;
    for (auto& [name, sum] : total.items()) sum = sum.get<std::uint64_t>() + number(node, name.c_str());
  }
  return total;
}

}  // namespace

Json sum_of_moves(const ClusterLook& look) {
  Json nodes = Json::array();
  std::map<std::string, Json> moves;
  for (const auto& node : look.nodes) {
    if (node.state == "down" || node.state == "left") continue;
    nodes.push_back({{"node", node.name}});
    if (!node.answered()) {
      nodes.back()["error"] = node.error;
      continue;
    }
    auto answer = node.answer(0);
    for (const auto& move : answer.value("moves", Json::array())) {
      // Both ends tell of it; the target knows more, unless it has only asked.
      auto& known = moves[move.value("id", "")];
      const bool only_asked = move.value("phase", "") == "asked";
      if (known.is_null() ||
          (!only_asked && (move.value("to", "") == node.name || known["phase"] == "asked")))
        known = move;
    }
    answer.erase("moves");
    nodes.back().update(answer);
  }
  Json under_way = Json::array();
  for (auto& [id, move] : moves) under_way.push_back(std::move(move));
  auto total = total_of_moves(nodes);
  return {{"nodes", std::move(nodes)}, {"total", std::move(total)}, {"moves", std::move(under_way)}};
}

Result<Json> run_moves(const Command&, const LookOptions& options, const Progress&) {
  auto look = look_at(options, {{"moves"}});
  if (!look) return look.error();
  return sum_of_moves(*look);
}

const std::vector<Question>& stable_questions() {
  static const std::vector<Question> kQuestions = {{"status"}, {"inspect"}};
  return kQuestions;
}

std::string unstable_because(const ClusterLook& look) {
  std::string digest;
  for (const auto& node : look.nodes) {
    if (node.state == "down" || node.state == "left") continue;
    if (!node.answered()) return node.name + " does not answer: " + node.error;
    const auto& status = node.answer(0);
    const auto& inside = node.answer(1);
    if (!status.value("joined", false)) return node.name + " has not joined yet";
    if (status.value("partitioned", false)) return node.name + " has no quorum";
    if (!inside.value("agreed", false))
      return node.name + " is waiting for the nodes to agree on the membership";
    if (!inside.value("settled", false))
      return node.name + " does not know yet which children the other nodes run";
    if (inside.value("loading", false))
      return node.name + " is still loading children from its config file and its store";
    if (inside.value("votes", false))
      return node.name + " is waiting for a vote on the quorum's voter configuration";
    if (const auto moves = inside.value("moves", Json::array()); !moves.empty())
      return std::to_string(moves.size()) + " children are moving to or from " + node.name;
    const auto own = status.value("digest", "");
    if (digest.empty()) digest = own;
    if (own != digest) return "the registry of " + node.name + " differs from that of " + look.nodes[0].name;
  }
  return {};
}

namespace {

Json failed_restart(const std::string& id, const Error& error) {
  return {{"id", id},
          {"restarted", false},
          {"code", std::string(to_string(error.code))},
          {"error", error.message}};
}

/// The restart of one child: of each of its instances after the other, the active one last.
class ChildRestart {
 public:
  ChildRestart(std::string id, const Command& command, const LookOptions& options)
      : id_(std::move(id)), only_(command.get("node")), options_(options), patience_(command.timeout) {}

  Result<Json> run() {
    auto nodes = whose();
    if (!nodes) return nodes.error();
    for (const auto& node : *nodes) {
      auto endpoint = endpoint_of(options_, node);
      if (!endpoint) return endpoint.error();
      if (auto done = tell({*endpoint}); !done) return done.error();
    }
    // It is failed, or waits for something.
    if (nodes->empty())
      if (auto done = tell(options_.endpoints); !done) return done.error();
    return Json{{"id", id_}, {"restarted", true}, {"nodes", *nodes}};
  }

 private:
  Result<std::vector<std::string>> whose() const {
    auto child = ask_one(options_.endpoints, {"lookup", {{"id", id_}}}, options_.patience, options_.security);
    // It may be a dormant entity in quarantine. The node knows.
    if (!child && child.error().code == ErrorCode::no_such_child && id_.find('/') != std::string::npos)
      return std::vector<std::string>{};
    if (!child) return child.error();
    std::vector<std::string> passive;
    std::vector<std::string> active;
    for (const auto& instance : child->value("instances", Json::array())) {
      const auto state = instance.value("state", "");
      const auto node = instance.value("node", "");
      if (state == "failed" && only_.empty()) return std::vector<std::string>{};
      if (!only_.empty() && node != only_) continue;
      (instance.value("role", "") == "active" ? active : passive).push_back(node);
    }
    passive.insert(passive.end(), active.begin(), active.end());
    if (passive.empty() && !only_.empty())
      return Error{ErrorCode::invalid, "'" + id_ + "' does not run on '" + only_ + "'"};
    return passive;
  }
  Result<void> tell(const std::vector<std::string>& endpoints) const {
    auto answer = ask_one(endpoints, {"restart", {{"ids", {id_}}}}, patience_, options_.security);
    if (!answer) return answer.error();
    return {};
  }

  std::string id_;
  std::string only_;  ///< the node whose instance is meant; empty: all
  const LookOptions& options_;
  std::chrono::milliseconds patience_;
};

}  // namespace

Result<void> await(const std::function<Result<bool>()>& holds, std::chrono::milliseconds timeout,
                   const std::string& late) {
  for (const auto until = std::chrono::steady_clock::now() + timeout;;
       std::this_thread::sleep_for(kLookAgain)) {
    const auto now = holds();
    if (!now.ok()) return now.error();
    if (*now) return {};
    if (std::chrono::steady_clock::now() >= until) return {ErrorCode::timeout, late};
  }
}

Result<Json> run_restart(const Command& command, const LookOptions& options, const Progress& progress) {
  Json out{{"children", Json::array()}};
  const auto all = static_cast<double>(command.words.size());
  const auto deadline = Clock::now() + command.timeout;
  for (const auto& id : command.words) {
    progress(static_cast<double>(out["children"].size()) / all, "restarts " + id);
    ChildRestart restart(id, command, options);
    auto done = restart.run();
    // It went elsewhere while it was looked for.
    while (!done && done.error().code == ErrorCode::moved && Clock::now() < deadline) {
      std::this_thread::sleep_for(kLookAgain);
      done = restart.run();
    }
    if (!done && done.error().code == ErrorCode::node_down) return done.error();
    out["children"].push_back(done ? *done : failed_restart(id, done.error()));
    if (done || out.contains("code")) continue;
    out["code"] = out["children"].back()["code"];
    out["error"] = out["children"].back()["error"];
  }
  return out;
}

Result<Json> run_wait(const Command& command, const LookOptions& options, const Progress& progress) {
  if (!command.has("stable")) return {ErrorCode::invalid, "wait needs a condition: --stable"};
  const auto began = Clock::now();
  std::string why = "not checked yet";
  FileChanges changes;
  for (int good = 0; good < 2;) {  // twice: something may just be about to begin
    auto look = look_at(options, stable_questions());
    why = look ? unstable_because(*look) : look.error().message;
    if (look) changes = file_changes(*look, 1);
    good = why.empty() ? good + 1 : 0;
    if (good == 2) break;
    if (!why.empty()) progress(0, why);
    if (Clock::now() - began >= command.timeout)
      return {ErrorCode::timeout, why.empty() ? "not stable for long enough" : why};
    std::this_thread::sleep_for(kLookAgain);
  }
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - began);
  Json out{{"stable", true}, {"waited_ms", took.count()}};
  if (!changes.empty() || changes.spared.count > 0)
    out["note"] = "static children differ from the nodes' config files; run hubctl apply to update them";
  return out;
}

}  // namespace processhub::hubctl
