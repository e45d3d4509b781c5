#include "tools/hubctl/forms/tables.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/text/shown_text.hpp"

namespace processhub::hubctl {
namespace {

/// How many there are, of which a result may have only the `here` first ones.
std::size_t in_all(const Json& result, const char* what, std::size_t here) {
  return result.contains("in_all") ? result["in_all"].value(what, here) : here;
}

/// Strings without quotes, everything else as JSON; harmless on a terminal, whatever it holds.
std::string cell(const Json& value) {
  if (value.is_null()) return {};
  return shown_text(value.is_string() ? value.get<std::string>() : to_line(value));
}

std::string field(const Json& object, const char* name) {
  if (!object.is_object()) return {};
  auto found = object.find(name);
  return found == object.end() ? std::string() : cell(*found);
}

Json array_field(const Json& object, const char* name) {
  if (!object.is_object()) return Json::array();
  auto found = object.find(name);
  return found == object.end() || !found->is_array() ? Json::array() : *found;
}

/// Characters of UTF-8 text: every byte that does not continue one.
std::size_t width_of(const std::string& text) {
  return static_cast<std::size_t>(std::count_if(
      text.begin(), text.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; }));
}

const std::string& shown(const std::string& text) {
  static const std::string kEmpty = "-";
  return text.empty() ? kEmpty : text;
}

void add_instances(TextTable& table, const Json& child, bool wide) {
  auto instances = array_field(child, "instances");
  if (instances.empty()) instances.push_back(Json::object());
  for (const auto& i : instances) {
    std::vector<std::string> row = {field(child, "id"), field(child, "type"), field(child, "tag"),
                                    field(i, "node"),   field(i, "role"),     state_of(i)};
    if (wide) row.insert(row.end(), {field(i, "generation"), field(i, "ref")});
    table.add(std::move(row));
  }
}

std::vector<std::string> head_of_children(std::vector<std::string> head, bool wide) {
  if (wide) head.insert(head.end(), {"GENERATION", "REF"});
  return head;
}

/// A child that failed carries the code and text of its error.
bool has_error(const Json& child) { return child.is_object() && child.contains("code"); }

/// What was undone because of another child says nothing about the cause.
bool is_undone(const Json& child) { return field(child, "code") == "rolled_back"; }

std::string times(std::uint64_t number, const std::string& what) {
  return std::to_string(number) + " " + what + (number == 1 ? "" : "s");
}

/// The two largest units: "3 h 12 min", "7 s".
std::string duration_text(std::uint64_t ms) {
  const auto seconds = ms / 1000;
  if (seconds < 60) return std::to_string(seconds) + " s";
  if (seconds < 3600) return std::to_string(seconds / 60) + " min " + std::to_string(seconds % 60) + " s";
  return std::to_string(seconds / 3600) + " h " + std::to_string(seconds / 60 % 60) + " min";
}

std::uint64_t number_field(const Json& object, const char* name) {
  if (!object.is_object()) return 0;
  const auto found = object.find(name);
  return found != object.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

/// Names end in their unit, if they have one: "loop_lag_max_us".
void add_quantity(Json& fields, std::string name, const Json& value) {
  if (name.ends_with("_us")) {
    name.resize(name.size() - 3);
    fields.push_back({name, cell(value) + " µs"});
  } else if (name.ends_with("_ms") && value.is_number_unsigned()) {
    name.resize(name.size() - 3);
    fields.push_back({name, duration_text(value.get<std::uint64_t>())});
  } else {
    fields.push_back({name, cell(value)});
  }
}

/// [[name, text]] in the order given.
void print_pairs(std::ostream& out, const Json& pairs) {
  std::size_t width = 0;
  for (const auto& pair : pairs) width = std::max(width, width_of(cell(pair[0])));
  for (const auto& pair : pairs) {
    const auto name = cell(pair[0]);
    out << name << std::string(width + 2 - width_of(name), ' ') << shown(cell(pair[1])) << "\n";
  }
}

std::size_t count_done(const Json& children) {
  return static_cast<std::size_t>(
      std::count_if(children.begin(), children.end(), [](const Json& c) { return !has_error(c); }));
}

}  // namespace

std::string state_of(const Json& instance) {
  return instance.is_object() && instance.empty() ? "waiting" : field(instance, "state");
}

std::string short_time(std::uint64_t ms) {
  return ms < 10'000 ? std::to_string(ms) + " ms" : duration_text(ms);
}

void TextTable::print(std::ostream& out) {
  for (const auto& row : rows_) {
    widths_.resize(std::max(widths_.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) widths_[i] = std::max(widths_[i], width_of(shown(row[i])));
  }
  for (const auto& row : rows_) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      const auto& text = shown(row[i]);
      line += text;
      if (i + 1 < row.size()) line += std::string(widths_[i] + 2 - width_of(text), ' ');
    }
    out << line << "\n";
  }
  rows_.clear();
}

