// The verbs that look inside: at one child, and at the messages that the worker types take.
#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"
#include "tools/hubctl/ask/child_inspection.hpp"
#include "tools/hubctl/forms/tables.hpp"
#include "tools/hubctl/verbs/verbs.hpp"

namespace processhub::hubctl {

namespace {

std::string due_in(std::int64_t ms) { return ms < 0 ? short_time(-ms) + " ago" : "in " + short_time(ms); }

void print_schedule(std::ostream& out, const Json& inside) {
  const auto timers = inside.value("timers", Json::array());
  const auto reminders = inside.value("reminders", Json::array());
  if (timers.empty() && reminders.empty()) return;
  TextTable table({"KIND", "NAME", "MESSAGE", "DUE"});
  for (const auto& timer : timers)
    table.add({"timer", to_line(timer.at("timer")), "", due_in(timer.value("due_in_ms", std::int64_t{0}))});
  for (const auto& one : reminders)
    table.add({"reminder", shown_text(one.value("name", "")), shown_text(one.value("message", "")),
               due_in((one.value("due_us", std::int64_t{0}) - wall_us()) / 1'000)});
  table.print(out << '\n');
}

void print_subscriptions(std::ostream& out, const Json& inside) {
  const auto patterns = inside.value("subscriptions", Json::array());
  const auto durable = inside.value("durable_subscriptions", Json::array());
  if (patterns.empty() && durable.empty()) return;
  TextTable table({"SUBSCRIPTION", "MESSAGE", "DURABLE"});
  for (const auto& pattern : patterns) table.add({shown_text(pattern.get<std::string>()), "any", "no"});
  for (const auto& one : durable)
    table.add({shown_text(one.value("topic", "")), shown_text(one.value("message", "")), "yes"});
  table.print(out << '\n');
}

/// The first table shows a single one, unless another handler is running.
void print_waiting_handlers(std::ostream& out, const Json& inside) {
  const auto count = inside.value("waiting_handlers", std::size_t{0});
  if (count <= (inside.contains("running") ? 0U : 1U)) return;
  TextTable table({"WAITING HANDLER", "FOR"});
  for (const auto& one : inside.at("waiting"))
    table.add({shown_text(one.value("message", "")), short_time(one.value("ms", std::uint64_t{0}))});
  table.print(out << '\n');
  if (const auto shown = inside.at("waiting").size(); count > shown)
    out << "and " << count - shown << " more\n";
}

std::optional<std::int64_t> ms_at(const Json& record, const char* key) {
  const auto time = record.value(key, Json());
  return time.is_number() ? std::optional(time.get<std::int64_t>() / 1'000) : std::nullopt;
}

std::vector<std::string> step_row(const Json& step) {
  const auto now = wall_us() / 1'000;
  const auto began = ms_at(step, "began_us").value_or(now);
  const auto ended = ms_at(step, "ended_us");
  const auto due = ms_at(step, "due_us");
  const auto failures = step.value("failures", 0);
  const auto took = ended ? short_time(std::max<std::int64_t>(*ended - began, 0))
                    : due ? "open, due " + due_in(*due - now)
                          : "open";
  return {to_line(step.value("position", Json())),
          shown_text(step.value("name", "")),
          shown_text(step.value("kind", "") +
                     (step.value("peer", "").empty() ? "" : " " + step.value("peer", ""))),
          due_in(began - now - 1),
          took,
          failures == 0 ? "" : std::to_string(failures),
          shown_text(step.value("error", ""))};
}

void print_workflow(std::ostream& out, const Json& inside) {
  if (inside.contains("workflow_error"))
    out << "\nno steps: " << shown_text(inside.value("workflow_error", "")) << '\n';
  if (!inside.contains("workflow")) return;
  const auto& workflow = inside.at("workflow");
  out << "\nThe workflow is " << shown_text(workflow.value("status", ""));
  if (const auto version = workflow.value("version", 0); version != 0) out << ", in version " << version;
  if (const auto text = workflow.value("status_text", ""); !text.empty())
    out << " (" << shown_text(text) << ')';
  if (const auto kept = workflow.value("kept_signals", 0); kept != 0) out << "; signals that wait: " << kept;
  if (workflow.value("is_cancel_pending", false))
    out << "; its next sleep, receive or cancellable step will be cancelled";
  if (const auto error = workflow.value("error", ""); !error.empty()) out << ": " << shown_text(error);
  out << '\n';
  TextTable table({"STEP", "NAME", "KIND", "BEGAN", "TOOK", "FAILURES", "ERROR"});
  for (const auto& step : workflow.at("steps")) table.add(step_row(step));
  if (!workflow.at("steps").empty()) table.print(out << '\n');
}

void print_inside(std::ostream& out, const Json& inside, const Command& /*command*/) {
  std::string running;
  if (inside.contains("running")) {
    const auto& code = inside.at("running");
    running = code.value("place", "") +
              (code.contains("message") ? " of '" + code.value("message", "") + "'" : "") + " for " +
              short_time(code.value("ms", std::uint64_t{0}));
  } else if (inside.contains("waiting")) {
    const auto& oldest = inside.at("waiting").at(0);
    running = "'" + oldest.value("message", "") + "' for " + short_time(oldest.value("ms", std::uint64_t{0}));
  }
  TextTable table({"ID", "TYPE", "NODE", "ACTIVITY", "MAILBOX", "RUNNING"});
  table.add({shown_text(inside.value("id", "")), shown_text(inside.value("type", "")),
             shown_text(inside.value("node", "")), shown_text(inside.value("activity", "")),
             std::to_string(inside.value("mailbox", 0)), shown_text(running)});
  table.print(out);
  print_waiting_handlers(out, inside);
  print_workflow(out, inside);
  print_schedule(out, inside);
  print_subscriptions(out, inside);
  if (inside.contains("state_error"))
    out << "\nno state: " << shown_text(inside.value("state_error", "")) << '\n';
  for (const char* key : {"state", "state_hex"})
    if (inside.contains(key))
      print_value(out << (inside.value("state_from", "") == "store" ? "\nSTORED STATE\n" : "\nSTATE\n"),
                  inside.at(key));
}

/// A JSON schema in one line: "{by: integer, tags: [string]}".
std::string outline(const Json& schema) {
  if (!schema.is_object()) return "any";
  const auto join = [&](const char* key, const char* between, auto show) {
    std::string text;
    for (const auto& item : schema.at(key).items())
      text += (text.empty() ? "" : between) + show(item.key(), item.value());
    return text;
  };
  const auto of_value = [](const std::string&, const Json& part) { return outline(part); };
  if (schema.contains("properties"))
    return "{" +
           join("properties", ", ",
                [](const std::string& name, const Json& part) { return name + ": " + outline(part); }) +
           "}";
  if (schema.contains("enum"))
    return join("enum", " | ", [](const std::string&, const Json& name) { return to_line(name); });
  if (schema.contains("anyOf")) return join("anyOf", " | ", of_value);
  if (schema.contains("prefixItems")) return "(" + join("prefixItems", ", ", of_value) + ")";
  if (schema.contains("items")) return "[" + outline(schema.at("items")) + "]";
  if (schema.contains("additionalProperties"))
    return "{*: " + outline(schema.at("additionalProperties")) + "}";
  for (const char* key : {"type", "title", "const"})
    if (schema.contains(key))
      return schema.at(key).is_string() ? schema.value(key, "") : to_line(schema.at(key));
  return "any";
}

void print_types(std::ostream& out, const Json& types, const Command& /*command*/) {
  for (const auto& type : types) {
    out << shown_text(type.value("type", ""))
        << (type.contains("workflow_version")
                ? " (workflow, version " + to_line(type["workflow_version"]) + ")\n"
            : type.value("entity", false) ? " (entity)\n"
                                          : "\n");
    for (const auto& message : type.at("messages"))
      out << "  "
          << shown_text(message.value("name", "") + " " + outline(message.at("schema")) + " -> " +
                        outline(message.at("answer")))
          << '\n';
    if (type.value("takes_any_message", false)) out << "  and any other message\n";
  }
}

Result<Json> run_types(const Command& command, const LookOptions& options, const Progress& /*progress*/) {
  auto types = ask_one(options.endpoints, {"types"}, options.patience, options.security);
  if (!types || command.words.empty()) return types;
  for (const auto& type : *types)
    if (type.value("type", "") == command.words[0]) return Json::array({type});
  return {ErrorCode::invalid, "types: this node has no type '" + shortened(command.words[0]) + "'; it has: " +
                                  listed(*types, [](const Json& type) { return type.value("type", ""); })};
}

Result<Json> run_inspect(const Command& command, const LookOptions& options, const Progress& /*progress*/) {
  return inspect_child(options, command.words[0]);
}

}  // namespace

std::vector<Verb> inspect_verbs() {
  return {{{"inspect",
            "ID",
            "shows a child's state, mailbox, timers and subscriptions, or a workflow's steps",
            1,
            1,
            {},
            {"inspect till"}},
           nullptr,
           print_inside,
           nullptr,
           run_inspect},
          {{"types",
            "[TYPE]",
            "lists the worker types with their messages and answers",
            0,
            1,
            {},
            {"types counter"}},
           nullptr,
           print_types,
           nullptr,
           run_types}};
}

}  // namespace processhub::hubctl
