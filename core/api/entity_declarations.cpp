#include "core/api/entity_declarations.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/api/executor_choice.hpp"
#include "core/api/sending.hpp"
#include "core/base/text/strings.hpp"

namespace processhub {

namespace {

/// Empty: nothing is wrong.
std::string mistake_in_entity(const std::string& name, const EntityOptions& options,
                              const WorkerTypes& types) {
  const auto type = types.find(name);
  if (!type)
    return "no such worker type is registered; there are: " +
           listed(
               types.names(), [](const auto& known) { return known; }, "none");
  if (const auto good = check_stored_name("its name", name); !good) return good.error().message;
  if (name.find('/') != std::string::npos) return "its name must not contain '/', which separates the key";
  if (options.idle.count() <= 0) return "idle must be above 0";
  if (type->workflow_version != 0 && (!options.durable || options.hosted || options.expire_after))
    return "a workflow is durable, runs in no host, and is erased after `keep` instead of expire_after";
  if (options.expire_after && options.expire_after->count() <= 0) return "expire_after must be above 0";
  if (options.expire_after && !options.durable) return "expire_after needs durable = true";
  if (options.hosted && options.executor == Executor::dedicated)
    return "a hosted entity cannot have a dedicated thread";
  if (options.durable && !type->save)
    return "it is durable, and its class has neither state() nor save_state() and load_state()";
  return {};
}

/// Also those whose class only a host knows.
EntityDeclarations unchecked_entities(const WorkerTypes& types, const HubConfig& config) {
  EntityDeclarations all;
  for (const auto& name : types.names())
    if (const auto& options = types.find(name)->entity) all[name] = *options;
  for (const auto& choice : config.entities) {
    auto& options = all[choice.type];
    options = {choice.durable.value_or(options.durable),
               choice.idle.value_or(options.idle),
               choice.reentrant.value_or(options.reentrant),
               choice.executor.value_or(options.executor),
               choice.hosted || (options.hosted && !choice.executor),
               choice.expire_after ? choice.expire_after : options.expire_after};
  }
  for (auto& [name, options] : all) replace_process_executor(options);
  return all;
}

}  // namespace

Result<EntityDeclarations> declared_entities(const WorkerTypes& types, const HubConfig& config) {
  auto all = unchecked_entities(types, config);
  for (const auto& [name, options] : all)
    if (auto mistake = mistake_in_entity(name, options, types); !mistake.empty())
      return {ErrorCode::invalid, mistake.insert(0, "entity '" + name + "': ")};
  return all;
}

std::vector<std::string> doubts_about_entities(const WorkerTypes& types, const HubConfig& config) {
  std::vector<std::string> doubts;
  for (const auto& [name, options] : unchecked_entities(types, config)) {
    const auto type = types.find(name);
    const auto section = std::ranges::find(config.entities, name, &EntityChoice::type);
    const bool is_chosen = section != config.entities.end() && section->durable.has_value();
    const bool is_meant_durable = options.durable || (type && type->entity.value_or(options).durable);
    const auto begin = "the entity type '" + name + "' ";
    if (is_meant_durable && (!options.durable || config.store.empty()))
      doubts.push_back(
          begin + "is durable, but " +
          (options.durable ? "this node has no store (option store)" : "its section says durable = false") +
          ": each activation starts without saved state");
    else if (!options.durable && !is_chosen && type && type->save && !type->needs_host &&
             !config.store.empty())
      doubts.push_back(
          fmt::format("{}has a state but is not durable, so it loses that state whenever it is idle: set "
                      "durable = true, or confirm it with durable = false in [entity.{}]",
                      begin, name));
  }
  return doubts;
}

}  // namespace processhub
