// The decisions of placement, a line for each case: what is told of a child that runs well, or is missing and
// may start, and the step that follows. Words not in the line are as the structs of next_step.hpp have them.
#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>

#include "core/protocol/placement/next_step.hpp"

namespace next_step_test {

using namespace processhub;
using namespace processhub::protocol;

namespace {

const NodeId kB = NodeId::of("b", 2);

template <class Facts>
using Words = std::map<std::string, std::function<void(Facts&)>>;

template <class Facts>
Facts read(const std::string& line, const Words<Facts>& words) {
  Facts facts;
  std::istringstream in(line);
  for (std::string word; in >> word;) {
    const auto found = words.find(word);
    if (found == words.end()) throw std::invalid_argument("no such word: " + word);
    found->second(facts);
  }
  return facts;
}

std::string text_of(const Step& step) {
  static const std::map<Act, std::string> kNames = {{Act::none, "nothing"},
                                                    {Act::wait, "wait"},
                                                    {Act::start, "start"},
                                                    {Act::reserve, "reserve"},
                                                    {Act::ask, "ask"},
                                                    {Act::await_role, "await role"},
                                                    {Act::activate, "activate"},
                                                    {Act::stop, "stop"},
                                                    {Act::merge, "merge into"},
                                                    {Act::step_back, "step back"},
                                                    {Act::demote, "demote"},
                                                    {Act::keep, "keep"},
                                                    {Act::tell_failure, "tell failure"},
                                                    {Act::retry, "retry"},
                                                    {Act::show_failed, "show failed"},
                                                    {Act::release_unheard, "release unheard"},
                                                    {Act::release_row, "release row"},
                                                    {Act::drop_row, "drop row"},
                                                    {Act::remove, "remove"},
                                                    {Act::ask_last_words, "ask last words"},
                                                    {Act::check_tables, "check tables"}};
  std::string text = kNames.at(step.act);
  if (step.node) text += " " + std::string(step.node.name());
  if (step.act == Act::stop) text += " (" + std::string(to_string(step.reason)) + ")";
  return text;
}

/// "facts -> step", one a line.
template <class Facts>
void check(const char* table, const Words<Facts>& words) {
  std::istringstream in(table);
  int cases = 0;
  for (std::string line; std::getline(in, line);) {
    const auto arrow = line.find("->");
    if (arrow == std::string::npos) continue;
    CHECK_MESSAGE(text_of(next_step(read<Facts>(line.substr(0, arrow), words))) == line.substr(arrow + 3),
                  line);
    ++cases;
  }
  CHECK(cases > 3);
}

const Words<ReplicaFacts> kReplica = {
    {"not_owned", [](auto& f) { f.owned = false; }},
    {"all_run", [](auto& f) { f.all_owners_run = true; }},
    {"needed", [](auto& f) { f.needed = true; }},
    {"outdated", [](auto& f) { f.outdated = true; }},
    {"busy", [](auto& f) { f.busy = true; }},
    {"passive", [](auto& f) { f.role = Role::passive; }},
    {"wanted_passive", [](auto& f) { f.wanted = Role::passive; }},
    {"active=b", [](auto& f) { f.active = kB; }},
    {"state_here", [](auto& f) { f.state_here = true; }},
    {"hands_over", [](auto& f) { f.hands_over = true; }},
    {"has_successor", [](auto& f) { f.has_successor = true; }},
    {"first_unresolved", [](auto& f) { f.first_unresolved = true; }},
    {"unsettled", [](auto& f) { f.settled = false; }},
    {"unchecked", [](auto& f) { f.checked = false; }},
};

}  // namespace

TEST_CASE("next step: a child that runs here") {
  check<RunningFacts>(R"(
    -> nothing
    not_owned                                   -> nothing
    winner=b                                    -> merge into b
    outlived                                    -> stop (conflict)
    marked_failed                               -> stop (crash)
    marked_failed starting                      -> nothing
    marked_failed failed                        -> nothing
    marked_failed failed not_owned              -> stop (move)
    marked_failed failed not_owned unused_state -> retry
    failed unused_state                         -> retry
    marked_failed failed unused_state           -> nothing
    failed                                      -> stop (crash)
    failed unstarted                            -> wait
    failed unstarted asked_here                 -> nothing
    failed unstarted starter_gone               -> tell failure
    failed unstarted starter_gone runs_elsewhere -> stop (crash)
    no_owners not_owned                         -> nothing
    no_owners not_owned leaving                 -> stop (shutdown)
    no_owners not_owned leaving newcomer        -> wait
    not_owned leaving                           -> nothing
    starting lacks_host                         -> nothing
    starting lacks_host not_owned               -> stop (move)
    starting lacks_host no_owners not_owned     -> nothing
    replica_to_demote                           -> demote
    replica_to_demote no_owners                 -> nothing
    replica_to_demote winner=b                  -> merge into b
  )",
                      {{"not_owned", [](auto& f) { f.owned = false; }},
                       {"no_owners", [](auto& f) { f.has_owners = false; }},
                       {"winner=b", [](auto& f) { f.winner = kB; }},
                       {"outlived", [](auto& f) { f.outlived = true; }},
                       {"marked_failed", [](auto& f) { f.marked_failed = true; }},
                       {"starting", [](auto& f) { f.here = LocalState::starting; }},
                       {"failed", [](auto& f) { f.here = LocalState::failed; }},
                       {"unstarted", [](auto& f) { f.unstarted = true; }},
                       {"runs_elsewhere", [](auto& f) { f.runs_elsewhere = true; }},
                       {"asked_here", [](auto& f) { f.starter = RunningFacts::here_too; }},
                       {"starter_gone", [](auto& f) { f.starter = RunningFacts::gone; }},
                       {"leaving", [](auto& f) { f.leaving = true; }},
                       {"lacks_host", [](auto& f) { f.lacks_host = true; }},
                       {"unused_state", [](auto& f) { f.has_unused_state = true; }},
                       {"newcomer", [](auto& f) { f.newcomer_expected = true; }},
                       {"replica_to_demote", [](auto& f) { f.replica = ReplicaFacts{.outdated = true}; }}});
}

