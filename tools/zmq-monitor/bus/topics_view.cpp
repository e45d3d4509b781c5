#include "tools/zmq-monitor/bus/topics_view.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>

#include "core/base/text/shown_text.hpp"
#include "tools/hubctl/forms/tables.hpp"

namespace processhub::monitor {

Question topics_question(const std::string& pattern, std::uint32_t most) {
  return {"topics", {{"pattern", pattern}, {"most", most}}};
}

const Json& earlier_answer(const ClusterLook& before, const NodeLook& node, std::size_t answer) {
  static const Json kNone;
  const auto same = std::ranges::find_if(before.nodes, [&](const NodeLook& one) {
    return one.name == node.name && one.incarnation == node.incarnation;
  });
  return same != before.nodes.end() ? same->answer(answer) : kNone;
}

Json list_in(const Json& answer, const char* name) {
  return answer.is_object() ? answer.value(name, Json::array()) : Json::array();
}

Json topics_view(const ClusterLook& before, const ClusterLook& now, double seconds, std::size_t answer) {
  std::map<std::string, Json> rows;
  for (const auto& node : now.nodes) {
    std::map<std::string, Json> earlier;
    for (const auto& one : list_in(earlier_answer(before, node, answer), "patterns"))
      earlier[one.value("pattern", "")] = one;
    for (const auto& one : list_in(node.answer(answer), "patterns")) {
      const auto pattern = one.value("pattern", "");
      auto& row =
          rows.try_emplace(pattern, Json{{"pattern", pattern}, {"nodes", Json::array()}}).first->second;
      row["nodes"].push_back(node.name);
      for (const char* name : {"workers", "programs", "clients", "delivered", "missed", "waiting_bytes"})
        row[name] = row.value(name, std::uint64_t{0}) + one.value(name, std::uint64_t{0});
      const auto& was = earlier.try_emplace(pattern, one).first->second;
      for (const std::string name : {"delivered", "missed"})
        row[name + "_per_s"] =
            row.value(name + "_per_s", 0.0) +
            std::max(one.value(name, 0.0) - was.value(name, 0.0), 0.0) / std::max(seconds, 1e-3);
    }
  }
  auto out = Json::array();
  for (auto& [pattern, row] : rows) out.push_back(std::move(row));
  const auto rank = [](const Json& row) {
    return std::tuple(row.value("missed_per_s", 0.0), row.value("delivered_per_s", 0.0));
  };
  std::stable_sort(out.begin(), out.end(), [&](const Json& a, const Json& b) { return rank(a) > rank(b); });
  return out;
}

void print_topics(std::ostream& out, const Json& rows) {
  if (rows.empty()) return static_cast<void>(out << "no node has a subscriber\n");
  hubctl::TextTable table(
      {"PATTERN", "NODES", "WORKERS", "PROGRAMS", "CLIENTS", "DELIVERED/s", "WAITING KiB", "LOST/s", "LOST"});
  for (const auto& row : rows) {
    const auto number = [&](const char* name, double unit = 1) {
      return std::to_string(std::llround(row.value(name, 0.0) / unit));
    };
    table.add({shown_text(row.value("pattern", "")), std::to_string(row.at("nodes").size()),
               number("workers"), number("programs"), number("clients"), number("delivered_per_s"),
               number("waiting_bytes", 1024), number("missed_per_s"), number("missed")});
  }
  table.print(out);
}

}  // namespace processhub::monitor
