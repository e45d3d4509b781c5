// Views as a node knows them: their types, their JSON, and the request that queries them. Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/masking.hpp"
#include "core/api/rights.hpp"
#include "core/api/system_messages.hpp"
#include "processhub/view.hpp"
#include "processhub/worker.hpp"

namespace processhub {

/// No child is looked up by it. Errors and traces show it.
inline std::string find_id(std::string_view type) { return "the views of " + std::string(type); }

struct FindRequest {
  enum class Form : std::uint8_t {
    json,   ///< a row has no "view" if the class has none
    typed,  ///< for decoding into the view's type: NaN for a null number, and no masked field that is no text
    ids,
    outdated,  ///< of `limit` entities, the ids of those whose row is outdated or missing; adds "examined"
  };
  std::string type{};
  std::vector<FieldEquals> equal{};
  std::string after{};
  std::uint32_t limit = 100;
  Form form = Form::json;
  // Set by restrict_to().
  bool is_external = false;
  std::vector<std::string> ids{};  ///< as in Rights
  runtime::Masks masked{};
  std::vector<std::string> whole_ids{};  ///< as in Rights
  PROCESSHUB_FIELDS(type, equal, after, limit, form, is_external, ids, masked, whole_ids)

  /// For each request of a client or of the gateway, after the check of Right::query.
  void restrict_to(const Rights& rights, const runtime::Masks& names) {
    is_external = true;
    ids = rights.ids;
    whole_ids = rights.whole_ids;
    masked = names;
  }
  Rights reach() const { return {.ids = ids, .whole_ids = whole_ids}; }
};

/// The view of one worker class. Immutable.
class ViewType {
 public:
  /// The class has a view.
  explicit ViewType(const ViewEntry& view);

  const Json& schema() const { return schema_; }
  /// A hash of the names and types of the fields. Part of the store format; it is between 2^62 and 2^63.
  std::uint64_t shape() const { return shape_; }

  /// What ViewEntry::encode has returned, as JSON that every store takes. Throws if it is too large.
  std::string to_json(std::string_view msgpack) const;
  /// The value that the condition asks for, as a row would have it.
  Result<Json> wanted_value(const FieldEquals& condition, const runtime::Masks& masked) const;
  /// A stored row as a caller gets it, still with the tags of TaggedJson. Throws if it is no JSON.
  Json from_json(std::string_view stored, const runtime::Masks& masked, bool is_typed) const;

 private:
  detail::ShapeOf shape_of_;  ///< null for a class in another language
  Json schema_;
  std::uint64_t shape_;
};

/// By the name of the worker type.
using ViewTypes = std::map<std::string, std::shared_ptr<const ViewType>, std::less<>>;
ViewTypes view_types_of(const WorkerTypes& types);

}  // namespace processhub
