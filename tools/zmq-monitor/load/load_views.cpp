#include "tools/zmq-monitor/load/load_views.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>

namespace processhub::monitor {

namespace {

struct Sum {
  double value = 0;
  double count = 0;  ///< of a histogram
};
using MessageKey = std::pair<std::string, std::string>;
using Sums = std::map<MessageKey, Sum>;

void add_series(Sums& sums, const NodeLook& node, const std::string& name, double sign) {
  const auto& answer = node.answer(kMetrics);
  const Json::json_pointer path("/metrics/processhub_message_" + name + "/series");
  if (!answer.contains(path)) return;
  for (const auto& series : answer.at(path)) {
    auto& sum = sums[{series.at("labels").value("type", ""), series.at("labels").value("message", "")}];
    sum.value += sign * series.value("value", 0.0);
    for (const auto& bucket : series.value("buckets", Json::array()))
      sum.count += sign * bucket.get<double>();
  }
}

/// One metric of all nodes.
struct Figure {
  Figure(const ClusterLook& before, const ClusterLook& now, const std::string& name) {
    for (const auto& node : now.nodes) {
      add_series(total, node, name, 1);
      for (const auto& earlier : before.nodes) {
        if (earlier.name != node.name || earlier.incarnation != node.incarnation || !earlier.answered() ||
            !node.answered())
          continue;
        add_series(growth, node, name, 1);
        add_series(growth, earlier, name, -1);
      }
    }
  }
  Json mean_ms(const MessageKey& key) {
    const auto& sum = growth[key].count > 0 ? growth[key] : total[key];
    return sum.count > 0 ? Json(1'000 * sum.value / sum.count) : Json();
  }

  Sums total{};
  Sums growth{};
};

void sort_by(Json& rows, const char* key) {
  const auto value = [key](const Json& row) {
    return row.contains(key) && row[key].is_number() ? row[key].get<double>() : 0.0;
  };
  std::ranges::stable_sort(rows.get_ref<Json::array_t&>(), std::greater(), value);
}

void add_usage(Json& row, const Json& usage, double window_ms) {
  const auto add = [&](const char* key, double value) { row[key] = row.value(key, 0.0) + value; };
  add("cpu", window_ms > 0 ? usage.value("cpu_ms", 0.0) / window_ms : 0);
  add("per_s", window_ms > 0 ? 1'000 * usage.value("messages", 0.0) / window_ms : 0);
  for (const char* key : {"mailbox", "state_bytes"})
    if (usage.contains(key)) row[key] = row.value(key, std::uint64_t{0}) + usage.value(key, std::uint64_t{0});
}

}  // namespace

Json messages_view(const ClusterLook& before, const ClusterLook& now, double seconds, const std::string& by) {
  Figure handled(before, now, "handled_total");
  Figure errors(before, now, "errors_total");
  Figure mailbox(before, now, "mailbox_seconds");
  Figure handler(before, now, "handler_seconds");
  Figure store(before, now, "store_seconds");
  const auto rate = [seconds](const Sum& growth) { return seconds > 0 ? growth.value / seconds : 0; };
  auto rows = Json::array();
  for (const auto& [key, total] : handled.total) {
    const auto per_s = rate(handled.growth[key]);
    const auto handler_ms = handler.mean_ms(key);
    rows.push_back({{"type", key.first},
                    {"message", key.second},
                    {"per_s", per_s},
                    {"errors_per_s", rate(errors.growth[key])},
                    {"busy", handler_ms.is_null() ? 0 : per_s * handler_ms.get<double>() / 1'000},
                    {"mailbox_ms", mailbox.mean_ms(key)},
                    {"handler_ms", handler_ms},
                    {"store_ms", store.mean_ms(key)}});
  }
  sort_by(rows, "handler_ms");
  sort_by(rows, by == "messages" ? "per_s" : by == "mailbox" ? "mailbox_ms" : "busy");
  return rows;
}

Json hot_view(const std::vector<std::pair<std::string, Json>>& answers, const std::string& what,
              const std::string& by) {
  std::map<std::array<std::string, 3>, Json> found;
  for (const auto& [node, answer] : answers) {
    for (const auto& usage : answer.value(what, Json::array())) {
      const bool is_child = usage.contains("child");
      auto& row = found
                      .try_emplace({usage.value("type", ""), usage.value("child", ""), is_child ? node : ""},
                                   Json::object())
                      .first->second;
      row["type"] = usage.at("type");
      if (is_child) row["child"] = usage.at("child"), row["node"] = node;
      add_usage(row, usage, answer.value("window_ms", 0.0));
    }
  }
  auto rows = Json::array();
  for (auto& [key, row] : found) rows.push_back(std::move(row));
  sort_by(rows, by == "messages" ? "per_s" : by == "state" ? "state_bytes" : by.c_str());
  return rows;
}

Json slow_view(const std::vector<std::pair<std::string, Json>>& answers, std::size_t most) {
  auto rows = Json::array();
  for (const auto& [node, calls] : answers)
    for (const auto& call : calls) rows.emplace_back(call)["node"] = node;
  sort_by(rows, "total_ms");
  std::set<std::string> children;
  for (auto& row : rows) {
    const bool is_slowest_of_child = children.insert(row.value("child", "")).second;
    row["rank"] = row.value("total_ms", 0.0) - (is_slowest_of_child ? 0 : row.value("mailbox_ms", 0.0));
  }
  sort_by(rows, "rank");
  rows = first_rows(std::move(rows), most);
  for (auto& row : rows) row.erase("rank");
  sort_by(rows, "total_ms");
  return rows;
}

Json first_rows(Json rows, std::size_t most) {
  if (rows.size() > most) rows.get_ref<Json::array_t&>().resize(most);
  return rows;
}

}  // namespace processhub::monitor
