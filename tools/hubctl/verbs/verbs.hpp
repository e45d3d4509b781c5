// Every verb of hubctl: what it takes, what it asks the cluster, how its answer is shown. To add one: a row
// in verbs.cpp, and one in verb_help.cpp.
#pragma once

#include <chrono>
#include <ostream>
#include <string>
#include <vector>

#include "tools/hubctl/forms/json_input.hpp"
#include "tools/hubctl/line/command_line.hpp"
#include "tools/hubctl/verbs/operations.hpp"

namespace processhub::hubctl {

struct Verb {
  VerbRule rule{};
  Result<Question> (*request)(const Command& command) = nullptr;  ///< null: done here, without a cluster
  /// Null: `run` prints while it goes on.
  void (*print)(std::ostream& out, const Json& answer, const Command& command) = nullptr;
  /// What the command asked to leave out of the answer; null: nothing.
  Json (*narrow)(Json answer, const Command& command) = nullptr;
  /// Instead of one request: a verb that takes several steps.
  Result<Json> (*run)(const Command& command, const LookOptions& options, const Progress& progress) = nullptr;
  /// What the user is asked before a verb that can do harm; null: nothing. Such a verb has the option --yes.
  const char* asks = nullptr;
  /// Whether this command is one that can; null: each is.
  bool (*harms)(const Command& command) = nullptr;
  /// Adds to the answer what another request tells; null: nothing does.
  void (*complete)(Client& client, const Command& command, Json& answer) = nullptr;
};

const std::vector<Verb>& verbs();
std::vector<Verb> record_verbs();   ///< in record_verbs.cpp
std::vector<Verb> entity_verbs();   ///< in entity_verbs.cpp
std::vector<Verb> inspect_verbs();  ///< in inspect_verbs.cpp
std::vector<Verb> topic_verbs();    ///< in topic_verbs.cpp
std::vector<Verb> local_verbs();    ///< those that need no cluster, in local_verbs.cpp
Verb nodes_verb();                  ///< in nodes_verb.cpp
// In message_verbs.cpp.
Verb call_verb();
Verb send_verb();
Verb publish_verb();
Verb cast_verb();
std::vector<VerbRule> verb_rules();
/// Sorts the rules into the groups of --help and adds their details; in verb_help.cpp.
std::vector<VerbRule> in_help_order(std::vector<VerbRule> rules);
const Verb& verb_named(const std::string& name);

/// A printer that needs to know nothing of the command.
template <auto Print>
void show(std::ostream& out, const Json& answer, const Command&) {
  Print(out, answer);
}

}  // namespace processhub::hubctl
