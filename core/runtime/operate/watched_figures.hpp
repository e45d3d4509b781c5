// The metrics that a node watches for `doctor`: counters of what is lost or refused, and gauges that must not
// reach a limit.
#pragma once

#include <span>
#include <string_view>

namespace processhub::runtime {

struct Series {
  std::string_view metric{};  ///< without "processhub_"; empty: there is none
  std::string_view label{};   ///< the value of its only label; empty: the sum of all series
};

struct LossFigure {
  Series series{};
  std::string_view check{};  ///< the code of its finding
  std::string_view text{};   ///< follows the count. Empty: a more specific rule reports `check`
  std::string_view advice{};
  bool is_routine = false;  ///< healthy clusters cause it too, so it is shown but is never an alarm
};

struct LevelFigure {
  std::string_view name{};
  Series used{};
  Series limit{};  ///< one of these two, or none for a queue without a limit of its own
  Series available{};
  double near = 0;  ///< the share of the limit from which it is reported; 0: a more specific rule does that
  bool is_bytes = false;
  std::string_view advice{};
};

std::span<const LossFigure> loss_figures();
std::span<const LevelFigure> level_figures();

}  // namespace processhub::runtime
