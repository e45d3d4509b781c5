#include "tools/zmq-monitor/web/run_web.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <iostream>

#include "core/base/text/shown_text.hpp"
#include "core/config/forms/text.hpp"
#include "tools/hubctl/ask/child_inspection.hpp"
#include "tools/hubctl/verbs/view_verbs.hpp"
#include "tools/zmq-monitor/bus/flows_view.hpp"
#include "tools/zmq-monitor/bus/topics_view.hpp"
#include "tools/zmq-monitor/view/asking.hpp"
#include "tools/zmq-monitor/view/end_signals.hpp"
#include "tools/zmq-monitor/web/cluster_watch.hpp"
#include "tools/zmq-monitor/web/web_server.hpp"

namespace processhub::monitor {

namespace {

constexpr std::size_t kMostChildren = 200;  // of one answer

std::string part_of(const WebServer::Query& query, const std::string& name) {
  const auto found = query.find(name);
  return found == query.end() ? std::string() : found->second;
}

/// The children whose id contains the text, as far as they are shown; of one node, or all.
Result<Json> find_children(const LookOptions& options, const WebServer::Query& query) {
  auto endpoints = options.endpoints;
  Question question{"list", {{"contains", part_of(query, "q")}, {"limit", kMostChildren}}};
  if (const auto node = part_of(query, "node"); !node.empty()) {
    auto endpoint = hubctl::endpoint_of(options, node);
    if (!endpoint) return endpoint.error();
    endpoints = {*endpoint};
    question.args["local"] = true;
  }
  return hubctl::ask_one(endpoints, question, options.patience, options.security);
}

Result<Json> find_workflows(const LookOptions& options, const WebServer::Query& query) {
  auto client = hubctl::connect_to(options.endpoints, options.patience, options.security);
  if (!client) return client.error();
  const auto type = part_of(query, "type");
  const FindRequest request{
      type, {{"status", part_of(query, "status")}}, hubctl::id_before(type + '/' + part_of(query, "key"))};
  return hubctl::find_page(*client, request, options.patience);
}

/// The store lists them by key, so this sorts the first 10,000. Each error costs a request.
Result<Json> newest_failed(const LookOptions& options, const std::string& type) {
  constexpr int kMostPages = 10;
  constexpr std::size_t kMostErrors = 20;
  auto client = hubctl::connect_to(options.endpoints, options.patience, options.security);
  if (!client) return client.error();
  FindRequest request{type, {{"status", "failed"}}, {}, 1'000};
  std::vector<Json> rows;
  for (int pages = 0; pages < kMostPages && (pages == 0 || !request.after.empty()); ++pages) {
    const auto page = hubctl::find_page(*client, request, options.patience);
    if (!page) return page.error();
    rows.insert(rows.end(), page->at("rows").begin(), page->at("rows").end());
    request.after = page->value("next", "");
  }
  std::ranges::stable_sort(rows, std::greater(),
                           [](const Json& row) { return row.at("view").value("started", Json()); });
  Json out{{"failed", rows.size()}, {"is_complete", request.after.empty()}};
  rows.resize(std::min(rows.size(), kMostChildren));
  for (std::size_t at = 0; at < std::min(rows.size(), kMostErrors); ++at) {
    const auto inside = hubctl::inspect_child(options, rows[at].value("id", ""));
    if (inside) rows[at]["error"] = inside->value("workflow", Json::object()).value("error", "");
  }
  out["rows"] = std::move(rows);
  return out;
}

/// One page for each status, so "more" marks a count that is too low.
Result<Json> count_workflows(const LookOptions& options, const std::string& type) {
  auto client = hubctl::connect_to(options.endpoints, options.patience, options.security);
  if (!client) return client.error();
  auto counts = Json::array();
  for (const char* status : {"running", "blocked", "completed", "failed", "cancelled", "pending"}) {
    const FindRequest request{type, {{"status", status}}, {}, 1'000, FindRequest::Form::ids};
    const auto page = hubctl::find_page(*client, request, options.patience);
    if (!page) return page.error();
    counts.push_back(
        {{"status", status}, {"count", page->at("rows").size()}, {"more", !page->value("next", "").empty()}});
  }
  return counts;
}

Result<Json> answer(const LookOptions& options, const std::string& what, const WebServer::Query& query) {
  const auto ask = [&](const Question& question) {
    return hubctl::ask_one(options.endpoints, question, options.patience, options.security);
  };
  if (what == "children") return find_children(options, query);
  if (what == "types") return ask({"types"});
  if (what == "entities")
    return ask({"entities",
                {{"prefix", part_of(query, "type") + '/' + part_of(query, "key")}, {"most", kMostChildren}}});
  if (what == "topics") return measure(options, topics_question(">", kMostPatterns), topics_view);
  if (what == "flows") return measure(options, {"flows"}, flows_view);
  if (what == "dead-letters") return ask({"messages", {{"dead", true}, {"most", kMostChildren}}});
  if (what == "workflows" && part_of(query, "status") == "failed" && part_of(query, "key").empty())
    return newest_failed(options, part_of(query, "type"));
  if (what == "workflows") return find_workflows(options, query);
  if (what == "workflow-counts") return count_workflows(options, part_of(query, "type"));
  if (what == "explain" && !part_of(query, "id").empty()) return explain(options, part_of(query, "id"));
  if (what == "inspect" && !part_of(query, "id").empty())
    return hubctl::inspect_child(options, part_of(query, "id"));
  return {ErrorCode::invalid, "not found"};
}

/// Not from the command line, which every user of the machine can read.
Result<std::string> token_of(const hubctl::Command& command) {
  if (command.has("token-file")) return read_token(command.get("token-file"));
  const char* given = std::getenv("ZMQ_MONITOR_TOKEN");
  return std::string(given == nullptr ? "" : given);
}

std::vector<std::string> names_of(const std::string& list) {
  std::vector<std::string> out;
  for (std::size_t at = 0; at < list.size();) {
    const auto end = std::min(list.find(',', at), list.size());
    out.push_back(list.substr(at, end - at));
    at = end + 1;
  }
  return out;
}

std::string address_of(const ListenAddress& listen, std::uint16_t port) {
  const bool six = listen.host.find(':') != std::string::npos;
  return "http://" + (six ? "[" + listen.host + "]" : listen.host) + ":" + std::to_string(port) + "/";
}

}  // namespace

hubctl::VerbRule web_rule() {
  return {
      "web",
      "",
      "serves the monitor as a web page, until interrupted",
      0,
      0,
      {{"listen", "HOST:PORT",
        "address to listen on (default: 127.0.0.1:8080); any but loopback needs a token"},
       {"token-file", "FILE", "file whose first line is the token (or set ZMQ_MONITOR_TOKEN)"},
       {"name", "NAMES", "comma-separated host names under which the page may be opened, besides addresses"}},
      {"web --listen 127.0.0.1:8080"}};
}

Result<std::string> read_token(const std::string& path) {
  const auto bad = [&](const std::string& why) {
    return Error{ErrorCode::invalid, "--token-file: " + path + why};
  };
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) return bad(std::string(" cannot be opened: ") + std::strerror(errno));
  if ((info.st_mode & (S_IRWXG | S_IRWXO)) != 0)
    return bad(": users other than its owner can read or change it; chmod 600 " + shell_word(path));
  const auto text = config::read_text_file(path, 1U << 20);
  if (!text) return bad(" cannot be read: " + text.error().message);
  auto token = text->substr(0, text->find('\n'));
  token.erase(token.find_last_not_of(" \t\r") + 1);
  if (token.empty()) return bad(" has no token in its first line");
  return token;
}

Result<void> run_web(const hubctl::Command& command, const LookOptions& options) {
  WebOptions web;
  auto listen = parse_listen(command.get("listen", "127.0.0.1:8080"));
  if (!listen) return listen.error();
  auto token = token_of(command);
  if (!token) return token.error();
  web.listen = *listen;
  web.token = *token;
  web.names = names_of(command.get("name"));
  const EndSignals ends;  // before any thread begins
  WebFeed feed(kWebStreams);
  const ClusterWatch watch(options, feed);
  auto server = WebServer::start(web, feed, [&](const std::string& what, const WebServer::Query& query) {
    return answer(options, what, query);
  });
  if (!server) return server.error();
  std::cout << "zmq-monitor: " << address_of(*listen, (*server)->port()) << std::endl;
  ends.wait();
  return {};
}

}  // namespace processhub::monitor
