// The verb `tail`: events of all nodes, or with --messages every message that passes them, as they happen. It
// keeps one connection to each node.
#pragma once

#include <functional>
#include <istream>
#include <ostream>
#include <string>
#include <vector>

#include "tools/hubctl/ask/cluster_look.hpp"
#include "tools/hubctl/line/command_line.hpp"
#include "tools/zmq-monitor/doctor/views.hpp"

namespace processhub::monitor {

hubctl::VerbRule tail_rule();
/// Until SIGINT, SIGTERM, or as long as --for says. Errors: nobody answered the first question; wrong usage
/// (invalid).
Result<void> run_tail(const hubctl::Command& command, const hubctl::LookOptions& options);

// The verbs `record` and `replay`: what `tail` shows is kept in a file and looked at later, without a
// cluster.
//
// A recording is text: a line of JSON each, first a header {"processhub_recording":1,"what":"events" or
// "messages","began_us","from":[addresses]}, then what `tail --json` prints.

/// What to show of events and messages; empty parts let everything through.
struct Filter {
  std::string subject{};  ///< an id or, of events, a node
  std::string node{};
  std::string child{};  ///< an id, or the beginning of ids and `*`
  std::string kind{};   ///< call, cast ... or a message's name; of events the part: "moves", "workers"
  std::string topic{};  ///< a pattern
};

/// Of one that happens now or is in a recording, as `--json` shows it.
bool fits(const Json& entry, const Filter& filter);
const std::vector<hubctl::OptionRule>& filter_options();
/// What these options say. `subject`: the place among the words at which an id or node may stand.
Filter filter_of(const hubctl::Command& command, std::size_t subject);

/// What `tail` takes, with a file.
hubctl::VerbRule record_rule(const hubctl::VerbRule& tail);
hubctl::VerbRule replay_rule();

/// Prints to std::cout what it sees, and returns an exit code when it ends.
using Tail = std::function<int(const hubctl::Command&)>;

/// FILE must not be there yet. Returns what `tail` returned. Errors: the file cannot be written (system,
/// invalid).
Result<int> record(const hubctl::Command& command, const hubctl::LookOptions& options, const Tail& tail);

/// Error: the first thing that is wrong with it, with its line ("FILE:7: ..."); what came before is printed.
Result<void> replay_file(const hubctl::Command& command, std::ostream& out);
Result<void> replay(std::istream& in, const std::string& name, const Filter& filter, bool json,
                    std::ostream& out);

}  // namespace processhub::monitor