TEST_CASE("next step: one of several instances runs here") {
  check<ReplicaFacts>(R"(
    -> keep
    not_owned                                   -> keep
    not_owned all_run                           -> stop (move)
    not_owned all_run unsettled                 -> wait
    not_owned all_run unchecked                 -> check tables
    not_owned all_run needed                    -> keep
    not_owned outdated                          -> demote
    outdated unsettled                          -> wait
    outdated busy                               -> nothing
    wanted_passive                              -> nothing
    wanted_passive has_successor                -> demote
    wanted_passive has_successor hands_over     -> nothing
    passive                                     -> reserve
    passive unsettled                           -> wait
    passive first_unresolved                    -> wait
    passive active=b                            -> nothing
    passive active=b hands_over                 -> ask b
    passive active=b hands_over state_here      -> reserve
    passive wanted_passive active=b             -> keep
  )",
                      kReplica);
}

TEST_CASE("next step: a child whose state is given away") {
  check<FrozenFacts>(R"(
    -> nothing
    taken                                       -> stop (move)
    taken goes_on                               -> step back
    back                                        -> reserve
    back unsettled                              -> wait
    back reserving                              -> wait
    back surplus                                -> stop (move)
    back surplus unsettled                      -> wait
    back surplus unchecked                      -> check tables
    taken unchecked                             -> stop (move)
    uncommitted surplus                         -> stop (move)
    surplus                                     -> nothing
    winner=b                                    -> merge into b
    taken winner=b                              -> stop (move)
  )",
                     {{"taken", [](auto& f) { f.fate = Handover::Fate::taken; }},
                      {"back", [](auto& f) { f.fate = Handover::Fate::back; }},
                      {"goes_on", [](auto& f) { f.goes_on = true; }},
                      {"surplus", [](auto& f) { f.surplus = true; }},
                      {"uncommitted", [](auto& f) { f.uncommitted = true; }},
                      {"winner=b", [](auto& f) { f.winner = kB; }},
                      {"reserving", [](auto& f) { f.reserving = true; }},
                      {"unchecked", [](auto& f) { f.checked = false; }},
                      {"unsettled", [](auto& f) { f.settled = false; }}});
}

TEST_CASE("next step: a child that was built here with its state") {
  check<PreparedFacts>(R"(
    may_run                                     -> nothing
    source_gone                                 -> stop (move)
    source_gone may_run                         -> activate
    source_gone may_run unsettled               -> wait
  )",
                       {{"source_gone", [](auto& f) { f.source_gone = true; }},
                        {"may_run", [](auto& f) { f.may_run = true; }},
                        {"unsettled", [](auto& f) { f.settled = false; }}});
}

TEST_CASE("next step: a child that belongs here and does not run") {
  check<MissingFacts>(R"(
    -> reserve
    may_not_act                                 -> wait
    unsettled                                   -> wait
    held                                        -> wait
    marked_failed                               -> show failed
    marked_failed shown                         -> nothing
    first_here                                  -> start
    first_here unsettled                        -> start
    first_here heard_late                       -> start
    first_here heard_late unsettled             -> wait
    holder=b                                    -> ask b
    unchecked                                   -> check tables
    holder=b unchecked                          -> ask b
    holder=b first_unresolved                   -> ask b
    holder=b role_goes_first                    -> await role
    first_unresolved                            -> wait
    lost                                        -> ask last words
    lost replicated                             -> wait
    lost gone_for_good                          -> remove
    lost gone_for_good unheard                  -> ask last words
  )",
                      {{"may_not_act", [](auto& f) { f.may_act = false; }},
                       {"marked_failed", [](auto& f) { f.marked_failed = true; }},
                       {"shown", [](auto& f) { f.shown_failed = true; }},
                       {"first_here", [](auto& f) { f.first_here = true; }},
                       {"heard_late", [](auto& f) { f.heard_late = true; }},
                       {"held", [](auto& f) { f.held = true; }},
                       {"holder=b", [](auto& f) { f.holder = kB; }},
                       {"role_goes_first", [](auto& f) { f.role_goes_first = true; }},
                       {"first_unresolved", [](auto& f) { f.first_unresolved = true; }},
                       {"lost", [](auto& f) { f.lost = true; }},
                       {"gone_for_good", [](auto& f) { f.gone_for_good = true; }},
                       {"unheard", [](auto& f) { f.heard_all = false; }},
                       {"replicated", [](auto& f) { f.replicated = true; }},
                       {"unchecked", [](auto& f) { f.checked = false; }},
                       {"unsettled", [](auto& f) { f.settled = false; }}});
}

