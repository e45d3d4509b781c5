// hubctl import and reset: they change what the store has.
#include <algorithm>
#include <chrono>

#include "core/protocol/wire/spec_value.hpp"
#include "tools/hubctl/forms/json_input.hpp"
#include "tools/hubctl/verbs/operations.hpp"
#include "transport/assembly/part_order.hpp"

namespace processhub::hubctl {

namespace {

constexpr std::size_t kAtOnce = 100;  // children in one message

constexpr std::size_t kBytesAtOnce = 256U << 10;

/// What a line is, as the answer counts it; null: no line of an export.
const char* kind_of(const Json& line) {
  if (line.contains("id") && (line.contains("spec") || line.contains("all_hex"))) return "children";
  if (line.contains("entity")) return "entities";
  if (line.contains("entry_of_entity") || line.contains("entry_of_child")) return "entries";
  if (line.contains("key_of")) return "keys";
  if (line.contains("view_of")) return "views";
  if (line.contains("views_checksum")) return "checksums";
  return line.contains("to") && line.contains("message") ? "messages" : nullptr;
}

Result<std::optional<JsonItem>> next_line(JsonItems& items) {
  auto item = items.next();
  if (!item || !*item) return item;
  if ((*item)->value.contains("damaged"))
    return Error{ErrorCode::invalid,
                 (*item)->where + ": this child was damaged in its store; fix or remove the line"};
  if (kind_of((*item)->value) == nullptr)
    return Error{ErrorCode::invalid,
                 (*item)->where + ": this is not a record in the format of hubctl export"};
  return item;
}

/// All are read before the first is sent, so that a mistake in the last line changes nothing. Null: the file
/// has more than plain children.
Result<Json> children_in(JsonItems items, std::vector<std::string>& places) {
  auto records = Json::array();
  for (;;) {
    auto item = next_line(items);
    if (!item) return item.error();
    if (!*item) return records;
    if (std::string_view(kind_of((*item)->value)) != "children" || (*item)->value.contains("tables"))
      return Json();
    records.push_back(std::move((*item)->value));
    places.push_back((*item)->where);
  }
}

/// `mistake`: as the node reports it.
Error error_at(const std::string& place, const Json& mistake) {
  const auto why = mistake.value("error", "");
  const bool unknown = mistake.contains("of_class") && !why.starts_with("reminder") &&
                       why.find("unknown field") != std::string::npos;
  return {
      ErrorCode::invalid,
      place + ": " + why + (unknown ? ". If the class has dropped that field, add --unknown-fields" : "")};
}

/// Those from `at` on that go in one message. A large one goes alone.
std::size_t end_of_part(const Json& records, std::size_t at) {
  auto end = at;
  for (std::size_t bytes = 0; end < std::min(at + kAtOnce, records.size()); ++end) {
    bytes += records[end].dump().size();
    if (bytes > kBytesAtOnce) break;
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
    if (!mistake->is_null()) return error_at(places.at(at + mistake->value("index", 0U)), *mistake);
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

/// A file with more than plain children: the node collects its lines, and stores them in one
/// transaction.
class WholeImport {
 public:
  WholeImport(Client& client, const Command& command) : client_(client), command_(command) {}

  Result<Json> run(JsonItems items, const Progress& progress) {
    Json out{{"children", Json::array()}, {"entities", 0}, {"entries", 0}, {"messages", 0}};
    for (;;) {
      auto item = next_line(items);
      if (!item) return item.error();
      if (!*item) break;
      auto& count = out[kind_of((*item)->value)];
      count.is_array() ? count.push_back({{"id", (*item)->value["id"]}})
                       : static_cast<void>(count = count.is_null() ? 1 : count.get<std::uint64_t>() + 1);
      const auto size = (*item)->value.dump().size();
      if (!lines_.empty() && bytes_ + size > kBytesAtOnce) {
        if (auto sent = send_part(); !sent) return sent.error();
        progress(0, std::to_string(sent_) + " lines");
      }
      bytes_ += size;
      lines_.push_back(std::move((*item)->value));
      places_.push_back((*item)->where);
    }
    if (auto sent = send_part(); !sent) return sent.error();
    const auto patience = command_.timeout_given ? command_.timeout : std::chrono::hours(1);
    const auto stored = ask(client_, {"import-all", arguments({{"lines", sent_}}), true}, patience);
    if (!stored) return stored.error();
    out.erase("checksums");
    if (stored->is_object()) out.update(*stored);
    return out;
  }

 private:
  Json arguments(Json more) const {
    more.update({{"name", name_}, {"unknown_fields", command_.has("unknown-fields")}});
    return more;
  }

  Result<void> send_part() {
    const auto part = arguments({{"first", sent_}, {"lines", std::exchange(lines_, Json::array())}});
    const auto mistake = ask(client_, {"import-part", part, true}, command_.timeout);
    if (!mistake) return mistake.error();
    if (!mistake->is_null()) return error_at(places_.at(mistake->value("index", 0U)), *mistake);
    sent_ += std::exchange(places_, {}).size();
    bytes_ = 0;
    return {};
  }

  Client& client_;
  const Command& command_;
  const std::uint64_t name_ = static_cast<std::uint64_t>(wall_us());
  Json lines_ = Json::array();
  std::vector<std::string> places_{};
  std::size_t bytes_ = 0;
  std::uint64_t sent_ = 0;
};

Result<Json> import_children(Client& client, const Json& records, const std::vector<std::string>& places,
                             const Command& command, const Progress& progress) {
  if (auto good = check_records(client, records, places, command); !good) return good.error();
  Json out{{"children", Json::array()}};
  for (std::size_t at = 0, end = 0; at < records.size(); at = end) {
    end = end_of_part(records, at);
    const auto part = import_some(client, part_of(records, at, end), command.timeout);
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
    progress(static_cast<double>(end) / static_cast<double>(records.size()),
             std::to_string(end) + " children");
  }
  return out;
}

/// False: the id is no entity's.
Result<bool> reset_entity(Client& client, const std::string& id, std::chrono::milliseconds timeout) {
  if (id.find('/') == std::string::npos) return false;
  const auto child = ask(client, {"lookup", {{"id", id}}}, timeout);
  if (child && !child->contains("entity")) return false;
  const auto erase = [&](const Json& args) {
    auto erased = ask(client, {"reset-entity", args, true}, timeout);
    if (!erased) return erased;
    const auto restarted = ask(client, {"restart", {{"ids", {id}}}}, timeout);  // ends a quarantine
    return !restarted && restarted.error().code == ErrorCode::no_such_child ? erased : restarted;
  };
  auto done = erase({{"id", id}});
  if (!done && (done.error().code == ErrorCode::already_started || done.error().code == ErrorCode::moved)) {
    const Json entity{{"ids", {id}}, {"timeout_ms", timeout.count()}};
    done = ask(client, {"erase", entity}, timeout);
    if (!done && assembly::lacks_erase(done.error().message)) done = ask(client, {"stop", entity}, timeout);
    // A workflow whose journal is damaged.
    if ((!done || done->contains("code")) && erase({{"id", id}, {"cannot_stop", true}})) return true;
  }
  return done ? Result<bool>(true) : done.error();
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

Result<Json> run_import(const Command& command, const LookOptions& options, const Progress& progress) {
  const auto path = command.words.empty() ? "-" : command.words[0];
  const auto text = read_all(path);
  if (!text) return text.error();
  const JsonItems items(path == "-" ? "standard input" : path, *text);
  std::vector<std::string> places;
  const auto records = children_in(items, places);
  if (!records) return records.error();
  if (records->is_array() && records->empty())
    return Error{ErrorCode::invalid, path + ": there are no records"};
  auto client = connect_to(options.endpoints, command.timeout, options.security, true);
  if (!client) return client.error();
  auto out = records->is_null() ? WholeImport(*client, command).run(items, progress)
                                : import_children(*client, *records, places, command, progress);
  if (!out || (out->contains("code") && out->at("children").size() < places.size())) return out;
  const auto is_in = [](const Json& child) { return !child.contains("code"); };
  const auto& children = out->at("children");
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
    const auto was_entity = reset_entity(*client, id, command.timeout);
    if (!was_entity.ok()) return was_entity.error();
    if (*was_entity) continue;
    const auto child = ask(*client, {"lookup", {{"id", id}}}, command.timeout);
    if (!child) return child.error();
    if (auto done = ask(*client, {"reset", {{"id", id}}, true}, command.timeout); !done) return done.error();
    if (child->value("failure", "").starts_with(protocol::kQuarantined))  // `ensure` would not start it
      if (auto done = ask(*client, {"restart", {{"ids", {id}}}}, command.timeout); !done) return done.error();
    specs.push_back(child->value("spec", Json::object()));
    progress(0, id);
  }
  if (specs.empty()) return Json{{"children", specs}};
  for (const auto& spec : specs)
    if (auto ended = await_end_of_old_worker(*client, spec.at("id"), command.timeout); !ended)
      return ended.error();
  return ask(*client,
             {"start", {{"specs", specs}, {"ensure", true}, {"timeout_ms", command.timeout.count()}}},
             command.timeout);
}

}  // namespace processhub::hubctl
