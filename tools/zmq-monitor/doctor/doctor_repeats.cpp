// The part of the doctor that notices what repeats. Each single event heals by itself, so only their number
// tells.
#include <array>
#include <map>

#include "tools/zmq-monitor/doctor/findings.hpp"

namespace processhub::monitor {

namespace {

constexpr int kRepeats = 3;
constexpr std::int64_t kWithin_us = 300'000'000;

struct Repeat {
  std::string_view mark;  ///< in a line of a node's journal
  bool names_peer;        ///< the line begins with "node NAME/"; else it is about its own node
  const char* text;
  const char* advice;
};

constexpr auto kKinds = std::to_array<Repeat>({
    {" is down: ", true, "went down",
     "its log and its machine's journal have the cause, such as the OOM killer, a crash or a network fault"},
    {" is out of reach", true, "lost its direct connection to another node",
     "the network is unreliable: see zmq-monitor links"},
    {"this process was paused for ", false, "was paused",
     "its machine swaps, is overloaded or is being migrated, or its CPU quota is too low"},
    {"the store has restarted, failed over", false, "saw its store restart or fail over",
     "see the log of the database server"},
    {"freed a lock", false, "freed a forgotten lock of its queue", "zmq-monitor locks shows the holder"},
});

/// A node without a `name` has another one after each start: HOST-PID-NUMBER.
std::string lasting_name(const std::string& name) {
  auto end = name.size();
  for (int part = 0; part < 2; ++part) {
    const auto dash = end == 0 ? std::string::npos : name.find_last_not_of("0123456789", end - 1);
    if (dash == std::string::npos || name[dash] != '-' || (part == 0 && end - dash <= 3)) return name;
    end = dash;
  }
  return name.substr(0, end);
}

struct Times {
  int count = 0;
  std::int64_t last_us = 0;
  std::string name{};  ///< the latest
};

/// By the lasting name of the node that it has happened to. Events within half a second of each other count
/// once, such as the end of several nodes of one machine.
std::map<std::string, Times> count_in(const std::string& teller, const Json& events, const Repeat& kind,
                                      std::int64_t now_us) {
  constexpr std::int64_t kSameEvent_us = 500'000;
  constexpr std::string_view kNode = "node ";
  std::map<std::string, Times> all;
  for (const auto& event : events) {
    const auto text = event.value("text", "");
    const auto time_us = event.value("time_us", std::int64_t{0});
    if (now_us - time_us > kWithin_us || text.find(kind.mark) == std::string::npos ||
        (kind.names_peer && !text.starts_with(kNode)))
      continue;
    const auto name = kind.names_peer ? text.substr(kNode.size(), text.find('/') - kNode.size()) : teller;
    auto& times = all[lasting_name(name)];
    times = {times.count + (time_us - times.last_us < kSameEvent_us ? 0 : 1), time_us, name};
  }
  return all;
}

}  // namespace

void check_repeats(const Examination& of, Findings& out) {
  for (const auto& kind : kKinds) {
    std::map<std::string, Times> most;  // as the node has seen it that has seen most
    for (const auto& [teller, journal] : of.journals)
      for (const auto& [name, times] : count_in(teller, events_of(journal), kind, of.now_us))
        if (times.count > most[name].count) most[name] = times;
    for (const auto& [name, times] : most)
      if (times.count >= kRepeats && of.now_us - times.last_us <= kRecent_us)
        out.warn("repeats", times.name,
                 kind.text + (" " + std::to_string(times.count)) + " times within 5 minutes", kind.advice);
  }
}

}  // namespace processhub::monitor
