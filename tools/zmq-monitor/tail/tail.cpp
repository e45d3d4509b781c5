#include "tools/zmq-monitor/tail/tail.hpp"

#include <algorithm>
#include <iostream>
#include <mutex>
#include <optional>
#include <utility>

#include "core/base/text/log_levels.hpp"
#include "core/base/text/shown_text.hpp"
#include "processhub/topic.hpp"
#include "tools/zmq-monitor/tail/message_tail.hpp"
#include "tools/zmq-monitor/view/end_signals.hpp"
#include "tools/zmq-monitor/view/tables.hpp"

namespace processhub::monitor {

namespace {

using Steady = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kEventsEvery{300};
constexpr std::chrono::milliseconds kMessagesEvery{150};
constexpr std::uint32_t kTailEvents = 200;  // of a node at once
constexpr std::uint64_t kOnlyNew = ~std::uint64_t{0} >> 1U;

std::string subject_of(const hubctl::Command& command) {
  return command.words.empty() ? "" : command.words[0];
}

/// Follows the journals of all nodes; a node's own number says where to go on.
class EventTail {
 public:
  EventTail(const hubctl::Command& command, const hubctl::LookOptions& options)
      : command_(command), options_(options), filter_(filter_of(command, 0)), lines_(options) {}
  EventTail(const EventTail&) = delete;
  EventTail& operator=(const EventTail&) = delete;

  Result<void> follow() {
    if (!lines_.refresh(nodes_)) return {ErrorCode::node_down, "no node answers"};
    std::vector<std::pair<std::string, Json>> journals;
    std::optional<Error> refusal;
    std::mutex mutex;
    lines_.each(nodes_, [&](hubctl::NodeLook& node, Client& client) {
      auto read = ask(node, client);
      const std::lock_guard lock(mutex);
      if (read) journals.emplace_back(node.name, note(node, *read));
      if (!read && read.error().code == ErrorCode::refused) refusal = read.error();
    });
    if (refusal && journals.empty()) return *refusal;
    std::sort(journals.begin(), journals.end());
    auto events = timeline_view("", journals);
    events.erase(std::remove_if(events.begin(), events.end(),
                                [&](const Json& event) { return !fits(event, filter_); }),
                 events.end());
    if (!command_.json) print_events(std::cout, events);
    if (command_.json)
      for (const auto& event : events) std::cout << hubctl::to_line(event) << "\n";
    std::cout << std::flush;
    return {};
  }

 private:
  Result<Json> ask(hubctl::NodeLook& node, Client& client) {
    std::uint64_t after = kOnlyNew;
    {
      const std::lock_guard lock(mutex_);
      if (const auto known = last_.find(life_of(node)); known != last_.end()) after = known->second;
    }
    const auto& child = filter_.subject.empty() ? filter_.child : filter_.subject;
    const hubctl::Question question{"events", {{"after", after}, {"limit", kTailEvents}, {"child", child}}};
    auto read = hubctl::ask(client, question, options_.patience);
    if (!read) node.error = read.error().message;
    return read;
  }
  /// Where to go on, and what was missed.
  Json note(const hubctl::NodeLook& node, const Json& read) {
    const std::lock_guard lock(mutex_);
    const auto& events = read.at("events");
    const bool fresh = last_.find(life_of(node)) == last_.end();
    const auto missed = fresh ? 0 : read.value("missed", std::uint64_t{0});
    last_[life_of(node)] = events.empty() ? read.value("last", std::uint64_t{0})
                                          : events.back().value("number", std::uint64_t{0});
    if (missed > 0)
      std::cerr << "zmq-monitor: " << missed << " events of " << shown_text(node.name) << " were missed\n";
    return read;
  }

  const hubctl::Command& command_;
  const hubctl::LookOptions& options_;
  const Filter filter_;
  NodeLines lines_;
  NodeLines::Nodes nodes_{};
  std::mutex mutex_{};
  std::map<std::string, std::uint64_t> last_{};  ///< by life
};

/// JSON keeps the lines that programs know, in which a sent message is a call or cast.
bool is_for_users(const hubctl::Command& command) {
  const auto kind = command.get("kind");
  return kind == "send" || (!command.json && !command.has("all") && (kind.empty() || is_kind_of_user(kind)));
}

/// Messages of all nodes; what is wrong, or was dropped, goes to stderr.
class MessagePrinter {
 public:
  MessagePrinter(const hubctl::Command& command, const hubctl::LookOptions& options)
      : json_(command.json),
        tail_(options, {command.get("node"), command.get("child", subject_of(command)), command.get("kind"),
                        command.get("topic"), is_for_users(command)}) {}

