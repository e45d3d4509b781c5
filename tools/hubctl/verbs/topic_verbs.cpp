// The verbs that watch the bus: who listens, and what is published.
#include <chrono>
#include <future>
#include <iostream>
#include <map>

#include "core/api/sending.hpp"
#include "core/base/hex.hpp"
#include "core/base/text/shown_text.hpp"
#include "tools/hubctl/forms/tables.hpp"
#include "tools/hubctl/verbs/verbs.hpp"

namespace processhub::hubctl {

namespace {

constexpr std::uint32_t kHighestLimit = 10'000;

Result<std::string> pattern_of(const Command& command) {
  auto pattern = command.words.empty() ? std::string(">") : command.words[0];
  if (const auto good = check_topic_pattern(pattern); !good)
    return {ErrorCode::invalid, command.verb + ": " + good.error().message};
  return pattern;
}

/// The answer of the verb `topics`, with "node". It has "error" instead if the node's patterns are unknown.
Json topics_of(const NodeLook& node) {
  Json out{{"node", node.name}};
  if (node.answer(0).contains("patterns"))
    out.update(node.answer(0));
  else
    out["error"] = node.answered() ? "the node has an older version" : node.error;
  return out;
}

Result<Json> run_topics(const Command& command, const LookOptions& options, const Progress& /*progress*/) {
  const auto pattern = pattern_of(command);
  if (!pattern) return pattern.error();
  const auto limit = parse_number(command.get("limit", "100"), "topics: --limit", kHighestLimit);
  if (!limit) return limit.error();
  if (*limit == 0) return {ErrorCode::invalid, "topics: --limit must be at least 1"};
  const auto look = look_at(options, {{"topics", {{"pattern", *pattern}, {"most", *limit}}}});
  if (!look) return look.error();
  auto nodes = Json::array();
  for (const auto& node : look->nodes)
    if (node.state != "left") nodes.push_back(topics_of(node));
  return nodes;
}

/// "2 workers, 1 client"
std::string subscribers_of(const Json& pattern) {
  std::string text;
  for (const std::string kind : {"worker", "program", "client"})
    if (const auto count = pattern.value(kind + "s", std::uint64_t{0}); count != 0)
      text.append(text.empty() ? "" : ", ")
          .append(std::to_string(count))
          .append(" ")
          .append(kind)
          .append(count == 1 ? "" : "s");
  return text;
}

void print_durable_subscriptions(std::ostream& out, const Json& nodes) {
  std::map<std::vector<std::string>, std::string> nodes_by_row;
  for (const auto& node : nodes)
    for (const auto& one : node.value("durable_subscriptions", Json::array())) {
      std::vector<std::string> row;
      for (const char* key : {"name", "topic", "message", "to"})
        row.push_back(shown_text(one.value(key, "")));
      auto& names = nodes_by_row[row];
      names.append(names.empty() ? "" : ", ").append(shown_text(node.value("node", "")));
    }
  if (nodes_by_row.empty()) return;
  TextTable table({"DURABLE SUBSCRIPTION", "TOPIC", "MESSAGE", "TO", "NODES"});
  for (const auto& [row, names] : nodes_by_row) table.add({row[0], row[1], row[2], row[3], names});
  table.print(out << '\n');
}

void print_topics(std::ostream& out, const Json& nodes, const Command& /*command*/) {
  TextTable table({"NODE", "PATTERN", "SUBSCRIBERS", "DELIVERED", "MISSED", "WAITING BYTES"});
  std::string notes;
  for (const auto& node : nodes) {
    const auto name = shown_text(node.value("node", ""));
    if (node.contains("error")) {
      table.add({name, "unknown", "", "", "", ""});
      notes.append(name).append(": ").append(shown_text(node.value("error", ""))).append("\n");
    }
    for (const auto& one : node.value("patterns", Json::array()))
      table.add({name, shown_text(one.value("pattern", "")), subscribers_of(one),
                 to_line(one.at("delivered")), to_line(one.at("missed")), to_line(one.at("waiting_bytes"))});
    if (node.value("more", false))
      notes.append(name).append(" has more patterns: narrow PATTERN, or raise --limit\n");
  }
  table.print(out);
  out << notes;
  print_durable_subscriptions(out, nodes);
}

Json line_of(const TopicMessage& publication) {
  Json line{{"topic", storable_text(publication.topic)},
            {"message", storable_text(publication.message)},
            {"publisher", publication.publisher.name()},
            {"reliable", publication.reliable}};
  if (auto body = json_to_show(publication.body)) {
    line["body"] = std::move(*body);
  } else {
    std::string hex;
    append_hex(hex, publication.body);
    line["body_hex"] = std::move(hex);
  }
  return line;
}

Json line_of(const Missed& loss) {
  return {{"missed", loss.count},
          {"topic", storable_text(loss.topic)},
          {"publisher", loss.publisher ? loss.publisher.name() : ""},
          {"reliable", loss.reliable},
          {"exact", loss.exact}};
}

/// It returns only when the output is closed. A signal ends the program.
Result<Json> run_subscribe(const Command& command, const LookOptions& options, const Progress& /*progress*/) {
  const auto pattern = pattern_of(command);
  if (!pattern) return pattern.error();
  std::promise<void> output_closed;
  const auto print = [&](const auto& what) {  // on the client's callback thread
    if (std::cout && !(std::cout << to_line(line_of(what)) << std::endl)) output_closed.set_value();
  };
  const auto closed = output_closed.get_future();
  std::cerr.tie(nullptr);  // or this thread would flush the output of the other one
  auto client = connect_to(options.endpoints, command.timeout, options.security, false);
  if (!client) return client.error();
  const auto subscribed =
      client->subscribe(*pattern, Client::TopicHandler(print), Client::MissedHandler(print), command.timeout);
  if (!subscribed) return subscribed.error();
  std::cerr << "hubctl: subscribed to " << shown_text(*pattern) << '\n';
  for (bool was_connected = true; closed.wait_for(std::chrono::seconds(1)) != std::future_status::ready;) {
    const bool is_connected = static_cast<bool>(client->node());
    if (std::exchange(was_connected, is_connected) != is_connected)
      std::cerr << (is_connected ? "hubctl: connected again\n" : "hubctl: no node answers; reconnecting\n");
  }
  return Json::object();
}

}  // namespace

std::vector<Verb> topic_verbs() {
  return {{{"topics",
            "[PATTERN]",
            "lists who subscribes to which topics",
            0,
            1,
            {{"limit", "N", "at most N patterns of each node (default: 100)"}},
            {"topics 'sales.>'"}},
           nullptr,
           print_topics,
           nullptr,
           run_topics},
          {{"subscribe",
            "PATTERN",
            "prints each publication and each loss as a JSON line",
            1,
            1,
            {},
            {"subscribe 'sales.>'"}},
           nullptr,
           nullptr,
           nullptr,
           run_subscribe}};
}

}  // namespace processhub::hubctl
