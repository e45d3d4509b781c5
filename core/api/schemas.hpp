// JSON schemas of messages, and the names of fields in JSON. Any thread.
#pragma once

#include <string_view>

#include "core/api/msgpack_json.hpp"
#include "processhub/worker.hpp"

namespace processhub {

/// A type that contains itself is described once; the inner occurrence accepts anything.
Json schema_of(detail::ShapeOf shape);

/// Null if it is missing.
const Json& schema_part(const Json& schema, std::string_view name);

/// {"type", "takes_any_message", "messages": [{"name", "reads", "schema", "answer"}]}
Json describe_type(const WorkerClass& type);

/// Turns structs that are lists into objects, and enum values into their names. What does not fit stays.
void add_names(Json& value, detail::ShapeOf shape);

/// Of the type that this program publishes or handles under that name. Null: there is none, or several
/// differ.
detail::ShapeOf shape_of_publication(std::string_view message, const WorkerTypes& types);

}  // namespace processhub
