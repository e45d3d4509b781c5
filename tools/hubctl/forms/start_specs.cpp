#include "tools/hubctl/forms/start_specs.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <iostream>
#include <iterator>
#include <sstream>
#include <stdexcept>
#include <string>

#include <processhub/child.hpp>

#include "core/api/executor_choice.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/text.hpp"
#include "core/config/forms/values.hpp"
#include "tools/hubctl/forms/json_input.hpp"

namespace processhub::hubctl {

namespace {

constexpr std::uint64_t kMostChildren = 10'000'000;

enum class Kind : std::uint8_t { text, texts, number, duration, object, flag, any };

struct Field {
  std::string_view name;
  Kind kind;
  std::string_view wanted;
};

constexpr std::array<Field, 17> kFields{
    {{"id", Kind::text, "a string"},
     {"type", Kind::text, "a string"},
     {"tag", Kind::text, "a string"},
     {"args", Kind::any, "any JSON"},
     {"restart", Kind::text, "permanent, transient or temporary"},
     {"executor", Kind::text, "pooled, dedicated or process"},
     {"metadata", Kind::object, "an object of strings"},
     {"max_restarts", Kind::number, "a whole number"},
     {"max_seconds", Kind::duration, "milliseconds or a time like \"5s\""},
     {"shutdown_timeout", Kind::duration, "milliseconds or a time like \"5s\""},
     {"passivate_after", Kind::duration, "milliseconds or a time like \"5s\""},
     {"requires_role", Kind::text, "a string"},
     {"nodes", Kind::texts, "a list of strings"},
     {"parent", Kind::text, "a string"},
     {"crashes_with_parent", Kind::flag, "true or false"},
     {"quiet", Kind::flag, "true or false"},
     {"durable", Kind::flag, "true or false"}}};

bool is_object_of_strings(const Json& value) {
  if (!value.is_object()) return false;
  for (const auto& item : value) {
    if (!item.is_string()) return false;
  }
  return true;
}

/// As a node's file has it, or as all options of this program: seconds without a unit.
Result<std::chrono::milliseconds> time_of(const std::string& text) {
  auto time = parse_duration(text);
  if (const auto as_in_files = config::parse_duration(text); !time && as_in_files) return as_in_files;
  return time;
}

bool fits(Json& value, Kind kind) {
  switch (kind) {
    case Kind::text:
      return value.is_string();
    case Kind::number:
      return value.is_number_unsigned();
    case Kind::object:
      return is_object_of_strings(value);
    case Kind::texts:
      return value.is_array() &&
             std::all_of(value.begin(), value.end(), [](const Json& v) { return v.is_string(); });
    case Kind::flag:
      return value.is_boolean();
    case Kind::any:
      return true;
    case Kind::duration:
      break;
  }
  if (value.is_number_unsigned()) return true;
  if (!value.is_string()) return false;
  auto time = time_of(value.get<std::string>());
  if (time) value = time->count();
  return time.ok();
}

/// `text` must be the name of one of `known`.
template <class Enum>
bool names_one_of(const std::string& text, std::initializer_list<Enum> known) {
  return std::any_of(known.begin(), known.end(), [&](Enum e) { return to_string(e) == text; });
}

/// What a node would refuse for sure is refused here, before anything is sent.
Result<void> check_values(const Json& spec, const std::string& where) {
  const auto text = [&](const char* name) { return spec.value(name, std::string()); };
  const auto wrong = [&](const char* name, const char* wanted) {
    return Result<void>(ErrorCode::invalid,
                        where + ": " + name + " is '" + text(name) + "'; it may be " + wanted);
  };
  using enum Restart;
  using enum Executor;
  if (spec.contains("restart") && !names_one_of(text("restart"), {permanent, transient, temporary}))
    return wrong("restart", "permanent, transient or temporary");
  if (spec.contains("executor") && !names_one_of(text("executor"), {pooled, dedicated, process}))
    return wrong("executor", "pooled, dedicated or process");
  if (text("requires_role").find(',') != std::string::npos) return wrong("requires_role", "one role only");
  ChildSpec known{.id = text("id"), .type = text("type"), .tag = text("tag"), .parent = text("parent")};
  known.crashes_with_parent = spec.value("crashes_with_parent", false);
  known.durable = spec.value("durable", false);
  if (text("restart") == to_string(temporary)) known.restart = temporary;
  const auto valid = validate(known);
  if (!valid) return {valid.error().code, where + ": " + valid.error().message};
  return {};
}

/// Checks names, kinds and what is known of values. Times become milliseconds.
Result<void> check_spec(Json& spec, const std::string& where) {
  if (!spec.is_object()) return {ErrorCode::invalid, where + ": a spec is a JSON object"};
  for (auto item = spec.begin(); item != spec.end(); ++item) {
    const Field* field = nullptr;
    for (const auto& f : kFields) {
      if (f.name == item.key()) field = &f;
    }
    if (field == nullptr)
      return {ErrorCode::invalid, where + ": unknown key '" + shortened(item.key()) + "'"};
    if (!fits(item.value(), field->kind)) {
      return {ErrorCode::invalid, where + ": " + item.key() + " must be " + std::string(field->wanted)};
    }
  }
  for (const auto* required : {"id", "type"}) {
    if (!spec.contains(required)) return {ErrorCode::invalid, where + ": '" + required + "' is missing"};
  }
  return check_values(spec, where);
}

Result<std::optional<Json>> next_checked(JsonItems& items) {
  auto item = items.next();
  if (!item) return item.error();
  if (!*item) return std::optional<Json>();
  if (auto good = check_spec((*item)->value, (*item)->where); !good) return good.error();
  return std::optional(std::move((*item)->value));
}

/// The file is read twice, so that a mistake in its last line starts nothing.
Result<Specs> specs_from_file(const std::string& path) {
  auto file = InputFile::open(path);
  if (!file) return file.error();
  JsonItems items(std::move(*file));
  std::size_t count = 0;
  for (;; ++count) {
    const auto spec = next_checked(items);
    if (!spec) return spec.error();
    if (!*spec) break;
    if (count == kMostChildren)
      return {ErrorCode::invalid,
              items.name() + ": there are more than " + std::to_string(kMostChildren) + " specs"};
  }
  if (count == 0) return {ErrorCode::invalid, items.name() + ":1: there are no specs"};
  items.rewind();
  return Specs{count, [items]() mutable {
                 auto spec = next_checked(items);
                 if (!spec) throw std::runtime_error(spec.error().message);  // the file has changed
                 return std::move(*spec);
               }};
}

std::vector<std::string> split_at_commas(const std::string& text) {
  std::vector<std::string> words;
  std::istringstream in(text);
  for (std::string word; std::getline(in, word, ',');) words.push_back(word);
  return words;
}

/// What --type, --args and the like say, without the id.
Result<Json> spec_from_options(const Command& command) {
  auto spec = Json::object();
  for (const auto* name : {"type", "tag", "restart", "executor", "parent"}) {
    if (command.has(name)) spec[name] = command.get(name);
  }
  if (command.has("crashes-with-parent")) spec["crashes_with_parent"] = true;
  if (command.has("quiet")) spec["quiet"] = true;
  if (command.has("durable")) spec["durable"] = true;
  if (command.has("requires-role")) spec["requires_role"] = command.get("requires-role");
  if (command.has("nodes")) spec["nodes"] = split_at_commas(command.get("nodes"));
  if (command.has("passivate-after")) {
    const auto time = time_of(command.get("passivate-after"));
    if (!time) return {ErrorCode::invalid, "--passivate-after: " + time.error().message};
    spec["passivate_after"] = time->count();
  }
  if (!command.has("args")) return spec;
  auto args = parse_json(command.get("args"), "--args", kMostLevelsOfArgs);
  if (!args) return args.error();
  spec["args"] = std::move(*args);
  return spec;
}

Result<void> check_start_usage(const Command& command) {
  auto wrong = [&command](const char* text) {
    return Result<void>(ErrorCode::invalid, command.verb + ": " + text);
  };
  if (command.has("file")) {
    for (const auto* other : {"type", "args", "tag", "count", "restart", "executor", "requires-role", "nodes",
                              "passivate-after", "parent", "crashes-with-parent", "durable", "quiet"}) {
      if (command.has(other))
        return {ErrorCode::invalid, command.verb + ": --file and --" + other + " exclude each other"};
    }
    return command.words.empty() ? Result<void>() : wrong("--file and an ID exclude each other");
  }
  if (command.words.empty()) return wrong("an ID (or PREFIX with --count), or --file, is needed");
  if (!command.has("type")) return wrong("--type is needed");
  return {};
}

}  // namespace

Result<Specs> specs_of(const Command& command) {
  if (auto usage = check_start_usage(command); !usage) return usage.error();
  if (command.has("file")) return specs_from_file(command.get("file"));

  auto spec = spec_from_options(command);
  if (!spec) return spec.error();
  const auto count = parse_number(command.get("count", "1"), "--count", kMostChildren);
  if (!count) return count.error();
  if (*count == 0) return {ErrorCode::invalid, "--count must be at least 1"};
  const auto nth = [kind = std::move(*spec), id = command.words.front(),
                    numbered = command.has("count")](std::uint64_t n) {
    auto one = kind;
    one["id"] = numbered ? id + "-" + std::to_string(n) : id;
    return one;
  };
  if (auto good = check_values(nth(*count - 1), "start"); !good) return good.error();  // the longest id
  return Specs{*count, [nth, end = *count, n = std::uint64_t{0}]() mutable {
                 return n < end ? std::optional(nth(n++)) : std::nullopt;
               }};
}

}  // namespace processhub::hubctl
