#include "tools/hub-sim/programs/model/history.hpp"

#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace processhub::programs {

std::string describe(const Action& action) {
  return fmt::format("action {} ({}, line {})", action.number, action.step->verb, action.step->line);
}

std::string describe(const Object& object) {
  return fmt::format("object {} (worker {} on {})", object.number, object.worker, object.node);
}

std::string describe(const Run& run) {
  return fmt::format("run {} ({}, line {})", run.number, run.script->verb, run.script->line);
}

std::string History::str() const {
  constexpr std::array kEndings{"", "returns", "returns an error", "drops its Reply", "throws"};
  std::multimap<Moment, std::string> events;
  for (const auto& one : objects) {
    events.emplace(one.began, fmt::format("{} starts: {}, {}, child {}, state {}", describe(one),
                                          to_string(one.reason), to_string(one.role), one.child, one.loaded));
    if (one.stop_reason)
      events.emplace(one.stopped,
                     fmt::format("object {} stops: {}", one.number, to_string(*one.stop_reason)));
    events.emplace(one.ended, fmt::format("object {} ends", one.number));
  }
  for (const auto& one : runs)
    if (!one.segments.empty())
      events.emplace(one.ended, fmt::format("  run {} {}", one.number,
                                            kEndings.at(static_cast<std::size_t>(one.ending))));
  for (const auto& one : segments)
    events.emplace(one.at, fmt::format("  segment {} of {} in object {}", one.number, describe(*one.run),
                                       one.run->object->number));
  for (const auto& one : actions) {
    events.emplace(one.issued,
                   one.origin != nullptr ? "    " + describe(one) : describe(one) + " at " + one.node);
    events.emplace(one.ended, fmt::format("action {}: {}", one.number,
                                          one.error ? fmt::format("{}: {}", to_string(one.error->code),
                                                                  one.error->message)
                                                    : "ok " + one.detail));
  }
  for (const auto& [loss, segment] : reports)
    events.emplace(segment->at,
                   fmt::format("    missed {} {} of {}{}", loss.count, loss.reliable ? "reliable" : "lossy",
                               loss.publisher.str(), loss.exact ? "" : ", inexact"));
  for (const auto& one : erasures.value_or(std::vector<Erasure>())) events.emplace(one.logged, one.line);
  for (std::size_t number = 0; number < replays.size(); ++number)
    for (const auto& sight : replays[number].path)
      events.emplace(sight.seen, fmt::format("  replay {} of workflow {}: line {}", number + 1,
                                             replays[number].workflow, sight.text));
  events.erase(kNotYet);
  std::string out;
  for (const auto& [at, text] : events)
    out += fmt::format("{:.4f} {}\n", std::chrono::duration<double>(at).count(), text);
  return out;
}

}  // namespace processhub::programs
