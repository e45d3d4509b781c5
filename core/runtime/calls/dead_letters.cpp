#include "core/runtime/calls/dead_letters.hpp"

#include <utility>

#include "core/base/text/strings.hpp"

namespace processhub::runtime {

namespace {
hook::DeadLetter take(hook::DeadLetter& from) {
  auto letter = std::move(from);
  from = {};
  from.count = 0;
  return letter;
}
}  // namespace

DeadLetters::DeadLetters() { untold_.count = unlogged_.count = 0; }

std::optional<hook::DeadLetter> DeadLetters::note(Time now, std::string_view id, std::string_view message,
                                                  std::string_view why) {
  for (auto* last : {&untold_, &unlogged_}) {
    last->id = id;
    last->message = message;
    last->why = why;
    ++last->count;
  }
  if (now - second_ >= kInterval) {
    second_ = now;
    told_ = 0;
  }
  if (told_ >= kHooksPerSecond) return std::nullopt;
  ++told_;
  return take(untold_);
}

std::optional<hook::DeadLetter> DeadLetters::due(Time now) {
  if (untold_.count == 0 || now - second_ < kInterval) return std::nullopt;
  return take(untold_);
}

std::optional<std::string> DeadLetters::line(Time now) {
  if (unlogged_.count == 0 || now - logged_ < kInterval) return std::nullopt;
  logged_ = now;
  const auto last = take(unlogged_);
  const auto many =
      last.count == 1 ? std::string("a dead letter") : std::to_string(last.count) + " dead letters";
  return many + ", " + (last.count == 1 ? "" : "the last: ") + "'" + shortened(last.message) + "' for '" +
         shortened(last.id) + "': " + last.why;
}

}  // namespace processhub::runtime
