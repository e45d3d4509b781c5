// hubctl import and reset: they change what the store has.
#include <algorithm>
#include <chrono>
#include <functional>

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

struct ImportContents {
  std::size_t lines = 0;
  bool only_plain_children = true;
};

/// All lines are read before the first is sent, so that a mistake in the last line changes nothing.
Result<ImportContents> survey_import(JsonItems& items) {
  for (ImportContents contents;; ++contents.lines) {
    const auto item = next_line(items);
    if (!item) return item.error();
    if (!*item) return contents;
    if (std::string_view(kind_of((*item)->value)) != "children" || (*item)->value.contains("tables"))
      contents.only_plain_children = false;
  }
}

/// The lines that go in one message.
struct ImportPart {
  Json lines = Json::array();
  std::vector<std::string> places{};  ///< their files and lines
};

/// Reads the file from its begin, in parts of at most `most_lines`. A large line goes alone.
Result<void> read_parts(JsonItems& items, std::size_t most_lines,
                        const std::function<Result<void>(const ImportPart&)>& take) {
  items.rewind();
  ImportPart part;
  for (std::size_t bytes = 0;;) {
    auto item = next_line(items);
    if (!item) return item.error();
    if (!*item) return part.lines.empty() ? Result<void>() : take(part);
    const auto size = (*item)->value.dump().size();
    if (!part.lines.empty() && (part.lines.size() == most_lines || bytes + size > kBytesAtOnce)) {
      if (auto taken = take(std::exchange(part, {})); !taken) return taken;
      bytes = 0;
    }
    bytes += size;
    part.lines.push_back(std::move((*item)->value));
    part.places.push_back(std::move((*item)->where));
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

/// The node reads all records as it would for the import.
Result<void> check_records(Client& client, JsonItems& items, const Command& command) {
  return read_parts(items, kAtOnce, [&](const ImportPart& part) -> Result<void> {
    const Json arguments{{"children", part.lines}, {"unknown_fields", command.has("unknown-fields")}};
    const auto mistake = ask(client, {"check-import", arguments, true}, command.timeout);
    if (!mistake && mistake.error().message.starts_with("there is no verb")) return {};  // release 0.1
    if (!mistake) return mistake.error();
    if (!mistake->is_null()) return error_at(part.places.at(mistake->value("index", 0U)), *mistake);
    return {};
  });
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

  Result<Json> run(JsonItems& items, const Progress& progress) {
    Json out{{"children", Json::array()}, {"entities", 0}, {"entries", 0}, {"messages", 0}};
    const auto read = read_parts(items, SIZE_MAX, [&](const ImportPart& part) {
      for (const auto& line : part.lines) {
        auto& count = out[kind_of(line)];
        count.is_array() ? count.push_back({{"id", line["id"]}})
                         : static_cast<void>(count = count.is_null() ? 1 : count.get<std::uint64_t>() + 1);
      }
      if (sent_ > 0) progress(0, std::to_string(sent_) + " lines");
      return send(part);
    });
    if (!read) return read.error();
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

  Result<void> send(const ImportPart& part) {
    const auto mistake =
        ask(client_, {"import-part", arguments({{"first", sent_}, {"lines", part.lines}}), true},
            command_.timeout);
    if (!mistake) return mistake.error();
    if (!mistake->is_null()) return error_at(part.places.at(mistake->value("index", 0U)), *mistake);
    sent_ += part.lines.size();
    return {};
  }

  Client& client_;
  const Command& command_;
  const std::uint64_t name_ = static_cast<std::uint64_t>(wall_us());
  std::uint64_t sent_ = 0;
};

Result<Json> import_children(Client& client, JsonItems& items, std::size_t count, const Command& command,
                             const Progress& progress) {
  if (auto good = check_records(client, items, command); !good) return good.error();
  Json out{{"children", Json::array()}};
  std::size_t sent = 0;
  const auto done = read_parts(items, kAtOnce, [&](const ImportPart& part) -> Result<void> {
    const auto answer = import_some(client, part.lines, command.timeout);
    if (!answer) return answer.error();
    for (const auto& child : answer->value("children", Json::array())) out["children"].push_back(child);
    if (answer->contains("code") && !out.contains("code")) {
      out["code"] = (*answer)["code"];
      out["error"] = (*answer)["error"];
    }
    sent += part.lines.size();
    progress(static_cast<double>(sent) / static_cast<double>(count), std::to_string(sent) + " children");
    return {};
  });
  if (!done && sent == 0) return done.error();
  if (!done)  // the answer shows how far the import came
    out.update({{"code", to_string(done.error().code)}, {"error", done.error().message}});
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
  auto file = InputFile::open(command.words.empty() ? "-" : command.words[0]);
  if (!file) return file.error();
  JsonItems items(std::move(*file));
  const auto contents = survey_import(items);
  if (!contents) return contents.error();
  if (contents->lines == 0) return Error{ErrorCode::invalid, items.name() + ": there are no records"};
  auto client = connect_to(options.endpoints, command.timeout, options.security, true);
  if (!client) return client.error();
  auto out = contents->only_plain_children
                 ? import_children(*client, items, contents->lines, command, progress)
                 : WholeImport(*client, command).run(items, progress);
  if (!out || (out->contains("code") && out->at("children").size() < contents->lines)) return out;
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
