// What the doctor has found so far, and how it tells what goes on from what is over. One thread.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/text/shown_text.hpp"
#include "tools/zmq-monitor/doctor/doctor.hpp"

namespace processhub::monitor {

/// Of a log line about dead letters, the part after their number; empty for any other line.
inline std::string_view dead_letter_detail(std::string_view line) {
  const auto rest = line.substr(std::min(line.find(' '), line.size()));
  // Release 0.2 writes the last two.
  for (const std::string_view mark :
       {" dead letter, ", " dead letters, ", " message without a taker, ", " messages without a taker, "})
    if (rest.starts_with(mark)) return rest.substr(mark.size());
  return {};
}

inline constexpr std::int64_t kRecent_us = 60'000'000;  ///< what is over is told for so long
inline constexpr std::int64_t kGoesOn_us = 10'000'000;  ///< who is not let in tries again within this
inline constexpr std::uint64_t kLockLong_ms = 3'000;    ///< only a person holds the event queue so long

/// A word of the command line of one of our programs, as a shell takes it.
inline std::string as_argument(const std::string& id) {
  return (id.rfind("--", 0) == 0 ? "-- " : "") + shell_word(id);
}

inline bool is_gone(const NodeLook& node) { return node.state == "down" || node.state == "left"; }

/// Rounded.
inline std::string number(double value) { return std::to_string(std::llround(value)); }

class Findings {
 public:
  void add(Severity severity, std::string check, std::string node, std::string text, std::string advice) {
    all_.push_back({severity, std::move(check), std::move(node), std::move(text), std::move(advice)});
  }
  void critical(std::string check, std::string node, std::string text, std::string advice) {
    add(Severity::critical, std::move(check), std::move(node), std::move(text), std::move(advice));
  }
  void warn(std::string check, std::string node, std::string text, std::string advice) {
    add(Severity::warning, std::move(check), std::move(node), std::move(text), std::move(advice));
  }
  /// A fault that ended so long ago: told for a while, and nothing to worry about.
  void over(std::int64_t ago_us, Finding fault) {
    if (ago_us > kRecent_us) return;
    fault.severity = Severity::ok;
    fault.text += "; ended " + number(std::max(0.0, static_cast<double>(ago_us) / 1e6)) + " s ago";
    all_.push_back(std::move(fault));
  }
  /// One that shows in single events, the last of them so long ago.
  void happened(std::int64_t ago_us, Finding fault) {
    if (ago_us > kGoesOn_us) return over(ago_us, std::move(fault));
    all_.push_back(std::move(fault));
  }
  bool has(std::string_view check) const {
    return std::any_of(all_.begin(), all_.end(), [&](const Finding& f) { return f.check == check; });
  }
  bool has(std::string_view check, std::string_view node) const {
    return std::ranges::any_of(all_, [&](const Finding& f) { return f.check == check && f.node == node; });
  }
  bool has_trouble() const {
    return std::any_of(all_.begin(), all_.end(), [](const Finding& f) { return f.severity != Severity::ok; });
  }
  std::vector<Finding> take() {
    const auto goes_on = [this](const Finding& past) {
      return past.severity == Severity::ok && std::any_of(all_.begin(), all_.end(), [&](const Finding& f) {
               return f.severity != Severity::ok && f.check == past.check && f.node == past.node;
             });
    };
    all_.erase(std::remove_if(all_.begin(), all_.end(), goes_on), all_.end());
    std::stable_sort(all_.begin(), all_.end(),
                     [](const Finding& a, const Finding& b) { return a.severity > b.severity; });
    return std::move(all_);
  }

 private:
  std::vector<Finding> all_{};
};

/// The events of a node's journal, without a copy.
inline const Json& events_of(const Json& journal) {
  static const auto none = Json::array();
  const auto found = journal.find("events");
  return found == journal.end() ? none : *found;
}

/// The same life of a node in the look before; null: it did not answer then.
const NodeLook* earlier_look(const Examination& of, const NodeLook& node);

/// Who reaches whom. It may be otherwise for a moment wherever nodes come and go.
void check_ways(const Examination& of, Findings& out);
/// Handshakes that fail, seeds that lead nowhere, subscribers that do not read.
void check_connections(const Examination& of, Findings& out);
/// What waits at a node, and what it lost.
void check_messages(const NodeLook& node, const Examination& of, Findings& out);
void check_children(const Examination& of, Findings& out);
void check_native_crashes(const Examination& of, Findings& out);
/// A host is late, or one worker holds up the others, so their backlog is not their fault.
bool has_stalled_host(const NodeLook& node);
/// Hosts that have died, do not start, are held up or near host_memory, and types that were isolated after a
/// crash.
void check_hosts(const Examination& of, Findings& out);
void check_stuck_workers(const NodeLook& node, Findings& out);
Finding stuck_finding(const std::string& node, const std::string& child, std::string text);
/// The child is stuck itself, or finds no thread because others are.
bool waits_for_stuck_worker(const NodeLook& node, const std::string& child);
/// What the nodes' own events tell: refusals, stuck workers, members that were lost for a while.
void check_journals(const Examination& of, Findings& out);
/// Children whose calls keep timing out, if no other finding explains it.
void check_timeouts(const Examination& of, Findings& out);
/// Worker types, workflow types and HTTP statuses with a large share of failures.
void check_outcomes(const Examination& of, Findings& out);
void check_repeats(const Examination& of, Findings& out);
void check_outliers(const Examination& of, Findings& out);

}  // namespace processhub::monitor