TEST_CASE("next step: from which former owner a new owner takes a state") {
  const auto c = NodeId::of("c", 1);
  CHECK(source_of({}) == NodeId());
  CHECK(source_of({.sources = {{kB}, {c}}}) == kB);
  CHECK(source_of({.sources = {{kB}, {c}}, .rank = 1}) == c);
  CHECK(source_of({.sources = {{kB}, {c}}, .rank = 2}) == NodeId());
  CHECK(source_of({.sources = {{kB, false}, {c}}}) == c);
  CHECK(source_of({.sources = {{kB, false}, {c, false}}}) == kB);
  CHECK(source_of({.sources = {{kB, false}, {c}}, .chosen = kB, .rank = 1}) == kB);
}

TEST_CASE("next step: a child that belongs elsewhere") {
  check<ForeignFacts>(R"(
    -> nothing
    was_first                                   -> release unheard
    row                                         -> release row
    released                                    -> nothing
    released obsolete                           -> drop row
  )",
                      {{"was_first", [](auto& f) { f.was_first = true; }},
                       {"row", [](auto& f) { f.row = ForeignFacts::other; }},
                       {"released", [](auto& f) { f.row = ForeignFacts::released; }},
                       {"obsolete", [](auto& f) { f.obsolete = true; }}});
}

TEST_CASE("next step: when all nodes are asked who runs a child") {
  const Words<LastRunFacts> words = {
      {"nobody", [](auto& f) { f.known = false; }}, {"here", [](auto& f) { f.ran_here = true; }},
      {"down", [](auto& f) { f.up = false; }},      {"let_go", [](auto& f) { f.listed = false; }},
      {"first", [](auto& f) { f.highest = 1; }},    {"overtaken", [](auto& f) { f.highest = 3; }}};
  const std::pair<const char*, bool> table[] = {
      {"", false},
      {"down", false},    // a takeover
      {"let_go", false},  // a move: that one knows where it went
      {"down let_go", true},
      {"nobody first", false},
      {"nobody", true},
      {"nobody here", false},
      {"overtaken", true},  // the row of who ran it since has yet to come
      {"down overtaken", true},
  };
  for (const auto& one : table)
    CHECK_MESSAGE(may_be_missed(read<LastRunFacts>(one.first, words)) == one.second, std::string(one.first));
}

TEST_CASE("next step: what a reserved epoch may be used for") {
  const Words<ReservedFacts> words = {{"running", [](auto& f) { f.here = ReservedFacts::running; }},
                                      {"frozen", [](auto& f) { f.here = ReservedFacts::frozen; }},
                                      {"busy", [](auto& f) { f.here = ReservedFacts::busy; }},
                                      {"outdated", [](auto& f) { f.latest = false; }},
                                      {"not_owned", [](auto& f) { f.owned = false; }},
                                      {"marked_failed", [](auto& f) { f.marked_failed = true; }},
                                      {"unreleased", [](auto& f) { f.released = false; }},
                                      {"successor", [](auto& f) { f.passive = f.to_be_active = true; }},
                                      {"active_elsewhere", [](auto& f) { f.active_elsewhere = true; }},
                                      {"inherits", [](auto& f) { f.inherits = true; }},
                                      {"returned", [](auto& f) { f.returned = true; }},
                                      {"surplus", [](auto& f) { f.surplus = true; }},
                                      {"unsettled", [](auto& f) { f.settled = false; }}};
  const std::pair<const char*, Use> table[] = {
      {"", Use::start},
      {"unsettled", Use::none},
      {"outdated", Use::none},
      {"not_owned", Use::none},
      {"marked_failed", Use::none},
      {"unreleased", Use::none},
      {"busy", Use::none},
      {"running", Use::none},
      {"running successor", Use::promote},
      {"running successor not_owned", Use::none},
      {"running successor active_elsewhere", Use::none},
      {"running successor active_elsewhere inherits", Use::succeed},
      {"running successor active_elsewhere inherits outdated", Use::none},
      {"frozen", Use::none},
      {"frozen returned", Use::thaw},
      {"frozen returned surplus", Use::none},
      {"frozen returned outdated", Use::none},
  };
  for (const auto& one : table)
    CHECK_MESSAGE(use_of(read<ReservedFacts>(one.first, words)) == one.second, std::string(one.first));
}

}  // namespace next_step_test
