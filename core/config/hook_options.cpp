#include "core/config/hook_options.hpp"

#include <algorithm>
#include <utility>

#include "core/config/forms/values.hpp"
#include "processhub/hooks.hpp"

namespace processhub::config {
namespace {

constexpr std::uint64_t kMaxPriority = 1'000'000;

/// What is wrong with the name of an event; empty if nothing is.
std::string event_problem(const std::string& event) {
  auto known = hook_names();
  for (auto& name : typed_hook_names()) known.push_back(std::move(name));
  known.emplace_back(kAlterHook);
  known.emplace_back(kStartingHook);
  if (std::find(known.begin(), known.end(), event) != known.end()) return {};
  return expected("the name of a hook", event).message + suggestion(event, known);
}

Result<void> set(HookChoice& hook, const Setting& setting) {
  if (setting.key == kHookFunction) {
    hook.function = setting.value;
  } else if (setting.key == kHookEvent) {
    const auto events = words_of(setting.value);
    if (!events) return events.error();
    for (const auto& event : *events) {
      if (auto text = event_problem(event); !text.empty()) return {ErrorCode::invalid, text};
      hook.events.push_back(event);
    }
  } else {
    const auto priority = parse_count(setting.value, kMaxPriority);
    if (!priority) return priority.error();
    hook.priority = static_cast<int>(*priority);
  }
  return {};
}

}  // namespace

AllowedKeys hook_keys() {
  return {.single = {std::string(kHookFunction), std::string(kHookPriority)},
          .repeatable = {std::string(kHookEvent)}};
}

Result<HookChoice> make_hook(std::string id, const std::vector<Setting>& settings) {
  HookChoice hook;
  hook.id = std::move(id);
  for (const auto& setting : settings) {
    if (auto ok = set(hook, setting); !ok) {
      return {ErrorCode::invalid, setting.where + ": " + ok.error().message};
    }
  }
  return hook;
}

std::string hook_problem(const HookChoice& hook) {
  const auto what = "hook '" + hook.id + "': ";
  if (hook.function.empty()) return what + "function is missing: name the function to call";
  if (hook.events.empty()) return what + "event is missing: name the events for which the function is called";
  for (const auto& event : hook.events) {
    if (auto text = event_problem(event); !text.empty()) return what + text;
    const auto typed = typed_hook_names();
    const bool own_kind = is_alter_hook(event) || std::find(typed.begin(), typed.end(), event) != typed.end();
    if (own_kind && hook.events.size() > 1)
      return what + event + " needs its own kind of function, so it cannot be combined with other events";
    if (std::count(hook.events.begin(), hook.events.end(), event) > 1)
      return what + "event '" + event + "' is named twice";
  }
  return {};
}

}  // namespace processhub::config