ChildrenTable::ChildrenTable(bool wide)
    : wide_(wide), table_(head_of_children({"ID", "TYPE", "TAG", "NODE", "ROLE", "STATE"}, wide)) {}

void ChildrenTable::add(const Json& children) {
  for (const auto& child : children) add_instances(table_, child, wide_);
}

void print_moves(std::ostream& out, const Json& answer) {
  TextTable nodes({"NODE", "DONE", "UNDER WAY", "WAITING", "TOOK", "ENDED"});
  const auto add = [&](const std::string& name, const Json& n, const std::string& took,
                       const std::string& ended) {
    nodes.add({name, field(n, "done"), field(n, "under_way"), field(n, "waiting"), took, ended});
  };
  for (const auto& n : array_field(answer, "nodes")) {
    const auto rest = number_field(n, "rest_ms");
    const auto took = number_field(n, "took_ms");
    add(field(n, "node"), n, took == 0 ? "" : short_time(took),
        rest == 0 ? field(n, "error") : short_time(rest) + " ago");
  }
  if (answer.is_object() && answer.contains("total")) add("all", answer["total"], "", "");
  nodes.print(out);
  const auto moves = array_field(answer, "moves");
  if (moves.empty()) return;
  out << "\n";
  TextTable table({"ID", "FROM", "TO", "PHASE", "AGE"});
  const auto rows = std::min(moves.size(), kRowsShown);
  for (std::size_t i = 0; i < rows; ++i) {
    const auto& m = moves[i];
    table.add({field(m, "id"), field(m, "from"), field(m, "to"), field(m, "phase"),
               short_time(number_field(m, "age_ms"))});
  }
  table.print(out);
  if (moves.size() > rows) out << "... and " << moves.size() - rows << " more; --json has all\n";
}

void print_nodes(std::ostream& out, const Json& nodes) {
  const bool versions =
      std::any_of(nodes.begin(), nodes.end(), [](const Json& n) { return !field(n, "version").empty(); });
  std::vector<std::string> head = {"NAME", "INCARNATION", "ENDPOINT", "STATE"};
  if (versions) head.emplace_back("VERSION");
  TextTable table(std::move(head));
  for (const auto& n : nodes) {
    std::vector<std::string> row = {field(n, "name"), field(n, "incarnation"), field(n, "endpoint"),
                                    field(n, "state")};
    if (versions) row.push_back(field(n, "version"));
    table.add(std::move(row));
  }
  table.print(out);
}

void print_children(std::ostream& out, const Json& children, bool wide) {
  ChildrenTable table(wide);
  table.add(children);
  table.print(out);
}

ChildrenTree::ChildrenTree(bool wide)
    : wide_(wide), table_(head_of_children({"ID", "TYPE", "NODE", "STATE"}, wide)) {}

void ChildrenTree::add(const Json& child, bool shown) {
  const auto parent = child.value("parent", "");
  while (!path_.empty() && path_.back() != parent) path_.pop_back();
  indents_.resize(path_.size());
  const auto indent = indents_.empty() ? 0 : indents_.back();
  path_.push_back(child.value("id", ""));
  indents_.push_back(shown ? indent + 2 : indent);
  if (!shown) return;
  auto instances = child.value("instances", Json::array());
  if (instances.empty()) instances.push_back(Json::object());
  for (const auto& i : instances) {
    std::vector<std::string> row{std::string(indent, ' ') + field(child, "id"), field(child, "type"),
                                 field(i, "node"), state_of(i)};
    if (wide_) row.insert(row.end(), {field(i, "generation"), field(i, "ref")});
    table_.add(std::move(row));
  }
}

namespace {
void print_stored(std::ostream& out, const Json& stored) {
  if (stored.contains("error")) return print_fields(out, stored);
  if (stored.value("bytes", std::uint64_t{0}) == 0)
    return print_fields(out, {{"revision", "none yet: it began from its args"}});
  const auto now = std::chrono::duration_cast<std::chrono::microseconds>(
      std::chrono::system_clock::now().time_since_epoch());
  const auto age = now - std::chrono::microseconds(stored.value("saved_us", std::int64_t{0}));
  Json fields{{"revision", stored.value("revision", std::uint64_t{0})},
              {"saved", short_time(std::max<std::int64_t>(0, age.count() / 1000)) + " ago"}};
  for (const auto* key : {"bytes", "generation"})
    if (stored.contains(key)) fields[key] = stored[key];
  print_fields(out, fields);
}
}  // namespace

