// Conversions between msgpack and JSON, for admin requests and exports. Any thread.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>

#include "processhub/payload.hpp"

namespace processhub::runtime {

using Json = nlohmann::json;

/// A request that does not fit; the text names the argument. Caught by handle_admin.
struct BadRequest : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// msgpack to JSON, bounded in depth and size; BadRequest if it is no msgpack.
Json json_of(const Bytes& msgpack);
Bytes bytes_of(const Json& json);

/// JSON text cannot hold every msgpack value, so two tags stand in:
///   {"ph.map": [[key, value], ...]}   a map whose keys are not distinct texts
///   {"ph.hex": "c40201ff"}            the msgpack of bytes, NaN, infinity, or a text that is not UTF-8
struct TaggedJson {
  Json json{};
  bool has_tags = false;
};
/// Nothing: the bytes are no msgpack, or are nested too deep for an admin reply.
std::optional<TaggedJson> tagged_json_of(const Bytes& msgpack);
/// Throws for a malformed tag.
Bytes bytes_of_tagged(const Json& json);

}  // namespace processhub::runtime
