// JsonType: what the lossless mapping knows of a type. It comes from the shape of a C++ type, or from the
// JSON schema that a host in another language has sent. JsonTypes owns them; any thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/msgpack_json.hpp"
#include "core/base/mutex.hpp"
#include "processhub/handlers.hpp"

namespace processhub::gateway {

/// Immutable once JsonTypes has returned it. It may contain itself.
struct JsonType {
  enum class Kind : std::uint8_t {
    any,
    nothing,
    boolean,
    int32,
    int64,
    float32,
    float64,
    text,
    bytes,
    enumeration,
    duration,
    time,
    list,      ///< of its one part
    optional,  ///< the same
    map,       ///< parts: key and value. Its keys are distinct, and have a form as text
    pairs,     ///< any other map
    tuple,
    variant,
    record,
  };
  struct Field {
    std::string name{};
    const JsonType* type = nullptr;  ///< null: it has been removed
    Bytes default_value{};           ///< msgpack; empty: not known
  };

  Kind kind = Kind::any;
  bool is_unsigned = false;
  std::int64_t nanoseconds = 0;  ///< the unit of a duration or time
  std::int64_t finest = 1;       ///< the step between two counts that it can hold
  std::vector<const JsonType*> parts{};
  std::string name{};           ///< of a record or an enumeration; it may be empty
  std::vector<Field> fields{};  ///< in the order of the struct
  std::vector<std::string>
      names{};                   ///< of an enumeration, by value; or the former and present names of fields
  Json schema = Json::object();  ///< of `any`: what a host has said of it

  /// Also by a former name. Null: there is none.
  const Field* field(std::string_view name) const;
  /// For what nothing is known of.
  static const JsonType& any();
};

class JsonTypes {
 public:
  /// `shape` may be null.
  const JsonType& of(detail::ShapeOf shape);
  /// `handler` may be null.
  const JsonType& of_message(const HandlerEntry* handler);
  const JsonType& of_answer(const HandlerEntry* handler);
  const JsonType& of_view(const ViewEntry& view);

 private:
  const JsonType& from_shape(detail::ShapeOf of) PH_REQUIRES(mutex_);
  /// `schemas`: msgpack that outlives this object. `part`: empty for the whole.
  const JsonType& of_sent(const Bytes& schemas, const std::string& part);
  const JsonType& from_schema(const Json& schema) PH_REQUIRES(mutex_);

  Mutex mutex_{};
  std::deque<JsonType> all_ PH_GUARDED_BY(mutex_){};
  std::map<detail::ShapeOf, const JsonType*> by_shape_ PH_GUARDED_BY(mutex_){};
  std::map<std::pair<const Bytes*, std::string>, const JsonType*> by_schema_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::gateway
