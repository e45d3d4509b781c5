// A start or stop of very many children is asked for in parts, one after the other: what each part asks.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "core/runtime/admin/admin_json.hpp"

namespace processhub::assembly {

/// Gives specs one by one, then nothing. A copy goes on by itself from the same place.
using NextSpec = std::function<std::optional<Json>()>;

class PartOrder {
 public:
  /// `arguments`: of the verb, with the time for all parts; those of a start without its `specs`. `most`:
  /// children in a part. A start that is rolled back if one fails, and a stop by ids, are one part.
  PartOrder(Json arguments, NextSpec specs, std::size_t most);

  /// The arguments of the next part, as msgpack.
  Bytes next();
  /// The time that it gives the node.
  std::chrono::milliseconds time_left() const;
  /// A node refused a part as a whole. True: it may be of a version that knows no parts, and is asked for
  /// all.
  bool ask_otherwise(ErrorCode refused);
  /// A part was answered, that of a stop perhaps with "after". False: it was the last.
  bool go_on(const std::string& after);

 private:
  Bytes next_specs();

  Json arguments_;
  NextSpec specs_;
  std::size_t most_;
  std::optional<Json> ahead_;  ///< the first spec of the next part
  std::chrono::steady_clock::time_point deadline_;
};

}  // namespace processhub::assembly
