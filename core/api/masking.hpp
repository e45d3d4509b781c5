// Hides the fields that the option `masked` names in what tools show. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/api/msgpack_json.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

using Masks = std::vector<std::string>;

inline constexpr const char* kMasked = "***";

/// Replaces each value that has one of these names with kMasked, at any depth. Removes the labels of arrays.
void mask(Json& json, const Masks& names);

// With the worker's class, these also find a field by its position, and by any of its present and former
// names. `type` is null if this node does not have the class.
// While anything is masked, a value whose fields cannot be named is hidden entirely.

void mask_args(Json& args, const Masks& names, const WorkerClass* type);
void mask_state(Json& state, const Masks& names, const WorkerClass* type);
void mask_view(Json& view, const Masks& names, processhub::detail::ShapeOf shape);
void mask_body(Json& body, const Masks& names, const WorkerClass& type, std::string_view message);
/// For a receiver whose class is not known, such as a child that has not been started.
void mask_body_of_any_class(Json& body, const Masks& names, const WorkerTypes& types,
                            std::string_view message);

}  // namespace processhub::runtime
