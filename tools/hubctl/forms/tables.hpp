// Answers as people read them: aligned columns and short summaries. Any thread.
#pragma once

#include <ostream>
#include <string>
#include <vector>

#include "tools/hubctl/forms/json_input.hpp"

namespace processhub::hubctl {

inline constexpr std::size_t kRowsShown = 20;  ///< of a long start: the rest is in the summary

/// Columns as wide as their widest cell, counted in characters, not bytes. Empty cells show as "-".
class TextTable {
 public:
  explicit TextTable(std::vector<std::string> head) { rows_.push_back(std::move(head)); }
  void add(std::vector<std::string> row) { rows_.push_back(std::move(row)); }
  /// What was added since the last time. Columns get wider, never narrower.
  void print(std::ostream& out);

 private:
  std::vector<std::vector<std::string>> rows_{};
  std::vector<std::size_t> widths_{};
};

/// A line for each instance. `wide`: with generation and ref.
class ChildrenTable {
 public:
  explicit ChildrenTable(bool wide);
  void add(const Json& children);
  void print(std::ostream& out) { table_.print(out); }

 private:
  bool wide_;
  TextTable table_;
};

/// Children that come in the order of their tree, each under the nearest one above it that is shown.
class ChildrenTree {
 public:
  /// `wide`: with generation and ref.
  explicit ChildrenTree(bool wide);
  /// All have to come, also those that are not `shown`.
  void add(const Json& child, bool shown);
  void print(std::ostream& out) { table_.print(out); }
  /// The ids from the top down to the last one.
  const std::vector<std::string>& path() const { return path_; }

 private:
  bool wide_;
  TextTable table_;
  std::vector<std::string> path_{};
  std::vector<std::size_t> indents_{};  ///< of the children of each of them
};

// One per shape of answer. A field that is missing shows as "-": a newer or older node is no reason to fail.
void print_moves(std::ostream& out, const Json& moves);
void print_nodes(std::ostream& out, const Json& nodes);
void print_children(std::ostream& out, const Json& children, bool wide = false);
void print_child(std::ostream& out, const Json& child);
void print_fields(std::ostream& out, const Json& object);
void print_status(std::ostream& out, const Json& status);
void print_started(std::ostream& out, const Json& result);
void print_ensured(std::ostream& out, const Json& result);
void print_stopped(std::ostream& out, const Json& result);
void print_erased(std::ostream& out, const Json& result);
void print_restarted(std::ostream& out, const Json& result);
/// The errors of the children in an answer to start, stop or restart, a line each.
void print_failures(std::ostream& out, const Json& result);
void print_value(std::ostream& out, const Json& value);
void print_nothing(std::ostream& out, const Json& value);

/// "250 ms", "3 h 12 min".
std::string short_time(std::uint64_t ms);
/// The state that `list` shows for an instance; "waiting" for a child that runs nowhere (an empty object).
std::string state_of(const Json& instance);

}  // namespace processhub::hubctl
