// hubctl join: what two clusters have, and how they become one.
#include <algorithm>
#include <iterator>
#include <set>

#include "tools/hubctl/line/command_line.hpp"
#include "tools/hubctl/verbs/operations.hpp"

namespace processhub::hubctl {

namespace {

struct Side {
  std::string hub{};
  std::set<std::string> nodes{};
  std::set<std::string> children{};
};

Result<Side> look_at_side(const std::vector<std::string>& endpoints, const Command& command,
                          const LookOptions& options) {
  auto client = connect_to(endpoints, options.patience, options.security, true);
  if (!client) return client.error();
  Side side;
  const auto status = ask(*client, {"status"}, command.timeout);
  if (!status) return status.error();
  side.hub = status->value("hub", "");
  const auto nodes = ask(*client, {"nodes"}, command.timeout);
  if (!nodes) return nodes.error();
  for (const auto& node : *nodes)
    side.nodes.insert(node.value("name", "") + "/" +
                      std::to_string(node.value("incarnation", std::uint64_t{0})));
  const auto children = ask(*client, {"list"}, command.timeout);
  if (!children) return children.error();
  for (const auto& child : *children) side.children.insert(child.value("id", ""));
  return side;
}

std::string counted(std::size_t n, const std::string& one, const std::string& many) {
  return std::to_string(n) + " " + (n == 1 ? one : many);
}

std::string summary(const Side& side) {
  return counted(side.nodes.size(), "node", "nodes") + " with " +
         counted(side.children.size(), "child", "children");
}

}  // namespace

Result<Json> run_join(const Command& command, const LookOptions& options, const Progress&) {
  const auto& endpoint = command.words[0];
  const auto ours = look_at_side(options.endpoints, command, options);
  if (!ours) return ours.error();
  const auto theirs = look_at_side({endpoint}, command, options);
  if (!theirs) return theirs.error();
  if (ours->hub != theirs->hub)
    return Error{ErrorCode::invalid,
                 "join: this is hub '" + ours->hub + "', " + endpoint + " is of hub '" + theirs->hub + "'"};
  std::set<std::string> all = ours->nodes;
  all.insert(theirs->nodes.begin(), theirs->nodes.end());
  std::vector<std::string> doubles;
  const bool one_already = all.size() < ours->nodes.size() + theirs->nodes.size();
  if (!one_already)
    std::set_intersection(ours->children.begin(), ours->children.end(), theirs->children.begin(),
                          theirs->children.end(), std::back_inserter(doubles));
  const auto text = summary(*ours) + " will merge with " + summary(*theirs) + "; " +
                    counted(doubles.size(), "child runs", "children run") +
                    " in both, and will run once, as after a network partition";
  if (!command.has("yes") && !one_already) {
    const auto yes = confirm(text + ". " + kJoinQuestion, "join");
    if (!yes.ok()) return yes.error();
    if (!*yes) return Error{ErrorCode::invalid, "join: nothing was done"};
  }
  const Question join{"join", {{"endpoint", endpoint}, {"timeout_ms", command.timeout.count()}}};
  const auto done =
      ask_one(options.endpoints, join, command.timeout + std::chrono::seconds(2), options.security);
  if (!done) return done.error();
  if (done->is_object() && done->contains("code")) return *done;
  const auto children = ours->children.size() + theirs->children.size() - doubles.size();
  return Json{{"nodes", all.size()},
              {"children", one_already ? ours->children.size() : children},
              {"doubles", doubles.size()}};
}

}  // namespace processhub::hubctl
