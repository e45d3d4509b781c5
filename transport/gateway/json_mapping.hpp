// JsonMapping: between the JSON of requests and responses and the msgpack of messages, as `gateway_json`
// says. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "processhub/config.hpp"
#include "processhub/worker.hpp"
#include "transport/gateway/lossless/json_types.hpp"

namespace processhub::gateway {

/// A handler or class is null if this node does not have it.
class JsonMapping {
 public:
  JsonMapping(const WorkerTypes& types, const HubConfig& config)
      : worker_types_(types), is_lossless_(config.gateway_json == "lossless") {}

  /// Null: the mapping is the plain one.
  JsonTypes* lossless_types() { return is_lossless_ ? &types_ : nullptr; }

  /// For a receiver whose class is not known here. Null: any body will do. An error: the lossless mapping
  /// would have to guess what its strings mean.
  Result<const HandlerEntry*> handler_by_name(std::string_view message, std::string_view body) const;
  Result<Bytes> read_message(std::string_view body, const HandlerEntry* handler);
  /// The value of a query's parameter, as FieldEquals takes it.
  Result<std::string> read_filter(const std::string& field, std::string_view value, const WorkerClass* type);
  Result<Json> of_answer(const Bytes& answer, const HandlerEntry* handler);
  Result<Json> of_page(const Bytes& page, const WorkerClass* type);
  /// The data of its event.
  std::string of_publication(const TopicMessage& publication);

 private:
  const WorkerTypes& worker_types_;
  const bool is_lossless_;
  JsonTypes types_{};
};

}  // namespace processhub::gateway
