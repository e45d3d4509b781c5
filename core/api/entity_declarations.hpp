// The entity types of a node: those of its code, with the sections [entity.TYPE] on top. Any thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/config.hpp"
#include "processhub/worker.hpp"

namespace processhub {

/// The options of an entity type, from its code and its section.
struct EntityDeclaration {
  bool durable = false;
  std::chrono::milliseconds idle{};
  bool reentrant = false;
  Executor executor = Executor::pooled;
  bool hosted = false;
  std::optional<std::chrono::milliseconds> expire_after{};
};
using EntityDeclarations = std::map<std::string, EntityDeclaration, std::less<>>;

/// An error begins with "entity 'TYPE': ".
Result<EntityDeclarations> declared_entities(const WorkerTypes& types, const HubConfig& config);
/// What is allowed, and often not meant: one line each.
PROCESSHUB_API std::vector<std::string> doubts_about_entities(const WorkerTypes& types,
                                                              const HubConfig& config);

/// Empty: the id does not have the form TYPE/KEY.
inline std::string_view entity_type_in(std::string_view id) {
  const auto slash = id.find('/');
  return slash == std::string_view::npos || slash + 1 == id.size() ? std::string_view() : id.substr(0, slash);
}

}  // namespace processhub
