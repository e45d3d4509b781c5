// hub-reference: prints, as JSON, what the manual's reference pages say about error codes, metrics, field
// types, findings and hubctl. tools/docs/reference.py turns it into tables.
#include <array>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <tuple>
#include <unordered_map>
#include <variant>
#include <vector>

#include "core/protocol/messaging/call_limits.hpp"
#include "processhub/metrics.hpp"
#include "processhub/processhub.hpp"
#include "tools/hubctl/verbs/verbs.hpp"
#include "tools/zmq-monitor/doctor/finding_codes.hpp"

namespace {

namespace ph = processhub;
using ph::hubctl::Json;
using namespace std::chrono_literals;

Json errors() {
  auto all = Json::array();
  for (std::uint8_t number = 1; to_string(ph::ErrorCode{number}) != "?"; ++number) {
    const ph::Error error{ph::ErrorCode{number}};
    all.push_back({{"name", to_string(error.code)},
                   {"number", number},
                   {"delivered", ph::hubctl::call_failure(error).at("delivered")},
                   {"retried", ph::protocol::CallRetry().again(error, ph::Time(), ph::kNever)}});
  }
  return all;
}

/// Of a hub with a store, which has all of them.
Json metrics(const std::filesystem::path& folder) {
  ph::HubConfig config;
  config.store = "sqlite:" + (folder / "store.db").string();
  config.log_level = "off";
  auto all = Json::array();
  for (const auto& metric : ph::Hub::start(config, {}).value().metrics().all) {
    auto labels = Json::object();
    for (const auto& series : metric.series)
      for (const auto& [label, value] : series.labels) labels[label].push_back(value);
    all.push_back(
        {{"name", metric.name}, {"kind", to_string(metric.kind)}, {"help", metric.help}, {"labels", labels}});
  }
  return all;
}

/// What hubctl prints for the value, and whether it can send that text back.
template <class T>
Json field(const char* type, const T& value) {
  const auto shown = ph::hubctl::to_line(ph::json_to_show(ph::detail::encode_named_answer(value)).value());
  const auto sent = ph::decode<T>(ph::bytes_of(Json::parse(shown)));
  return {
      {"type", type}, {"json", shown}, {"from_json", sent.ok() && ph::encode(*sent) == ph::encode(value)}};
}

enum class Kind : std::uint8_t { cash, card };
struct Money {
  std::int64_t cents = 0;
  PROCESSHUB_FIELDS(cents)
};
struct Point {
  int x = 0;
  int y = 0;
  MSGPACK_DEFINE(x, y)
};

Json fields() {
  return {
      field("`bool`", true),
      field("integers", std::int64_t{-7}),
      field("`float`, `double`", 2.5),
      field("`std::string`, `std::string_view`", std::string("tea")),
      field("`std::vector<char>`, for bytes", std::vector<char>{1, 2}),
      field("`enum class`", Kind::card),
      field("a duration, such as `std::chrono::seconds`", 90s),
      field("a `system_clock` time point, such as `sys_seconds`", std::chrono::sys_seconds(1'800'000'000s)),
      field("`std::optional<T>`", std::optional<int>()),
      field("`std::variant<A, B>`", std::variant<int, std::string>("tea")),
      field("`std::vector<T>`", std::vector{1, 2}),
      field("`std::array<T, N>`", std::array{1, 2}),
      field("`std::set<T>`", std::set{1, 2}),
      field("`std::pair<A, B>`", std::pair(1, true)),
      field("`std::tuple<T...>`", std::tuple(1, true, 2.5)),
      field("`std::map<std::string, T>`", std::map<std::string, int>{{"tea", 2}}),
      field("`std::unordered_map<std::string, T>`", std::unordered_map<std::string, int>{{"tea", 2}}),
      field("`std::map<int, T>`", std::map<int, int>{{7, 2}}),
      field("a struct with `PROCESSHUB_FIELDS`", Money{250}),
      field("a struct with `MSGPACK_DEFINE`", Point{1, 2}),
  };
}

Json findings() {
  auto all = Json::array();
  for (const auto& row : ph::monitor::kFindingCodes)
    all.push_back({{"section", row.section}, {"codes", row.codes}, {"meaning", row.meaning}});
  return all;
}

Json options_of(const std::vector<ph::hubctl::OptionRule>& rules) {
  auto all = Json::array();
  for (const auto& rule : rules)
    all.push_back({{"name", rule.name}, {"value", rule.value}, {"help", rule.help}});
  return all;
}

Json verbs() {
  auto all = Json::array();
  for (const auto& rule : ph::hubctl::verb_rules())
    all.push_back({{"name", rule.name},
                   {"words", rule.words},
                   {"group", rule.group},
                   {"summary", rule.summary},
                   {"details", rule.details},
                   {"options", options_of(rule.options)},
                   {"examples", rule.examples}});
  return all;
}

}  // namespace

int main(int argc, char** argv) try {
  if (argc != 2) throw std::invalid_argument("usage: hub-reference SCRATCH_FOLDER");
  std::cout << Json{{"errors", errors()}, {"metrics", metrics(argv[1])},
                    {"fields", fields()}, {"findings", findings()},
                    {"verbs", verbs()},   {"global_options", options_of(ph::hubctl::global_rules())}};
  return 0;
} catch (const std::exception& e) {
  std::cerr << e.what() << '\n';
  return 1;
}
