#include "transport/gateway/json_mapping.hpp"

#include "core/api/schemas.hpp"
#include "core/base/hex.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/values.hpp"
#include "transport/gateway/lossless/lossless_json.hpp"

namespace processhub::gateway {

namespace {

/// `shape` may be null.
Result<Json> with_names(std::string_view msgpack, detail::ShapeOf shape) {
  auto value = json_to_show(msgpack);
  if (value && shape != nullptr) add_names(*value, shape);
  return value;
}

}  // namespace

Result<const HandlerEntry*> JsonMapping::handler_by_name(std::string_view message,
                                                         std::string_view body) const {
  if (!is_lossless_) return nullptr;
  const HandlerEntry* found = nullptr;
  bool is_ambiguous = false;
  for (const auto& name : worker_types_.names()) {
    const auto* handler = worker_types_.find(name)->find(message);
    if (handler == nullptr) continue;
    is_ambiguous = is_ambiguous ||
                   (found != nullptr && (found->type != handler->type || found->schemas != handler->schemas));
    found = handler;
  }
  if (found != nullptr && !is_ambiguous) return found;
  if (body.find_first_not_of("{} \t\r\n") == std::string_view::npos) return nullptr;
  return {ErrorCode::no_such_message,
          "lossless JSON needs the receiver's class, which this node does not know, and it has " +
              std::string(is_ambiguous ? "several messages" : "no message") + " called '" +
              shortened(message) + "'"};
}

Result<Bytes> JsonMapping::read_message(std::string_view body, const HandlerEntry* handler) {
  const bool is_empty = body.find_first_not_of(" \t\r\n") == std::string_view::npos;
  auto message = config::parse_json_to_msgpack(is_empty ? "{}" : body);
  if (message && is_lossless_) {
    const auto json = json_to_show(*message);
    message = json ? read_lossless(*json, types_.of_message(handler)) : json.error();
  }
  if (!message) return {ErrorCode::invalid, "the body: " + message.error().message};
  return message;
}

/// A row has a time or a duration as the count of its unit.
Result<std::string> JsonMapping::read_filter(const std::string& field, std::string_view value,
                                             const WorkerClass* type) {
  using enum JsonType::Kind;
  const auto* found = is_lossless_ && type != nullptr ? types_.of_view(type->view).field(field) : nullptr;
  const auto* of = found != nullptr ? found->type : &JsonType::any();
  if (of->kind == optional) of = of->parts[0];
  if (of->kind == bytes) return {ErrorCode::invalid, shortened(field) + ": a filter cannot compare bytes"};
  if (of->kind != time && of->kind != duration) return std::string(value);
  const auto count = read_lossless(value, *of);
  if (!count) return {ErrorCode::invalid, shortened(field) + ": " + count.error().message};
  return json_of(*count).dump();
}

Result<Json> JsonMapping::of_answer(const Bytes& answer, const HandlerEntry* handler) {
  if (is_lossless_) return write_lossless(answer, types_.of_answer(handler));
  return with_names(answer, handler != nullptr ? handler->answer_shape : nullptr);
}

Result<Json> JsonMapping::of_page(const Bytes& page, const WorkerClass* type) {
  using enum JsonType::Kind;
  if (is_lossless_) {
    const JsonType row{.kind = record,
                       .fields = {{"view", type != nullptr ? &types_.of_view(type->view) : nullptr}}};
    const JsonType rows{.kind = list, .parts = {&row}};
    return write_lossless(page, {.kind = record, .fields = {{"rows", &rows}}});
  }
  auto value = json_to_show(page);
  if (!value || type == nullptr || type->view.shape == nullptr || !value->contains("rows")) return value;
  for (auto& row : (*value)["rows"])
    if (row.contains("view")) add_names(row["view"], type->view.shape);
  return value;
}

std::string JsonMapping::of_publication(const TopicMessage& publication) {
  Json event{{"topic", publication.topic}, {"message", publication.message}};
  const auto shape = shape_of_publication(publication.message, worker_types_);
  const auto type = [&]() -> const JsonType& {  // a handler of a host has no shape
    return shape != nullptr ? types_.of(shape) : types_.of_message(*handler_by_name(publication.message, {}));
  };
  if (auto body =
          is_lossless_ ? write_lossless(publication.body, type()) : with_names(publication.body, shape)) {
    event["body"] = std::move(*body);
  } else {
    std::string hex;
    append_hex(hex, publication.body);
    event["body_hex"] = std::move(hex);
  }
  return json_line(event);
}

}  // namespace processhub::gateway
