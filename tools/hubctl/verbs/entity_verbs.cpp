// The verbs for entities, sent messages, and the format of the store.
#include <algorithm>
#include <iostream>

#include "core/base/text/shown_text.hpp"
#include "tools/hubctl/ask/large_requests.hpp"
#include "tools/hubctl/forms/printers.hpp"
#include "tools/hubctl/verbs/verbs.hpp"
#include "tools/hubctl/verbs/view_verbs.hpp"

namespace processhub::hubctl {

namespace {

using Cells = std::vector<std::string>;

Result<Client> connect(const Command& command, const LookOptions& options) {
  return connect_to(options.endpoints, command.timeout, options.security, true);
}

/// `now`: by the store's clock, as the times in the row are.
std::string age_of(const Json& row, const char* time, std::int64_t now) {
  return short_time(std::max<std::int64_t>(0, (now - row.value(time, std::int64_t{0})) / 1'000));
}

std::string due_of(const Json& row, std::int64_t now) {
  return row.contains("due_us")
             ? short_time(std::max<std::int64_t>(0, (row.value("due_us", now) - now) / 1'000))
             : "-";
}

std::string contents_of(const Json& row, const std::string& name) {
  if (row.contains("damaged")) return "damaged";
  return shown_text(row.contains(name) ? to_line(row[name]) : row.value(name + "_hex", "-"));
}

/// Removes from a page what is not wanted, and its "next" if nothing more is.
using Narrow = void (*)(Json& page, const Command& command);

/// Prints the list that has the name of the verb, while it comes.
Result<Json> print_pages(Client& client, const Command& command, const Question& question, Cells head,
                         const std::function<Cells(const Json& row, std::int64_t now)>& cells_of,
                         Narrow narrow = nullptr) {
  ListPrinter as_json(std::cout, command);
  TextTable table(std::move(head));
  const auto read = read_pages(client, question, command.timeout, [&](Json page) -> Result<Json> {
    if (narrow != nullptr) narrow(page, command);
    if (command.json) {
      as_json.add(page.at(question.verb));
    } else {
      for (const auto& row : page.at(question.verb))
        table.add(cells_of(row, page.value("now_us", wall_us())));
      table.print(std::cout);
    }
    if (!std::cout.flush()) return Error{ErrorCode::system, "cannot write the answer"};
    return page.value("next", Json());
  });
  if (!read) return read.error();
  if (command.json) as_json.end();
  return Json();
}

Result<Json> run_entities(const Command& command, const LookOptions& options, const Progress& /*progress*/) {
  const auto& type = command.words[0];
  if (type.empty() || type.find('/') != std::string::npos)
    return {ErrorCode::invalid, "entities: give only the type, and the start of the keys with --prefix"};
  if (command.has("where") || command.has("view")) return list_views(command, options);
  Question question{"entities", {{"prefix", type + '/' + command.get("prefix")}}, true};
  Cells head{"ID", "ACTIVE ON", "REVISION", "SAVED"};
  const bool with_state = command.has("state");
  if (with_state) question.args["contents"] = true, head.emplace_back("STATE");
  auto client = connect(command, options);
  if (!client) return client.error();
  return print_pages(*client, command, question, std::move(head), [&](const Json& row, std::int64_t now) {
    Cells cells{shown_text(row.value("id", "")), shown_text(row.value("node", "-")),
                to_line(row.value("revision", Json())), age_of(row, "saved_us", now) + " ago"};
    if (with_state) cells.push_back(contents_of(row, "state"));
    return cells;
  });
}

/// The messages of one receiver stand together, so its list begins and ends there.
Question messages_question(Client& client, const Command& command, bool dead) {
  Question question{"messages", {{"dead", dead}, {"after", command.get("to")}}, true};
  if (dead) return question;
  // A node of 0.2 refuses this argument.
  const auto probe = ask(client, {"messages", {{"delayed", true}, {"most", 1}}, true}, command.timeout);
  if (probe || probe.error().code != ErrorCode::invalid) question.args["delayed"] = true;
  return question;
}

void select_messages(Json& page, const Command& command) {
  auto selected = Json::array();
  bool is_past = false;
  for (auto& row : page.at("messages")) {
    const auto to = row.value("to", "");
    is_past = command.has("to") && to != command.get("to");
    if (is_past) break;
    if (command.has("type") && !to.starts_with(command.get("type") + '/')) continue;
    if (command.has("message") && row.value("message", "") != command.get("message")) continue;
    selected.push_back(std::move(row));
  }
  page["messages"] = std::move(selected);
  if (is_past) page.erase("next");
}

Result<Json> list_messages(Client& client, const Command& command) {
  auto question = messages_question(client, command, command.has("dead"));
  Cells head{"TAG", "TO", "MESSAGE", "AGE", "DUE IN", "ATTEMPTS", "ERROR"};
  const bool with_body = command.has("body");
  if (with_body) question.args["contents"] = true, head.emplace_back("BODY");
  const auto cells_of = [&](const Json& row, std::int64_t now) {
    const auto error = row.value("error", "");
    Cells cells{shown_text(row.value("tag", "")),
                shown_text(row.value("to", "")),
                shown_text(row.value("message", "")),
                age_of(row, "sent_us", now),
                due_of(row, now),
                to_line(row.value("attempts", Json())),
                error.empty() ? "-" : shown_text(error)};
    if (with_body) cells.push_back(contents_of(row, "body"));
    return cells;
  };
  return print_pages(client, command, question, std::move(head), cells_of, [](Json& page, const Command& c) {
    select_messages(page, c);
    for (auto& row : page["messages"]) row.erase("number");  // users name a message by its tag
  });
}

/// It is asked when the messages have been counted.
constexpr const char* kDropQuestion = "Delete them permanently?";

/// The messages that a retry or drop has selected, as the arguments of its requests.
struct MessageSelection {
  std::vector<Json> parts{};
  std::size_t count = 0;
};

Result<MessageSelection> read_selection(Client& client, const Command& command, bool dead) {
  constexpr std::size_t kPart = 100;  // the node's saves wait behind a part
  MessageSelection selection;
  const auto take = [&](Json page) -> Result<Json> {
    select_messages(page, command);
    for (const auto& row : page["messages"]) {
      if (!row.contains("number"))
        return Error{ErrorCode::refused,
                     "this node is of an earlier version: ask another node, or give a TAG"};
      if (!dead && row.contains("due_us") && command.words[0] == "retry") continue;  // it keeps its time
      auto& part = selection.count++ % kPart == 0 ? selection.parts.emplace_back() : selection.parts.back();
      part["ids"].push_back(row.at("to"));
      part["tags"].push_back(row.at("tag"));
      part["numbers"].push_back(row.at("number"));
    }
    return page.value("next", Json());
  };
  const auto read = read_pages(client, messages_question(client, command, dead), command.timeout, take);
  if (!read) return read.error();
  return selection;
}

/// All are listed first. So a drop takes only what was confirmed, and a message that fails again meanwhile is
/// not retried twice.
Result<Json> resolve_selected(Client& client, const Command& command) {
  const bool drops = command.words[0] == "drop";
  const auto waiting = command.has("dead") ? Result<MessageSelection>(MessageSelection{})
                                           : read_selection(client, command, false);
  if (!waiting) return waiting.error();
  const auto dead = read_selection(client, command, true);
  if (!dead) return dead.error();
  if (drops && !command.has("yes") && dead->count + waiting->count != 0) {
    const auto yes = confirm(std::to_string(dead->count) + " dead letters and " +
                                 std::to_string(waiting->count) + " waiting messages match. " + kDropQuestion,
                             "messages drop");
    if (!yes.ok()) return yes.error();
    if (!*yes) return {ErrorCode::invalid, "nothing was dropped"};
  }
  const std::string done = drops ? "dropped" : "retried";
  std::uint64_t count = 0;
  for (const auto* selection : {&*dead, &*waiting}) {
    for (const auto& part : selection->parts) {
      const auto said = ask(client, {command.words[0] + "-messages", part, true}, command.timeout);
      if (!said)
        return {said.error().code,
                said.error().message + " (" + std::to_string(count) + " were " + done + " before)"};
      count += said->value("messages", std::uint64_t{0});
    }
  }
  const Json out{{done, count}};
  std::cout << (command.json ? to_line(out) : std::to_string(count) + " " + done) << '\n';
  return out;
}

/// An empty filter is refused, because it may be a variable that a script has not set.
Result<void> check_messages_command(const Command& command) {
  const auto& words = command.words;
  for (const std::string filter : {"to", "type", "message"})
    if (words.size() < 2 && command.has(filter) && command.get(filter).empty())
      return {ErrorCode::invalid, "messages: --" + filter + " is empty"};
  if (command.get("type").find('/') != std::string::npos)
    return {ErrorCode::invalid, "messages: --type takes only the entity type, and --to a whole id"};
  if (words.empty()) return {};
  if (words[0] != "retry" && words[0] != "drop")
    return {ErrorCode::invalid, "messages takes nothing, or retry, or drop"};
  const bool by_kind = command.has("type") || command.has("message");
  if (words.size() == 2 && by_kind)
    return {ErrorCode::invalid, "messages: --type and --message do not go with a TAG"};
  if (words.size() == 1 && !by_kind && !command.has("to") && (words[0] == "drop" || !command.has("dead")))
    return {ErrorCode::invalid, "messages " + words[0] + " needs a TAG, or --to, --type or --message"};
  return {};
}

Result<Json> run_messages(const Command& command, const LookOptions& options, const Progress& /*progress*/) {
  const auto& words = command.words;
  if (const auto good = check_messages_command(command); !good) return good.error();
  auto client = connect(command, options);
  if (!client) return client.error();
  if (words.empty()) return list_messages(*client, command);
  if (words.size() == 1) return resolve_selected(*client, command);
  Question question{"resolve-message", {{"tag", words[1]}, {"retry", words[0] == "retry"}}, true};
  if (command.has("to")) question.args["id"] = command.get("to");
  auto done = ask(*client, question, command.timeout);
  if (done && command.json) std::cout << to_line(*done) << '\n';
  return done;
}

Result<Json> upgrade_store(Client& client, const Command& command, const LookOptions& options) {
  const auto patience = command.timeout_given ? command.timeout : std::chrono::minutes(10);
  auto done = ask(client, {"store-upgrade", Json::object(), true}, patience);
  if (!done) return done;
  const auto all_know = [&]() -> Result<bool> {
    const auto look = look_at(options, {{"inspect", Json::object(), true}});
    if (!look) return look.error();
    return std::ranges::none_of(look->nodes, [&](const NodeLook& node) {
      const auto format = node.answer(0).value("/entities/store_format"_json_pointer, 0);
      return format != 0 && format < done->value("format", 0);
    });
  };
  const auto known = await(all_know, command.timeout, "the store is upgraded, but not all nodes know it yet");
  return known ? done : known.error();
}

Result<Json> purge_store(Client& client, const Command& command, const Progress& progress) {
  const auto age = parse_duration(command.get("older-than", "1h"), std::chrono::hours(24 * 30));
  if (!age) return {ErrorCode::invalid, "store: --older-than: " + age.error().message};
  for (std::uint64_t purged = 0;;) {
    const auto slice = ask(client, {"store-purge", {{"older_than_ms", age->count()}}, true}, command.timeout);
    if (!slice) return slice.error();
    purged += slice->value("tombstones", std::uint64_t{0});
    if (!slice->value("more", false)) return Json{{"tombstones", purged}};
    progress(0, std::to_string(purged) + " tombstones");
  }
}

Result<Json> run_store(const Command& command, const LookOptions& options, const Progress& progress) {
  const auto action = command.words.empty() ? std::string() : command.words[0];
  if (!command.words.empty() && action != "upgrade" && action != "purge")
    return {ErrorCode::invalid, "store takes nothing, or upgrade, or purge"};
  if (action != "purge" && command.has("older-than"))
    return {ErrorCode::invalid, "store: --older-than goes with purge"};
  auto client = connect(command, options);
  if (!client) return client.error();
  if (action == "upgrade") return upgrade_store(*client, command, options);
  if (action == "purge") return purge_store(*client, command, progress);
  const auto inside = ask(*client, {"inspect", Json::object(), true}, command.timeout);
  if (!inside) return inside.error();
  auto facts = inside->value("entities", Json::object());
  if (facts.value("store_format", 0) == 0)
    return {ErrorCode::refused,
            "this node has no store, has not reached it yet, or is of an earlier version"};
  Json out{{"format", facts["store_format"]}};
  if (facts.contains("stored"))
    out.update({{"entities", facts["stored"]},
                {"messages", facts["messages"]},
                {"dead_letters", facts["dead_letters"]}});
  if (facts.contains("delayed")) out["delayed"] = facts["delayed"];
  return out;
}

}  // namespace

std::vector<Verb> entity_verbs() {
  return {
      {.rule = {"entities",
                "TYPE",
                "lists the stored entities of a type",
                1,
                1,
                {{"prefix", "P", "only those whose key begins with P"},
                 {"state", "", "also show their state"},
                 {"view", "", "show their views instead"},
                 {"where", "FIELD=VALUE", "only views with this value; FIELD alone matches null; repeatable",
                  true}},
                {"entities counter --prefix a --state", "entities order --where status=open"}},
       .run = run_entities},
      views_verb(),
      {.rule = {"messages",
                "[retry|drop] [TAG]",
                "lists, retries or drops sent messages",
                0,
                2,
                {{"dead", "", "only dead letters; otherwise waiting and delayed messages"},
                 {"body", "", "also show their contents"},
                 {"to", "ID", "only those for this receiver"},
                 {"type", "TYPE", "only those for entities of this type"},
                 {"message", "NAME", "only those with this name"},
                 {"yes", "", "do not ask for confirmation"}},
                {"messages --dead", "messages retry --dead --type counter"}},
       .run = run_messages,
       .asks = kDropQuestion,
       .harms = [](const Command&) { return false; }},
      {.rule = {"store",
                "[upgrade|purge]",
                "shows the store, upgrades its format or purges tombstones",
                0,
                1,
                {{"older-than", "TIME", "with purge: the age of the tombstones (default: 1h)"}},
                {"store", "store upgrade"}},
       .print = [](std::ostream& out, const Json& answer, const Command&) { print_fields(out, answer); },
       .run = run_store},
  };
}

}  // namespace processhub::hubctl
