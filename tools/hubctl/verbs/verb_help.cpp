// How --help and the manual present the verbs: their groups, their order, and what a summary leaves out.
#include <algorithm>
#include <array>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "tools/hubctl/verbs/verbs.hpp"

namespace processhub::hubctl {

namespace {

struct Help {
  std::string_view group;
  std::string_view verb;
  std::string_view details{};
};

constexpr std::string_view kInspect = "Inspect the cluster";
constexpr std::string_view kChildren = "Manage children";
constexpr std::string_view kMessages = "Send messages";
constexpr std::string_view kDurable = "Back up and repair the store";
constexpr std::string_view kMaintain = "Maintain nodes";
constexpr std::string_view kMembership = "Change the membership";
constexpr std::string_view kAccess = "Set up access (no cluster needed)";

constexpr std::array kHelp{
    Help{kInspect, "nodes"},
    Help{kInspect, "list", "Children are sorted by id and printed as they arrive. --json has no tree."},
    Help{kInspect, "lookup",
         "For a durable child it also shows the revision, age and size of the stored record."},
    Help{kInspect, "inspect",
         "Needs the right operate, is audited, and hides masked fields. For a hung worker or a dormant "
         "entity it "
         "shows the stored state, if there is one."},
    Help{kInspect, "types", "Lists the types of the connected node. --json has JSON schemas."},
    Help{kInspect, "topics",
         "Lists the patterns of each node that share a topic with PATTERN, and then the durable "
         "subscriptions. "
         "A publication counts once for each subscriber, since the pattern's first subscriber. DELIVERED "
         "includes "
         "those that wait. WAITING includes the other messages in a worker's mailbox. What a client drops "
         "itself counts for each of its patterns. Older nodes show unknown. "
         "Needs the right read, without ids or topics."},
    Help{kInspect, "tag"},
    Help{kInspect, "entities",
         "Reads the store in pages, sorted by id, and activates no entity. --state needs the right operate. "
         "Active entities, durable or not, are also in list. --view and --where need the right query, and "
         "also show the views of durable children of the type."},
    Help{kInspect, "moves",
         "Counts the children that have arrived at each node, are moving to it, and wait for their "
         "turn, and lists up to 20 moving children. The counts reset when a node has had no child to "
         "take for a second."},
    Help{kInspect, "status"},
    Help{kInspect, "digest", "The digest is equal on all nodes of a stable cluster."},
    Help{kInspect, "dump"},
    Help{kChildren, "start",
         "A file holds one JSON object for each child, or a JSON list of them. A mistake is reported "
         "with its line, and nothing is started."},
    Help{kChildren, "ensure",
         "Like start, but a child that exists is no error, and a failed child is tried again unless it "
         "is quarantined."},
    Help{kChildren, "stop",
         "Also stops their descendants. It refuses a durable child, entity or workflow, and each ancestor of "
         "one. An entity is stopped only by its id. Asks for confirmation with --prefix, --tag or --parent."},
    Help{kChildren, "erase",
         "Like stop, but it also ends what is durable, and deletes its state, tables, reminders and delayed "
         "messages for good."},
    Help{kChildren, "restart",
         "A running or stuck worker is stopped, within shutdown_timeout, and recreated on its node. It "
         "keeps its mailbox. It loses its state unless the child is durable. This does not count "
         "towards max_restarts. Replicas restart in turn, the active one last."},
    Help{kChildren, "migrate",
         "Returns when the child runs there; with replicas, when that instance is active. The child "
         "belongs there until that node restarts or leaves, even after drain and undrain."},
    Help{kChildren, "metadata", "KEY=VALUE pairs replace all existing metadata."},
    Help{kChildren, "apply",
         "Restarts static children whose section has changed, and stops those that no file declares "
         "any more. Lists them and asks for confirmation. A durable child that would lose its state keeps "
         "running, and the exit code is 1: use erase for it."},
    Help{kMessages, "call",
         "With --json, a failure has the field delivered (no, yes or unknown), and reason if the handler "
         "gave one. --idempotency-key needs a durable receiver; a retry prints the first answer."},
    Help{kMessages, "cast",
         "An unknown id is an error. What happens to the message after it was sent is not reported."},
    Help{kMessages, "send",
         "Returns when the store has the message. It waits there until a durable child or entity of that id "
         "has handled it."},
    Help{kMessages, "publish",
         "Returns when the store has a copy for each durable subscription that matches. With "
         "--idempotency-key, "
         "a retry stores no second copy; other subscribers can get it again."},
    Help{kMessages, "subscribe",
         "Runs until it is interrupted, and goes on with another node if its own ends. A publication has "
         "topic, "
         "message, body, publisher and reliable. The body of a C++ publisher is a list of its fields. A loss "
         "has "
         "missed (how many), topic, publisher, reliable and exact."},
    Help{kMessages, "messages",
         "retry puts a dead letter at the end of its receiver's inbox, and makes a waiting message due at "
         "once. drop deletes either. Without a TAG they take all dead letters and waiting messages that "
         "match every filter, in their order; drop then needs --to, --type or --message, and asks first. "
         "With a TAG, a key that is limited to some ids must name the receiver with --to."},
    Help{kDurable, "export",
         "Each line has one child, entity, table entry, sent message, view or idempotency key, all from one "
         "snapshot. The output is complete only if the exit code is 0."},
    Help{kDurable, "import",
         "Checks all lines against the workers' classes first, and changes nothing if one is wrong. "
         "Ids that exist are skipped and named, and the exit code is then 1. Returns when every node "
         "knows the children. A file with entities, tables, messages, views or idempotency keys is imported "
         "as a whole or not at all, into a store that has no entities or messages."},
    Help{kDurable, "reset",
         "The children restart from their args. Returns when the new workers run. An entity is cleared, even "
         "if its class cannot read its state."},
    Help{
        kDurable, "views",
        "Activates those entities, and also covers every durable child of the type. Needs the right operate. "
        "After overload or the loss of a node, a request is retried for six times --timeout. Workers that "
        "fail are named, and the exit code is then 1. It stops early if 64 in a row are refused or cannot be "
        "reached. You can interrupt it and run it again. Progress goes to standard error."},
    Help{kDurable, "store",
         "upgrade changes a store of format 1 or 2 to format 3. It cannot "
         "be undone, and is refused while a node of an earlier version uses the store. Nodes purge the "
         "tombstones of stopped children after an hour; purge does it now."},
    Help{kMaintain, "drain",
         "The node stays a member, is listed as leaving, and takes no children until undrain or its "
         "next start. Children that no other node can run stay. Refused if no other node can own "
         "children. At the timeout the exit code is 1 and the drain continues."},
    Help{kMaintain, "undrain"},
    Help{kMaintain, "wait",
         "All nodes must answer, agree on the members and voters, and list the same children. At the "
         "timeout the exit code is 1, and the output says what is missing."},
    Help{kMaintain, "freeze",
         "Applies to all nodes, including those that join later, and lasts while one of them runs. The "
         "children of a node that dies stay down until unfreeze. Starts, stops, restarts, promotions, "
         "migrate, drain and a graceful leave continue. After a network partition, the side with more "
         "freeze and unfreeze commands wins."},
    Help{kMaintain, "unfreeze"},
    Help{kMaintain, "lock",
         "Locks the event queue of the connected node until unlock or deadlock_recovery_timeout, and "
         "prints the token for unlock."},
    Help{kMaintain, "unlock", "With a wrong token it lists the holders of locks."},
    Help{kMaintain, "unisolate",
         "With on_native_crash = isolate, a type runs in hosts after one of its children has crashed a node. "
         "Children that are in a host stay there until their next start."},
    Help{kMembership, "join",
         "Both clusters keep their nodes and children. Shows what both have, asks for confirmation, "
         "and returns when all nodes agree."},
    Help{kMembership, "forget",
         "The node is listed as left, so doctor and the alerts stop reporting it. It can still join "
         "again. A side with a quorum stops counting it; without one, see reset-cluster-size."},
    Help{kMembership, "reset-cluster-size",
         "For a quorum whose other nodes are permanently gone. If those nodes still run somewhere, both "
         "sides run all children."},
    Help{kAccess, "keygen", "Writes NAME.key, which must stay secret, and NAME.pub."},
    Help{kAccess, "contexts"},
};

}  // namespace

std::vector<VerbRule> in_help_order(std::vector<VerbRule> rules) {
  std::vector<VerbRule> sorted;
  for (const auto& help : kHelp) {
    const auto rule = std::ranges::find(rules, help.verb, &VerbRule::name);
    if (rule == rules.end()) throw std::logic_error("there is help for an unknown verb");
    rule->group = help.group;
    rule->details = help.details;
    sorted.push_back(*rule);
  }
  if (sorted.size() != rules.size()) throw std::logic_error("a verb is missing in verb_help.cpp");
  return sorted;
}

}  // namespace processhub::hubctl
