// `nodes`: the members, and the version of each, which only it can tell.
#include <algorithm>

#include "tools/hubctl/forms/tables.hpp"
#include "tools/hubctl/verbs/verbs.hpp"

namespace processhub::hubctl {
namespace {

/// One that is slow does not hold up the list.
constexpr std::chrono::milliseconds kPatience{500};

Result<Question> ask_nodes(const Command& c) { return Question{"nodes", {{"all", c.has("all")}}}; }

/// Programs ask for `nodes` again and again, and seldom for this.
void add_versions(Client&, const Command& command, Json& nodes) {
  if (command.json && !command.has("versions")) return;
  const LookOptions options{command.endpoints, std::min(command.timeout, kPatience), security_files(command)};
  const auto look = look_at(options, {{"status"}});
  if (!look) return;
  for (auto& node : nodes) {
    const auto at = std::find_if(look->nodes.begin(), look->nodes.end(), [&](const NodeLook& one) {
      return one.name == node.value("name", "") &&
             one.incarnation == node.value("incarnation", std::uint64_t{0});
    });
    if (at == look->nodes.end()) continue;
    if (const auto version = at->answer(0).value("version", ""); !version.empty()) node["version"] = version;
  }
}

}  // namespace

Verb nodes_verb() {
  Verb verb{{"nodes",
             "",
             "lists the nodes of the cluster",
             0,
             0,
             {{"all", "", "also nodes that are down or have left"},
              {"versions", "", "with --json: also ask each node for its version"}},
             {"--connect tcp://10.0.0.1:7101,tcp://10.0.0.2:7101 nodes --all"}},
            ask_nodes,
            [](std::ostream& out, const Json& nodes, const Command&) { print_nodes(out, nodes); }};
  verb.complete = add_versions;
  return verb;
}

}  // namespace processhub::hubctl
