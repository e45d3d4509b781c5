// [entity.TYPE]: a registered worker type is an entity type.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/program_options.hpp"
#include "processhub/entity.hpp"

namespace processhub::config {

struct EntityOption {
  std::string_view name;
  std::string_view unit;
  std::string_view help;
  Result<void> (*set)(EntityChoice& choice, const std::string& text);
  /// The value as a file would have it; empty: not set.
  std::string (*get)(const EntityChoice& choice);
};

std::span<const EntityOption> entity_options();
AllowedKeys entity_keys();
Result<EntityChoice> make_entity(std::string type, const std::vector<Setting>& settings);

}  // namespace processhub::config
