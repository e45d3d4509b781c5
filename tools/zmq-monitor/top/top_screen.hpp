// The screen of `top` as lines of text with tones, for a size in characters. Pure.
#pragma once

#include <string>
#include <vector>

#include "tools/zmq-monitor/top/top_model.hpp"

namespace processhub::monitor {

// The rows of the tables in top, made from what the cluster answered. Pure.

/// In the order of TopModel::columns. `reachable`: false marks all rows as of old.
std::vector<Row> node_rows(const Json& nodes, bool reachable);
/// `node`: only its instances; empty: all, and those that run nowhere.
std::vector<Row> child_rows(const Json& children, const std::string& node);

/// One life of each name: the living one, else the latest.
Json without_earlier_lives(const Json& nodes);

struct Line {
  std::string text{};  ///< at most as wide as the screen; no control characters
  Tone tone = Tone::plain;
};

/// Exactly `height` lines. Tells the model how many rows there is room for.
std::vector<Line> draw(TopModel& model, std::size_t width, std::size_t height);

}  // namespace processhub::monitor
