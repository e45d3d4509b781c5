#include "core/api/entity_declarations.hpp"

#include <fmt/format.h>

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
  if (!options.durable && type->save)
    return fmt::format(
        "its class has a state, so say whether that is stored: set durable = true, or durable = false "
        "to lose it whenever the entity is idle, in its EntityOptions or in [entity.{}]",
        name);
  const bool is_durable = options.durable.value_or(false);
  if (type->workflow_version != 0 && (!is_durable || options.hosted || options.expire_after))
    return "a workflow is durable, runs in no host, and is erased after `keep` instead of expire_after";
  if (options.expire_after && options.expire_after->count() <= 0) return "expire_after must be above 0";
  if (options.expire_after && !is_durable) return "expire_after needs durable = true";
  if (options.hosted && options.executor == Executor::dedicated)
    return "a hosted entity cannot have a dedicated thread";
  if (is_durable && !type->save)
    return "it is durable, and its class has neither state() nor save_state() and load_state()";
  return {};
}

/// Also those whose class only a host knows.
std::map<std::string, EntityOptions> unchecked_entities(const WorkerTypes& types, const HubConfig& config) {
  std::map<std::string, EntityOptions> all;
  for (const auto& name : types.names())
    if (const auto& options = types.find(name)->entity) all[name] = *options;
  for (const auto& choice : config.entities) {
    auto& options = all[choice.type];
    options = {choice.durable ? choice.durable : options.durable,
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
  EntityDeclarations all;
  for (const auto& [name, options] : unchecked_entities(types, config)) {
    if (auto mistake = mistake_in_entity(name, options, types); !mistake.empty())
      return {ErrorCode::invalid, mistake.insert(0, "entity '" + name + "': ")};
    all[name] = {options.durable.value_or(false),
                 options.idle,
                 options.reentrant,
                 options.executor,
                 options.hosted,
                 options.expire_after};
  }
  return all;
}

std::vector<std::string> doubts_about_entities(const WorkerTypes& types, const HubConfig& config) {
  std::vector<std::string> doubts;
  for (const auto& [name, options] : unchecked_entities(types, config)) {
    const auto type = types.find(name);
    const auto begin = "the entity type '" + name + "' is durable, but ";
    if (options.durable == true && config.store.empty())
      doubts.push_back(begin + "this node has no store (option store): only a member with a store runs it");
    if (options.durable == false && type && type->entity && type->entity->durable == true)
      doubts.push_back(begin +
                       "its section says durable = false: each activation starts without saved state");
  }
  return doubts;
}

}  // namespace processhub