void print_child(std::ostream& out, const Json& child) {
  print_children(out, Json::array({child}), true);
  if (const auto failure = field(child, "failure"); !failure.empty()) out << "\nFAILURE\n" << failure << "\n";
  if (child.is_object() && child.contains("spec")) {
    out << "\nSPEC\n";
    print_fields(out, child["spec"]);
  }
  if (child.is_object() && child.contains("metadata") && !child["metadata"].empty()) {
    out << "\nMETADATA\n";
    print_fields(out, child["metadata"]);
  }
  if (child.is_object() && child.contains("stored")) {
    out << "\nSTORED\n";
    print_stored(out, child["stored"]);
  }
}

void print_fields(std::ostream& out, const Json& object) {
  if (!object.is_object()) return print_value(out, object);
  auto pairs = Json::array();
  for (const auto& item : object.items()) pairs.push_back({item.key(), cell(item.value())});
  print_pairs(out, pairs);
}

void print_status(std::ostream& out, const Json& status) {
  if (!status.is_object()) return print_value(out, status);
  const std::vector<std::string> first = {
      "node",   "hub",         "version",        "uptime_ms",      "members", "joined",
      "locked", "partitioned", "children_local", "children_total", "digest"};
  auto pairs = Json::array();
  for (const auto& name : first) {
    if (status.contains(name)) add_quantity(pairs, name, status[name]);
  }
  for (const auto& item : status.items()) {
    const bool shown_above = std::find(first.begin(), first.end(), item.key()) != first.end();
    if (!shown_above && item.key() != "stats") add_quantity(pairs, item.key(), item.value());
  }
  print_pairs(out, pairs);
  if (!status.contains("stats") || !status["stats"].is_object()) return;
  out << "\nSINCE ITS START\n";
  auto counters = Json::array();
  for (const auto& item : status["stats"].items()) add_quantity(counters, item.key(), item.value());
  print_pairs(out, counters);
}

namespace {

void print_ended(std::ostream& out, const Json& result, const char* verb) {
  const auto children = array_field(result, "children");
  out << verb << in_all(result, "done", count_done(children)) << " of "
      << in_all(result, "children", children.size()) << "\n";
}

void print_running(std::ostream& out, const Json& result, const std::string& before,
                   const std::string& after) {
  const auto children = array_field(result, "children");
  std::set<std::string> nodes;
  for (const auto& child : children) {
    for (const auto& instance : array_field(child, "instances")) nodes.insert(field(instance, "node"));
  }
  const auto all = in_all(result, "children", children.size());
  if (!nodes.empty() && all <= kRowsShown) {
    TextTable table({"ID", "NODE", "STATE", "REF"});
    for (const auto& child : children) {
      for (const auto& i : array_field(child, "instances")) {
        table.add({field(child, "id"), field(i, "node"), field(i, "state"), field(i, "ref")});
      }
    }
    table.print(out);
  }
  out << before << in_all(result, "done", count_done(children)) << " of " << all << after;
  if (!nodes.empty()) out << " on " << times(in_all(result, "nodes", nodes.size()), "node");
  out << (field(result, "rolled_back") == "true" ? ", rolled back\n" : "\n");
}

}  // namespace

void print_started(std::ostream& out, const Json& result) { print_running(out, result, "started ", ""); }
void print_ensured(std::ostream& out, const Json& result) { print_running(out, result, "", " run"); }

void print_stopped(std::ostream& out, const Json& result) { print_ended(out, result, "stopped "); }
void print_erased(std::ostream& out, const Json& result) { print_ended(out, result, "erased "); }

void print_restarted(std::ostream& out, const Json& result) {
  for (const auto& child : array_field(result, "children")) {
    if (has_error(child)) continue;
    std::string nodes;
    for (const auto& node : array_field(child, "nodes"))
      nodes += (nodes.empty() ? " on " : ", ") + cell(node);
    out << field(child, "id") << ": restarted" << nodes << "\n";
  }
}

void print_failures(std::ostream& out, const Json& result) {
  auto failed = Json::array();
  std::size_t undone = 0;
  for (const auto& child : array_field(result, "children")) {
    if (!has_error(child)) continue;
    if (is_undone(child)) ++undone;
    if (!is_undone(child)) failed.push_back(child);
  }
  const auto rows = std::min(failed.size(), kRowsShown);
  for (std::size_t i = 0; i < rows; ++i) {
    out << field(failed[i], "code") << ": " << field(failed[i], "id") << ": " << field(failed[i], "error")
        << "\n";
  }
  if (const auto all = in_all(result, "failed", failed.size()); all > rows)
    out << "... and " << all - rows << " more failed\n";
  if (undone > 0)
    out << "rolled_back: " << times(in_all(result, "undone", undone), "start")
        << " of the same call undone\n";
}

void print_value(std::ostream& out, const Json& value) {
  out << shown_lines(value.is_string() ? value.get<std::string>() : to_text(value)) << "\n";
}

void print_nothing(std::ostream&, const Json&) {}

}  // namespace processhub::hubctl
