// A look at every node of a cluster at one moment, from one address. One thread of the caller; each node is
// asked on a thread of its own, so that one that does not answer holds up nobody.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <processhub/client.hpp>

#include "tools/hubctl/forms/json_input.hpp"
#include "tools/hubctl/forms/start_specs.hpp"

namespace processhub::hubctl {

/// Where to begin, and how. More addresses than one: the first that answers tells who is there, the others
/// lead to members that are not reached at the address that their peers use, or to nodes that are no members.
struct LookOptions {
  std::vector<std::string> endpoints{};
  std::chrono::milliseconds patience{2'000};  ///< with one node
  SecurityConfig security{};
};

/// What goes to a node; core/runtime/admin/admin.hpp describes verbs and arguments.
struct Question {
  std::string verb{};
  Json args = Json::object();
  bool of_node = false;      ///< it concerns the node that is asked: no other may answer instead
  Specs specs{};             ///< of a start that is asked in parts, beside its args
  bool dispensable = false;  ///< a look goes on if the key lacks the right to it
};

/// The address that answers first. `one_node` as in ClientConfig. Where nobody listens it gives up soon,
/// though not before a node that was just started does. Errors: invalid, node_down (nobody answered).
Result<Client> connect_to(const std::vector<std::string>& endpoints, std::chrono::milliseconds patience,
                          const SecurityConfig& security, bool one_node = true);

struct NodeLook {
  std::string name{};
  std::string endpoint{};
  std::uint64_t incarnation = 0;
  std::string state{};          ///< as the first node that answered sees it
  std::string error{};          ///< why it has not answered; empty: it has
  std::vector<Json> answers{};  ///< one for each question; null where the node refused it
  std::chrono::microseconds round_trip{};
  std::int64_t clock_us = 0;       ///< of this program, in the middle of the first question
  std::optional<Error> refusal{};  ///< the key may not ask one of them

  bool answered() const { return error.empty(); }
  /// The answer to the question of this index, an empty object if there is none.
  const Json& answer(std::size_t index) const;
};

struct ClusterLook {
  std::vector<NodeLook> nodes{};   ///< by name
  std::vector<NodeLook> others{};  ///< given addresses that are no member of the first one's cluster
};

/// Microseconds since 1970, by the clock of this machine.
std::int64_t wall_us();

/// Asks all members that are not known to be gone. Takes a few times the patience at most, however many are
/// silent. Errors: nobody answered at all; `refused`: the key lacks a right.
Result<ClusterLook> look_at(const LookOptions& options, const std::vector<Question>& questions);

/// The members in the answer to "nodes", by name; those that are gone have an error that says so.
std::vector<NodeLook> members_of(const Json& nodes);

/// One question over a connection that stands.
Result<Json> ask(Client& client, const Question& question, std::chrono::milliseconds patience);

/// Asks a node over a connection that stands; if it does not answer, its error says so.
void ask_node(Client& client, NodeLook& node, const LookOptions& options,
              const std::vector<Question>& questions);

/// One question to one address.
Result<Json> ask_one(const std::vector<std::string>& endpoints, const Question& question,
                     std::chrono::milliseconds patience, const SecurityConfig& security);

/// Whether there is or was a node of this name. Error: invalid, with the names that there are.
Result<void> check_node(const LookOptions& options, const std::string& node);

/// The address of the member of this name.
Result<std::string> endpoint_of(const LookOptions& options, const std::string& node);

}  // namespace processhub::hubctl