  Result<void> follow() {
    MessageTail::News news;
    if (auto read = tail_.read(news); !read) return read;
    for (const auto& message : news.messages) {
      const auto since = journeys_.since_first(message);
      if (!json_) {
        print_message(std::cout, message, since);
        continue;
      }
      auto line = message;
      if (since >= 0) line["since_first_ms"] = since;
      std::cout << hubctl::to_line(line) << "\n";
    }
    std::cout << std::flush;
    for (const auto& [node, dropped] : news.dropped)
      std::cerr << "zmq-monitor: " << dropped << " messages of " << shown_text(node) << " were dropped\n";
    for (const auto& problem : news.problems) std::cerr << "zmq-monitor: " << shown_text(problem) << "\n";
    return {};
  }

 private:
  const bool json_;
  Journeys journeys_{};
  MessageTail tail_;
};

/// A cluster that falls silent may come back. That is told: no news must not look like a quiet cluster.
template <class Follower>
Result<void> follow_until(Steady::time_point until, std::chrono::milliseconds every, Follower& follower) {
  const EndSignals ends;
  bool answered = true;
  for (bool begun = false; Steady::now() < until; begun = true) {
    auto followed = follower.follow();
    if (!followed && (!begun || followed.error().code != ErrorCode::node_down)) return followed;
    if (std::exchange(answered, followed.ok()) != followed.ok())
      std::cerr << "zmq-monitor: " << (answered ? "nodes answer again" : "no node answers; waiting") << "\n";
    if (ends.come(every)) break;
  }
  return {};
}

}  // namespace

hubctl::VerbRule tail_rule() {
  std::vector<hubctl::OptionRule> options = {
      {"for", "TIME", "stop after this time (default: run until interrupted)"},
      {"messages", "", "show the messages that pass through the nodes, instead of events"},
      {"all", "", "with --messages: also the library's own, such as heartbeats"}};
  options.insert(options.end(), filter_options().begin(), filter_options().end());
  return {"tail",
          "[ID|NODE]",
          "events of all nodes as they happen; a slow reader misses some and is notified",
          0,
          1,
          options,
          {"tail --for 10s --json", "tail --kind moves", "tail --messages --child till --kind call"}};
}

/// Of an event; none: all.
static Result<void> check_part(const std::string& kind) {
  std::string all;
  for (std::size_t part = 0; part < kLogParts; ++part) {
    const auto name = to_string(static_cast<LogPart>(part));
    if (kind.empty() || kind == name) return {};
    all += (part == 0 ? "" : ", ") + std::string(name);
  }
  return {ErrorCode::invalid,
          "tail: --kind " + kind + " is not one of " + all + "; with --messages call, cast, reply, topic"};
}

Result<void> run_tail(const hubctl::Command& command, const hubctl::LookOptions& options) {
  auto until = Steady::time_point::max();
  if (command.has("for")) {
    auto time = hubctl::parse_duration(command.get("for"));
    if (!time) return time.error();
    until = Steady::now() + *time;
  }
  if (command.has("node"))
    if (auto known = hubctl::check_node(options, command.get("node")); !known) return known;
  if (command.has("messages")) {
    if (auto good = command.has("topic") ? check_topic_pattern(command.get("topic")) : Result<void>(); !good)
      return {ErrorCode::invalid, "tail: --topic: " + good.error().message};
    MessagePrinter printer(command, options);
    return follow_until(until, kMessagesEvery, printer);
  }
  if (command.has("topic")) return {ErrorCode::invalid, "tail: --topic is for --messages"};
  if (command.has("all")) return {ErrorCode::invalid, "tail: --all is for --messages"};
  if (is_kind_of_user(command.get("kind")))
    return {ErrorCode::invalid, "tail: --kind " + command.get("kind") + " is for --messages"};
  if (auto known = check_part(command.get("kind")); !known) return known;
  EventTail tail(command, options);
  return follow_until(until, kEventsEvery, tail);
}

}  // namespace processhub::monitor
