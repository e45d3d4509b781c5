#include "tools/hubctl/verbs/verbs.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <stdexcept>

#include "processhub/hub.hpp"
#include "tools/hubctl/forms/start_specs.hpp"
#include "tools/hubctl/forms/tables.hpp"

namespace processhub::hubctl {

namespace {

const OptionRule kYes{"yes", "", "do not ask for confirmation"};

Result<Question> ask_lookup(const Command& c) { return Question{"lookup", {{"id", c.words[0]}}}; }
Result<Question> ask_tag(const Command& c) { return Question{"tag", {{"tag", c.words[0]}}}; }
Result<Question> ask_forget(const Command& c) { return Question{"forget", {{"node", c.words[0]}}}; }
Result<Question> ask_unisolate(const Command& c) { return Question{"unisolate", {{"type", c.words[0]}}}; }
Result<Question> ask_plain(const Command& c) { return Question{c.verb}; }
Result<Question> ask_that_node(const Command& c) { return Question{c.verb, Json::object(), true}; }

/// What `list --state` takes: "waiting", or an InstanceState.
constexpr std::array kStates = {"waiting",  "starting",   "running", "moving",
                                "stopping", "restarting", "failed",  "released"};

Result<Question> ask_list(const Command& c) {
  const auto state = c.get("state");
  if (c.has("state") && std::find(kStates.begin(), kStates.end(), state) == kStates.end()) {
    std::string known;
    for (const auto* name : kStates) known += std::string(known.empty() ? "" : ", ") + name;
    return {ErrorCode::invalid, "list: --state is '" + state + "'; it may be " + known};
  }
  Question question{"list", {{"local", c.has("local")}}, c.has("local")};
  if (c.has("parent")) question.args["parent"] = c.get("parent");
  if (!c.has("metadata")) return question;
  if (c.has("tree")) return {ErrorCode::invalid, "list takes --tree or --metadata, not both"};
  auto pairs = read_pairs("list: --metadata", c.repeated.at("metadata"), true);
  if (!pairs) return pairs.error();
  question.args["metadata"] = std::move(*pairs);
  return question;
}

/// What the store has of a durable child. One that is slow does not hold up the rest.
void add_stored(Client& client, const Command& command, Json& child) {
  if (!child.value("durable", false)) return;
  const auto patience = std::min(command.timeout, std::chrono::milliseconds(2'000));
  const auto stored = ask(client, {"stored", {{"id", command.words[0]}}}, patience);
  child["stored"] = stored ? *stored : Json{{"error", stored.error().message}};
}

/// Children with the wanted type that have an instance with the wanted node and state.
Json narrow_list(Json children, const Command& c) {
  if (!children.is_array()) return children;
  const auto fits = [&](const Json& object, const char* option, const std::string& value) {
    return !c.has(option) || (object.is_object() && c.get(option) == value);
  };
  const auto wanted = [&](const Json& child) {
    if (!child.is_object() || !fits(child, "type", child.value("type", ""))) return false;
    auto instances = child.value("instances", Json::array());
    if (instances.empty()) instances.push_back(Json::object());
    return std::any_of(instances.begin(), instances.end(), [&](const Json& i) {
      return fits(i, "node", i.value("node", "")) && fits(i, "state", state_of(i));
    });
  };
  auto out = Json::array();
  std::copy_if(children.begin(), children.end(), std::back_inserter(out), wanted);
  return out;
}

void print_list(std::ostream& out, const Json& children, const Command& c) {
  print_children(out, children, c.has("wide"));
}

Verb lookup_verb() {
  Verb verb{{"lookup", "ID", "shows one child with its spec and metadata", 1, 1, {}, {"lookup c-0"}},
            ask_lookup,
            show<print_child>};
  verb.complete = add_stored;
  return verb;
}

Result<Question> ask_start(const Command& c) {
  auto specs = specs_of(c);
  if (!specs) return specs.error();
  Question question{"start",
                    {{"timeout_ms", c.timeout.count()}, {"rollback", c.has("rollback")}},
                    false,
                    std::move(*specs)};
  if (c.verb == "ensure") question.args["ensure"] = true;
  return question;
}

Result<Question> ask_stop(const Command& c) {
  Question request{c.verb, {{"timeout_ms", c.timeout.count()}}};
  int ways = c.words.empty() ? 0 : 1;
  for (const auto* option : {"prefix", "tag", "parent"}) {
    if (!c.has(option)) continue;
    if (c.get(option).empty()) return {ErrorCode::invalid, c.verb + ": --" + option + " is empty"};
    request.args[option] = c.get(option);
    ++ways;
  }
  if (ways != 1) return {ErrorCode::invalid, c.verb + " takes IDs, or --prefix, or --tag, or --parent"};
  if (!c.words.empty()) request.args["ids"] = c.words;
  return request;
}

bool stops_many(const Command& c) { return c.has("prefix") || c.has("tag") || c.has("parent"); }

Result<Question> ask_migrate(const Command& c) {
  return Question{"migrate", {{"id", c.words[0]}, {"node", c.words[1]}, {"timeout_ms", c.timeout.count()}}};
}

/// Without KEY=VALUE and --clear: what the metadata is.
Result<Question> ask_metadata(const Command& c) {
  Question request{"metadata", {{"id", c.words[0]}}};
  if (c.has("clear")) {
    if (c.words.size() > 1) return {ErrorCode::invalid, "metadata takes KEY=VALUE or --clear, not both"};
    request.args["set"] = Json::object();
  }
  const auto pairs = read_pairs("metadata:", {c.words.begin() + 1, c.words.end()}, false);
  if (!pairs) return pairs.error();
  if (!pairs->empty()) request.args["set"] = *pairs;
  return request;
}

std::vector<Verb> cluster_verbs() {
  const std::vector<OptionRule> list_options = {
      {"local", "", "only children on the connected node"},
      {"type", "TYPE", "only children of this worker type"},
      {"node", "NAME", "only children with an instance on this node"},
      {"state", "STATE", "only children with an instance in this state; waiting: without an instance"},
      {"parent", "ID", "only the children of this parent"},
      {"metadata", "KEY=VALUE", "only children with this metadata; may be repeated", true},
      {"tree", "", "show each child under its parent"},
      {"wide", "", "also show the generation and ref of each instance"},
  };
  return {
      nodes_verb(),
      {{"list",
        "",
        "lists the children and where they run",
        0,
        0,
        list_options,
        {"list --state failed --wide"}},
       ask_list,
       print_list,
       narrow_list},
      lookup_verb(),
      {{"tag", "TAG", "lists the children with a tag", 1, 1, {}, {"tag tills"}},
       ask_tag,
       [](std::ostream& out, const Json& children, const Command&) { print_children(out, children); }},
      {{"dump", "", "prints the whole registry of one node", 0, 0, {}, {}}, ask_that_node, show<print_value>},
      {{"status", "", "shows the state and counters of one node", 0, 0, {}, {}},
       ask_that_node,
       show<print_status>},
      {{"moves", "", "shows the progress of moves", 0, 0, {}, {}},
       nullptr,
       show<print_moves>,
       nullptr,
       run_moves},
      {{"digest", "", "prints the registry digest of one node", 0, 0, {}, {}},
       ask_that_node,
       show<print_fields>},
      {{"reset-cluster-size",
        "",
        "counts only the nodes that are up for the quorum",
        0,
        0,
        {kYes},
        {"reset-cluster-size"}},
       ask_plain,
       show<print_nothing>,
       nullptr,
       nullptr,
       "Nodes that are not up now lose their vote. If they still run somewhere, there may be two clusters. "
       "Continue?"},
  };
}

Result<Question> ask_lock(const Command& c) {
  Question request{"lock", {{"reason", c.get("reason", "an operator")}}, true};
  if (!c.has("level")) return request;
  auto level = parse_number(c.get("level"), "lock: --level", processhub::kMaxPriority);
  if (!level) return level.error();
  request.args["level"] = *level;
  return request;
}

std::vector<Verb> lock_verbs() {
  return {
      {{"lock",
        "",
        "makes starts and stops on one node wait",
        0,
        0,
        {{"reason", "TEXT", "shown to other operators"},
         {"level", "N", "events below this priority wait (default: 10)"},
         kYes},
        {"lock --reason backup --yes"}},
       ask_lock,
       show<print_fields>,
       nullptr,
       nullptr,
       "User requests to this node will wait, for at most deadlock_recovery_timeout. Continue?"},
      {{"unlock", "TOKEN", "releases a lock", 1, 1, {}, {"unlock 7"}},
       nullptr,
       show<print_nothing>,
       nullptr,
       run_unlock},
  };
}

/// It asks when it knows what will meet.
Verb join_verb() {
  return {{"join",
           "ENDPOINT",
           "merges this cluster with another one",
           1,
           1,
           {kYes},
           {"join tcp://10.0.0.7:7101"}},
          nullptr,
          show<print_fields>,
          nullptr,
          run_join,
          kJoinQuestion,
          [](const Command&) { return false; }};
}

/// It asks when it knows what will happen.
Verb apply_verb() {
  return {{"apply", "", "makes static children match the config files", 0, 0, {kYes}, {"apply --yes"}},
          nullptr,
          show<print_fields>,
          nullptr,
          run_apply,
          kApplyQuestion,
          [](const Command&) { return false; }};
}

std::vector<Verb> operation_verbs() {
  return {
      {{"drain", "NODE", "moves all children off a node", 1, 1, {kYes}, {"--timeout 5m drain node-b --yes"}},
       nullptr,
       show<print_fields>,
       nullptr,
       run_drain,
       "All children of this node will move to other nodes. Continue?"},
      {{"undrain", "NODE", "lets a drained node take children again", 1, 1, {}, {"undrain node-b"}},
       nullptr,
       show<print_nothing>,
       nullptr,
       run_undrain},
      {{"forget", "NODE", "marks a node that is down as permanently gone", 1, 1, {}, {"forget node-b"}},
       ask_forget,
       show<print_nothing>},
      {{"unisolate",
        "TYPE",
        "lets children of an isolated type start on threads again",
        1,
        1,
        {},
        {"unisolate decoder"}},
       ask_unisolate,
       show<print_nothing>},
      join_verb(),
      apply_verb(),
      {{"freeze", "", "suspends automatic moves and takeovers", 0, 0, {kYes}, {"freeze --yes"}},
       ask_plain,
       show<print_nothing>,
       nullptr,
       nullptr,
       "Children of a node that dies do not run again before unfreeze. Continue?"},
      {{"unfreeze", "", "resumes automatic moves and takeovers", 0, 0, {}, {}},
       ask_plain,
       show<print_nothing>},
      {{"wait",
        "",
        "waits until all nodes agree and nothing moves",
        0,
        0,
        {{"stable", "", "the condition to wait for; required"}},
        {"--timeout 60s wait --stable"}},
       nullptr,
       show<print_fields>,
       nullptr,
       run_wait},
  };
}

std::vector<OptionRule> start_options() {
  return {
      {"type", "TYPE", "worker type, as registered by a plugin"},
      {"args", "JSON", "arguments for the worker's constructor"},
      {"tag", "TAG", "group name for lookups, broadcasts and stops"},
      {"count", "N", "start N children PREFIX-0, PREFIX-1 ..."},
      {"restart", "KIND", "permanent (default), transient or temporary"},
      {"executor", "KIND", "pooled (default), dedicated or process"},
      {"requires-role", "ROLE", "run only on nodes with this role"},
      {"nodes", "A,B", "nodes that run the child, with distribution = guided"},
      {"passivate-after", "TIME", "passivate the worker when it has been idle this long"},
      {"parent", "ID", "the parent; stopping it stops this child first"},
      {"crashes-with-parent", "", "stop this child when its parent crashes or loses its node"},
      {"durable", "", "save the state in the store before each answer"},
      {"quiet", "", "do not log the start"},
      {"file", "FILE",
       "one spec per line, as JSON: id, type, args, tag, metadata, restart, executor ...; - is stdin"},
      {"rollback", "", "undo all starts if one fails"},
  };
}

Verb ensure_verb() {
  return {{"ensure",
           "[ID|PREFIX]",
           "starts children unless they exist, and waits until they run",
           0,
           1,
           start_options(),
           {"ensure till --type till --parent shop"}},
          ask_start,
          show<print_ensured>};
}

Verb start_verb() {
  return {{"start",
           "[ID|PREFIX]",
           "starts one child, N children, or those of a file",
           0,
           1,
           start_options(),
           {R"(start till --type counter --args '{"start": 5}')", "start shelf --count 8 --type counter",
            "start --file specs.jsonl --rollback"}},
          ask_start,
          show<print_started>};
}

Verb restart_verb() {
  return {{"restart",
           "ID...",
           "restarts failed, quarantined or running children",
           1,
           kAnyNumber,
           {{"node", "NAME", "restart only the replica on this node"}, kYes},
           {"restart till --yes"}},
          nullptr,
          show<print_restarted>,
          nullptr,
          run_restart,
          "Running children lose their state unless they are durable. Continue?"};
}

std::vector<OptionRule> selections() {
  return {{"prefix", "P", "all children whose id begins with P"},
          {"tag", "TAG", "all children with this tag"},
          {"parent", "ID", "all children of this parent, but not the parent"},
          kYes};
}

Verb stop_verb() {
  return {{"stop",
           "[ID...]",
           "stops and removes children that are not durable",
           0,
           kAnyNumber,
           selections(),
           {"stop till shelf-0", "stop --prefix shelf- --yes"}},
          ask_stop,
          show<print_stopped>,
          nullptr,
          nullptr,
          "These children and their descendants will be stopped. Continue?",
          stops_many};
}

Verb erase_verb() {
  return {{"erase",
           "[ID...]",
           "stops children or entities, and deletes their stored state",
           0,
           kAnyNumber,
           selections(),
           {"erase till cart/17", "erase --prefix shelf- --yes"}},
          ask_stop,
          show<print_erased>,
          nullptr,
          nullptr,
          "These children and their descendants will be stopped, and their stored state erased. Continue?",
          stops_many};
}

std::vector<Verb> child_verbs() {
  return {
      start_verb(),
      ensure_verb(),
      stop_verb(),
      erase_verb(),
      restart_verb(),
      call_verb(),
      send_verb(),
      publish_verb(),
      cast_verb(),
      {{"migrate", "ID NODE", "moves a child to a node", 2, 2, {}, {"migrate till node-b"}},
       ask_migrate,
       show<print_nothing>},
      {{"metadata",
        "ID [KEY=VALUE...]",
        "shows or replaces the metadata of a child",
        1,
        kAnyNumber,
        {{"clear", "", "remove all metadata"}},
        {"metadata till owner=ops shelf=3"}},
       ask_metadata,
       show<print_fields>},
  };
}

}  // namespace

const std::vector<Verb>& verbs() {
  static const std::vector<Verb> all = [] {
    auto rows = cluster_verbs();
    for (auto& row : operation_verbs()) rows.push_back(std::move(row));
    for (auto& row : lock_verbs()) rows.push_back(std::move(row));
    for (auto& row : child_verbs()) rows.push_back(std::move(row));
    for (auto& row : record_verbs()) rows.push_back(std::move(row));
    for (auto& row : entity_verbs()) rows.push_back(std::move(row));
    for (auto& row : inspect_verbs()) rows.push_back(std::move(row));
    for (auto& row : topic_verbs()) rows.push_back(std::move(row));
    for (auto& row : local_verbs()) rows.push_back(std::move(row));
    return rows;
  }();
  return all;
}

std::vector<VerbRule> verb_rules() {
  std::vector<VerbRule> rules;
  for (const auto& verb : verbs()) rules.push_back(verb.rule);
  return in_help_order(std::move(rules));
}

const Verb& verb_named(const std::string& name) {
  auto found =
      std::find_if(verbs().begin(), verbs().end(), [&](const Verb& v) { return v.rule.name == name; });
  if (found == verbs().end())
    throw std::logic_error("the command line parser let an unknown verb through: " + name);
  return *found;
}

}  // namespace processhub::hubctl
