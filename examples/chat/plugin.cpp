// A chat room is an entity: "room/lobby" exists as soon as somebody writes to it. Browsers reach it through
// the gateway; see index.html.
#include <processhub/plugin.hpp>
#include <processhub/processhub.hpp>

#include <cstdint>
#include <deque>
#include <string>

namespace ph = processhub;

namespace chat {

struct Say {
  std::string key{};  ///< chosen by the page, so that it can retry without saying it twice
  std::string name{};
  std::string text{};
  PROCESSHUB_FIELDS(key, name, text)
};
/// Also published, on the topic "room.KEY".
struct Line {
  std::uint64_t number = 0;
  std::string key{};
  std::string name{};
  std::string text{};
  PROCESSHUB_FIELDS(number, key, name, text)
};
struct History {
  PROCESSHUB_FIELDS()
};
struct Lines {
  std::deque<Line> lines{};
  PROCESSHUB_FIELDS(lines)
};

class Room : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Room>& h) { h.on<&Room::say>().on<&Room::history>(); }
  Lines& state() { return state_; }

 private:
  static constexpr std::size_t kLinesKept = 200;
  static constexpr std::size_t kLongestLine = 2'000;

  ph::Result<Line> say(const Say& m) {
    const auto topic = "room." + ctx().id().substr(ctx().id().find('/') + 1);
    if (!ph::check_topic(topic)) return ph::Error::of("bad_room", "this name cannot be used for a room");
    if (m.text.empty() || m.key.size() + m.name.size() + m.text.size() > kLongestLine)
      return ph::Error::of("bad_length", "a line has 1 to 2,000 bytes");
    auto& lines = state_.lines;
    for (const auto& line : lines)
      if (!m.key.empty() && line.key == m.key) return line;
    lines.push_back({lines.empty() ? 1 : lines.back().number + 1, m.key, m.name, m.text});
    if (lines.size() > kLinesKept) lines.pop_front();
    ctx().publish(topic, lines.back());  // leaves after the save
    return lines.back();
  }
  const Lines& history(const History& /*message*/) const { return state_; }

  Lines state_{};
};

void register_plugin(ph::PluginRegistry& registry) { registry.types.entity<Room>("room", {.durable = true}); }

}  // namespace chat

PROCESSHUB_PLUGIN(chat::register_plugin)
