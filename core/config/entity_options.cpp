#include "core/config/entity_options.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/api/executor_choice.hpp"
#include "core/config/child_options.hpp"
#include "core/config/forms/values.hpp"

namespace processhub::config {
namespace {

template <auto Member, auto Parse>
Result<void> set_parsed(EntityChoice& choice, const std::string& text) {
  const auto value = Parse(text);
  if (!value.ok()) return value.error();
  choice.*Member = *value;
  return {};
}

template <auto Member>
std::string get_chosen_flag(const EntityChoice& choice) {
  const auto& flag = choice.*Member;
  return !flag ? "" : *flag ? "true" : "false";
}

Result<milliseconds> parse_positive_duration(std::string_view text) {
  auto value = parse_duration(text);
  return value && value->count() <= 0 ? expected("a duration above 0", text) : value;
}

Result<void> set_entity_executor(EntityChoice& choice, const std::string& text) {
  ChildSpec spec;
  auto set = std::ranges::find(child_options(), "executor", &ChildOption::name)->set(spec, text);
  choice.executor = spec.executor;
  choice.hosted = spec.hosted;
  return set;
}

std::string get_entity_executor(const EntityChoice& choice) {
  if (!choice.executor && !choice.hosted) return {};
  return std::string(to_string(executor_choice(choice.executor.value_or(Executor::pooled), choice.hosted)));
}

using E = EntityChoice;
constexpr std::array kEntityOptions{
    EntityOption{"durable", "true or false",
                 "keep the state in the store while the entity is dormant; a type with a state must set it",
                 set_parsed<&E::durable, parse_flag>, get_chosen_flag<&E::durable>},
    EntityOption{"idle", "duration", "time without a message until the entity is dormant; default: 2min",
                 set_parsed<&E::idle, parse_positive_duration>,
                 [](const E& choice) { return choice.idle ? format_duration(*choice.idle) : std::string(); }},
    EntityOption{
        "reentrant", "true or false",
        "handle other messages while a handler waits, unless that handler is exclusive; default: false",
        set_parsed<&E::reentrant, parse_flag>, get_chosen_flag<&E::reentrant>},
    EntityOption{"executor", "pooled, dedicated or process", "as for a child; default: pooled",
                 set_entity_executor, get_entity_executor},
    EntityOption{"expire_after", "duration",
                 "time without a change until a dormant durable entity is erased, unless a message or "
                 "reminder waits; default: never",
                 set_parsed<&E::expire_after, parse_positive_duration>,
                 [](const E& choice) {
                   return choice.expire_after ? format_duration(*choice.expire_after) : std::string();
                 }},
};

}  // namespace

std::span<const EntityOption> entity_options() { return kEntityOptions; }

AllowedKeys entity_keys() {
  AllowedKeys keys;
  for (const auto& option : kEntityOptions) keys.single.emplace_back(option.name);
  return keys;
}

Result<EntityChoice> make_entity(std::string type, const std::vector<Setting>& settings) {
  EntityChoice choice{std::move(type)};
  for (const auto& setting : settings)
    if (const auto set =
            std::ranges::find(kEntityOptions, setting.key, &EntityOption::name)->set(choice, setting.value);
        !set)
      return {ErrorCode::invalid, setting.where + ": " + set.error().message};
  return choice;
}

}  // namespace processhub::config
