#include "core/config/child_options.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/api/executor_choice.hpp"
#include "core/config/forms/text.hpp"
#include "core/config/forms/values.hpp"

namespace processhub::config {
namespace {

/// More children than this come from a program, not from a file.
constexpr std::uint64_t kMaxCount = 1'000'000;

template <class Enum, std::size_t N>
Result<void> set_word(Enum& target, const std::array<Enum, N>& all, const std::string& text) {
  std::string words;
  for (const Enum e : all) {
    if (to_string(e) == lower_case(text)) {
      target = e;
      return {};
    }
    words += (words.empty() ? "" : " ") + std::string(to_string(e));
  }
  return expected("one of " + words, text);
}

/// As in a shell, there may be single quotes around the JSON.
Result<void> set_args(ChildSpec& spec, const std::string& text) {
  const bool quoted = text.size() > 1 && text.front() == '\'' && text.back() == '\'';
  auto bytes = parse_json_to_msgpack(quoted ? text.substr(1, text.size() - 2) : text);
  if (!bytes) return bytes.error();
  spec.args = Payload::raw(std::move(*bytes));
  return {};
}

Result<void> set_max_restarts(ChildSpec& spec, const std::string& text) {
  const auto value = parse_count(text, UINT32_MAX);
  if (!value) return value.error();
  spec.max_restarts = static_cast<std::uint32_t>(*value);
  return {};
}

template <auto Member>
Result<void> set_text(ChildSpec& spec, const std::string& text) {
  spec.*Member = text;
  return {};
}

template <auto Member>
Result<void> set_duration(ChildSpec& spec, const std::string& text) {
  const auto value = parse_duration(text);
  if (!value) return value.error();
  spec.*Member = *value;
  return {};
}

template <auto Member>
Result<void> set_flag(ChildSpec& spec, const std::string& text) {
  const auto value = parse_flag(text);
  if (!value.ok()) return value.error();
  spec.*Member = *value;
  return {};
}

template <auto Member>
std::string get_flag(const ChildSpec& spec) {
  return spec.*Member ? "true" : "";
}

Result<void> set_nodes(ChildSpec& spec, const std::string& text) {
  auto words = words_of(text);
  if (!words) return words.error();
  spec.nodes = std::move(*words);
  return {};
}

/// A child needs one; a node may have several in one line, so nobody has this one.
Result<void> set_required_role(ChildSpec& spec, const std::string& text) {
  if (text.find(',') != std::string::npos) return expected("one role", text);
  spec.requires_role = text;
  return {};
}

std::string get_nodes(const ChildSpec& spec) {
  std::string text;
  for (const auto& node : spec.nodes) text += (text.empty() ? "" : " ") + node;
  return text;
}

template <auto Member>
std::string get_text(const ChildSpec& spec) {
  return spec.*Member;
}

template <auto Member>
std::string get_word(const ChildSpec& spec) {
  return std::string(to_string(spec.*Member));
}

template <auto Member>
std::string get_duration(const ChildSpec& spec) {
  return spec.*Member ? format_duration(*(spec.*Member)) : "";
}

constexpr std::array kRestarts{Restart::permanent, Restart::transient, Restart::temporary};

Result<void> set_executor_word(ChildSpec& spec, const std::string& text) {
  auto choice = Executor::pooled;
  auto set = set_word(choice, kExecutors, text);
  if (set) set_executor(spec, choice);
  return set;
}

const std::array kChildOptions{
    ChildOption{"type", "text", "worker type, as registered by a plugin; required",
                set_text<&ChildSpec::type>, get_text<&ChildSpec::type>},
    ChildOption{kArgs, "JSON", "arguments for the constructor of the worker", set_args,
                [](const ChildSpec& s) { return msgpack_to_json(s.args.bytes()); }},
    ChildOption{"restart", "one of permanent transient temporary", "restart policy; default: permanent",
                [](ChildSpec& s, const std::string& t) { return set_word(s.restart, kRestarts, t); },
                get_word<&ChildSpec::restart>},
    ChildOption{
        "executor", "one of pooled dedicated process",
        "run on the thread pool, on a dedicated thread that may block, or in a host process; default: pooled",
        set_executor_word,
        [](const ChildSpec& s) { return std::string(to_string(executor_choice(s.executor, s.hosted))); }},
    ChildOption{"tag", "text", "group name for lookups, broadcasts and stops", set_text<&ChildSpec::tag>,
                get_text<&ChildSpec::tag>},
    ChildOption{"max_restarts", "count", "crashes allowed within max_seconds; default: the hub's",
                set_max_restarts,
                [](const ChildSpec& s) { return s.max_restarts ? std::to_string(*s.max_restarts) : ""; }},
    ChildOption{"max_seconds", "ms, s, m or h", "time window of max_restarts; default: the hub's",
                set_duration<&ChildSpec::max_seconds>, get_duration<&ChildSpec::max_seconds>},
    ChildOption{"shutdown_timeout", "ms, s, m or h",
                "how long the worker may take to stop; default: the hub's",
                set_duration<&ChildSpec::shutdown_timeout>, get_duration<&ChildSpec::shutdown_timeout>},
    ChildOption{"passivate_after", "ms, s, m or h",
                "passivate the worker when it has been idle this long; default: never",
                set_duration<&ChildSpec::passivate_after>, get_duration<&ChildSpec::passivate_after>},
    ChildOption{"parent", "text", "id of the parent; stopping the parent stops this child first",
                set_text<&ChildSpec::parent>, get_text<&ChildSpec::parent>},
    ChildOption{"crashes_with_parent", "true or false",
                "stop this child when its parent crashes or loses its node",
                set_flag<&ChildSpec::crashes_with_parent>, get_flag<&ChildSpec::crashes_with_parent>},
    ChildOption{"durable", "true or false", "save the state in the store before each answer",
                set_flag<&ChildSpec::durable>, get_flag<&ChildSpec::durable>},
    ChildOption{"quiet", "true or false", "do not log the start", set_flag<&ChildSpec::quiet>,
                get_flag<&ChildSpec::quiet>},
    ChildOption{"requires_role", "text", "run only on nodes with this role", set_required_role,
                get_text<&ChildSpec::requires_role>},
    ChildOption{"nodes", "names, separated by spaces or commas",
                "nodes that run the child, with distribution = guided", set_nodes, get_nodes},
};

}  // namespace

std::span<const ChildOption> child_options() { return kChildOptions; }

AllowedKeys child_keys(bool with_count) {
  AllowedKeys keys;
  for (const auto& option : kChildOptions) keys.single.emplace_back(option.name);
  keys.single.push_back(std::string(kMetadataPrefix) + "*");
  if (with_count) keys.single.emplace_back(kCount);
  keys.to_the_letter = {std::string(kArgs), std::string(kMetadataPrefix) + "*"};
  return keys;
}

Result<ChildSpec> make_child(std::string id, const std::vector<Setting>& settings) {
  ChildSpec spec;
  spec.id = std::move(id);
  for (const auto& setting : settings) {
    if (setting.key == kCount) continue;
    if (setting.key.starts_with(kMetadataPrefix)) {
      spec.metadata[setting.key.substr(kMetadataPrefix.size())] = setting.value;
      continue;
    }
    const auto* option = std::find_if(kChildOptions.begin(), kChildOptions.end(),
                                      [&](const ChildOption& o) { return o.name == setting.key; });
    if (auto ok = option->set(spec, setting.value); !ok) {
      return {ok.error().code, setting.where + ": " + ok.error().message};
    }
  }
  return spec;
}

Result<std::size_t> child_count(const std::vector<Setting>& settings) {
  const auto at =
      std::find_if(settings.begin(), settings.end(), [](const Setting& s) { return s.key == kCount; });
  if (at == settings.end()) return {ErrorCode::invalid, "count is missing: set it to the number of children"};
  const auto count = parse_count(at->value, kMaxCount);
  if (!count) return {ErrorCode::invalid, at->where + ": " + count.error().message};
  return static_cast<std::size_t>(*count);
}

}  // namespace processhub::config
