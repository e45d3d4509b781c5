// hubctl export, import and reset: the records of durable children.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <iostream>
#include <thread>

#include "core/protocol/wire/spec_value.hpp"
#include "tools/hubctl/forms/json_input.hpp"
#include "tools/hubctl/forms/printers.hpp"
#include "tools/hubctl/verbs/operations.hpp"

namespace processhub::hubctl {

namespace {

constexpr std::size_t kAtOnce = 100;  // children in one message

/// All are read before the first is sent: a slip in the last line changes nothing.
Result<Json> records_in(const std::string& path, std::vector<std::string>& places) {
  const auto text = read_all(path);
  if (!text) return text.error();
  auto records = Json::array();
  JsonItems items(path == "-" ? "standard input" : path, *text);
  for (;;) {
    auto item = items.next();
    if (!item) return item.error();
    if (!*item) break;
    if ((*item)->value.contains("damaged"))
      return Error{ErrorCode::invalid,
                   (*item)->where + ": this child was damaged in its store; mend the line, or take it out"};
    if (const auto& line = (*item)->value;
        !line.contains("id") || !(line.contains("spec") || line.contains("all_hex")))
      return Error{ErrorCode::invalid, (*item)->where + ": this is no record, as hubctl export writes them"};
    records.push_back(std::move((*item)->value));
    places.push_back((*item)->where);
  }
  if (records.empty()) return Error{ErrorCode::invalid, path + ": there are no records"};
  return records;
}

/// Those from `at` on that go in one message. A large one goes alone.
std::size_t end_of_part(const Json& records, std::size_t at) {
  constexpr std::size_t kMostBytes = 256 * 1024;
  auto end = at;
  for (std::size_t bytes = 0; end < std::min(at + kAtOnce, records.size()); ++end) {
    bytes += records[end].dump().size();
    if (bytes > kMostBytes) break;
  }
  return std::max(end, at + 1);
}

Json part_of(const Json& records, std::size_t at, std::size_t end) {
  return std::vector<Json>(records.begin() + static_cast<std::ptrdiff_t>(at),
                           records.begin() + static_cast<std::ptrdiff_t>(end));
}

/// The node reads all records as it would for the import. `places`: their files and lines.
Result<void> check_records(Client& client, const Json& records, const std::vector<std::string>& places,
                           const Command& command) {
  for (std::size_t at = 0, end = 0; at < records.size(); at = end) {
    end = end_of_part(records, at);
    const Json part{{"children", part_of(records, at, end)},
                    {"unknown_fields", command.has("unknown-fields")}};
    const auto mistake = ask(client, {"check-import", part, true}, command.timeout);
    if (!mistake && mistake.error().message.starts_with("there is no verb")) return {};  // release 0.1
    if (!mistake) return mistake.error();
    if (mistake->is_null()) continue;
    const auto why = mistake->value("error", "");
    const bool unknown = mistake->contains("of_class") && !why.starts_with("reminder") &&
                         why.find("unknown field") != std::string::npos;
    return {ErrorCode::invalid,
            places.at(at + mistake->value("index", 0U)) + ": " + why +
                (unknown ? ". If the class has dropped that field, add --unknown-fields" : "")};
  }
  return {};
}

/// What became of each. It is no error that some ids are taken.
Result<Json> import_some(Client& client, const Json& records, std::chrono::milliseconds timeout) {
  const auto reply = client.ask("import", bytes_of({{"children", records}}), timeout).get();
  if (!reply) return reply.error();
  auto answer = json_to_show(reply->body);
  if (!answer || answer->contains("children")) return answer;
  return Error{reply->code, answer->value("error", "refused"), true};
}

/// Nodes learn of changes in the store at their next look at it.
Result<void> await(const std::function<Result<bool>()>& holds, std::chrono::milliseconds timeout,
                   const std::string& late) {
  for (const auto until = std::chrono::steady_clock::now() + timeout;;
       std::this_thread::sleep_for(kLookAgain)) {
    const auto now = holds();
    if (!now) return now.error();
    if (*now) return {};
    if (std::chrono::steady_clock::now() >= until) return {ErrorCode::timeout, late};
  }
}

/// All that answer, as the next call may go to any of them.
Result<void> await_all_know(const LookOptions& options, const Json& id, std::chrono::milliseconds timeout) {
  const auto all_know = [&]() -> Result<bool> {
    const auto look = look_at(options, {{"lookup", {{"id", id}}, true}});
    if (!look) return look.error();
    return std::ranges::none_of(
        look->nodes, [](const NodeLook& node) { return node.answered() && node.answer(0).empty(); });
  };
  return await(all_know, timeout, "they are in the store, but not all nodes have read them yet");
}

std::uint64_t epoch_of(const Json& with_generation) {
  return std::stoull(with_generation.at("generation").get<std::string>());
}

/// A worker from before a reset saves nothing more, but answers reads until its node knows.
Result<void> await_end_of_old_worker(Client& client, const std::string& id,
                                     std::chrono::milliseconds timeout) {
  const auto stored = ask(client, {"stored", {{"id", id}}, true}, timeout);
  if (!stored) return stored.error();
  const auto is_old = [&](const Json& instance) {
    return instance.at("state") == "running" && instance.at("role") != "passive" &&
           epoch_of(instance) < epoch_of(*stored);
  };
  const auto has_ended = [&]() -> Result<bool> {
    const auto child = ask(client, {"lookup", {{"id", id}}}, timeout);
    if (child) return std::ranges::none_of(child->at("instances"), is_old);
    if (child.error().code == ErrorCode::no_such_child) return false;
    return child.error();
  };
  return await(has_ended, timeout,
               "'" + id + "' is reset in the store, but its old worker still answers reads");
}

}  // namespace

Result<Json> run_export(const Command& command, const LookOptions& options, const Progress& progress) {
  auto client = connect_to(options.endpoints, command.timeout, options.security, true);
  if (!client) return client.error();
  ListPrinter as_json(std::cout, command);
  std::size_t count = 0;
  std::vector<std::string> damaged;
  std::string after;
  auto most = kAtOnce;
  for (bool more = true; more;) {
    auto part = ask(*client, {"records", {{"after", after}, {"most", most}}, true}, command.timeout);
    if (!part && part.error().code == ErrorCode::overloaded &&
        most > 1) {  // large states: too long for a message
      most = std::max<std::size_t>(most / 8, 1);
      continue;
    }
    if (!part) return part.error();
    const auto& records = (*part)["children"];
    more = part->value("more", false);
    if (!records.empty()) after = records.back()["id"];
    for (const auto& record : records)
      if (record.contains("damaged")) damaged.push_back(record["id"]);
    if (command.json)
      as_json.add(records);
    else
      for (const auto& record : records) std::cout << to_line(record) << '\n';
    if (command.json && !more) as_json.end();
    if (!std::cout.flush()) return Error{ErrorCode::system, "cannot write the answer"};
    count += records.size();
    if (::isatty(STDOUT_FILENO) == 0) progress(0, std::to_string(count) + " children");
  }
  if (damaged.empty()) return Json();
  return Error{ErrorCode::system,
               std::to_string(damaged.size()) + " of " + std::to_string(count) +
                   " children are damaged in the store, the first is '" + damaged.front() +
                   "'; their lines have the bytes under \"damaged\", all others are whole"};
}

Result<Json> run_import(const Command& command, const LookOptions& options, const Progress& progress) {
  std::vector<std::string> places;
  const auto records = records_in(command.words.empty() ? "-" : command.words[0], places);
  if (!records) return records.error();
  auto client = connect_to(options.endpoints, command.timeout, options.security, true);
  if (!client) return client.error();
  if (auto good = check_records(*client, *records, places, command); !good) return good.error();
  Json out{{"children", Json::array()}};
  for (std::size_t at = 0, end = 0; at < records->size(); at = end) {
    end = end_of_part(*records, at);
    const auto part = import_some(*client, part_of(*records, at, end), command.timeout);
    if (!part && at == 0) return part.error();
    if (!part) {  // it is told how far it came
      out.update({{"code", to_string(part.error().code)}, {"error", part.error().message}});
      return out;
    }
    for (const auto& child : part->value("children", Json::array())) out["children"].push_back(child);
    if (part->contains("code") && !out.contains("code")) {
      out["code"] = (*part)["code"];
      out["error"] = (*part)["error"];
    }
    progress(static_cast<double>(end) / static_cast<double>(records->size()),
             std::to_string(end) + " children");
  }
  const auto is_in = [](const Json& child) { return !child.contains("code"); };
  const auto& children = out["children"];
  // Nodes learn of rows in their order.
  if (const auto last = std::find_if(children.rbegin(), children.rend(), is_in); last != children.rend())
    if (auto known = await_all_know(options, last->at("id"), command.timeout); !known) return known.error();
  return out;
}

/// Whether it runs or has failed, as its record cannot be read: it starts anew.
Result<Json> run_reset(const Command& command, const LookOptions& options, const Progress& progress) {
  auto client = connect_to(options.endpoints, command.timeout, options.security, true);
  if (!client) return client.error();
  auto specs = Json::array();
  for (const auto& id : command.words) {
    const auto child = ask(*client, {"lookup", {{"id", id}}}, command.timeout);
    if (!child) return child.error();
    if (auto done = ask(*client, {"reset", {{"id", id}}, true}, command.timeout); !done) return done.error();
    if (child->value("failure", "").starts_with(protocol::kQuarantined))  // `ensure` would not start it
      if (auto done = ask(*client, {"restart", {{"ids", {id}}}}, command.timeout); !done) return done.error();
    specs.push_back(child->value("spec", Json::object()));
    progress(0, id);
  }
  for (const auto& id : command.words)
    if (auto ended = await_end_of_old_worker(*client, id, command.timeout); !ended) return ended.error();
  return ask(*client,
             {"start", {{"specs", specs}, {"ensure", true}, {"timeout_ms", command.timeout.count()}}},
             command.timeout);
}

}  // namespace processhub::hubctl
