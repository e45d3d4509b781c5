#include "transport/gateway/openapi.hpp"

#include <algorithm>
#include <map>

#include "core/api/entity_declarations.hpp"
#include "core/api/schemas.hpp"
#include "core/api/views.hpp"
#include "transport/gateway/lossless/named_schemas.hpp"
#include "transport/gateway/view_route.hpp"

namespace processhub::gateway {

namespace {

constexpr const char* kFixedPart = R"json({
  "openapi": "3.1.0",
  "paths": {"/v1/topics/{pattern}": {"get": {
    "summary": "Subscribes to topics",
    "parameters": [{"name": "pattern", "in": "path", "required": true, "schema": {"type": "string"}}],
    "responses": {
      "200": {"description": "Server-sent events with topic, message and body",
              "content": {"text/event-stream": {"schema": {"type": "string"}}}},
      "default": {"$ref": "#/components/responses/problem"}}}},
   "/v1/publish/{topic}/{message}": {"post": {
    "summary": "Publishes a message",
    "parameters": [{"name": "topic", "in": "path", "required": true, "schema": {"type": "string"}},
                   {"name": "message", "in": "path", "required": true, "schema": {"type": "string"}},
                   {"name": "reliable", "in": "query", "schema": {"type": "boolean", "default": false}},
                   {"$ref": "#/components/parameters/timeout"},
                   {"$ref": "#/components/parameters/idempotency_key"}],
    "requestBody": {"content": {"application/json": {"schema": {}}}},
    "responses": {
      "202": {"description": "It is published, and the store has a copy for each durable subscription"},
      "default": {"$ref": "#/components/responses/problem"}}}}},
  "components": {
    "parameters": {
      "id": {"name": "id", "in": "path", "required": true, "schema": {"type": "string"}},
      "key": {"name": "key", "in": "path", "required": true, "schema": {"type": "string"}},
      "timeout": {"name": "timeout", "in": "query", "schema": {"type": "string", "default": "5s"}},
      "after": {"name": "after", "in": "query", "schema": {"type": "string", "default": "0s"}},
      "after_id": {"name": "after", "in": "query", "description": "`next` of the previous page",
                   "schema": {"type": "string"}},
      "limit": {"name": "limit", "in": "query",
                "schema": {"type": "integer", "minimum": 1, "maximum": 1000, "default": 100}},
      "idempotency_key": {"name": "Idempotency-Key", "in": "header",
                          "description": "A durable receiver handles one request for each key; any other refuses it",
                          "schema": {"type": "string", "minLength": 1, "maxLength": 255}}},
    "responses": {"problem": {"description": "A problem document (RFC 9457)", "content": {"application/problem+json": {
      "schema": {"type": "object", "properties": {
        "title": {"type": "string"}, "status": {"type": "integer"}, "detail": {"type": "string"},
        "code": {"type": "string"}, "reason": {"type": "string"},
        "delivered": {"enum": ["no", "yes", "unknown"]}}}}}}}}
})json";

/// The path of an ordinary child does not show its type, so several types can share one.
struct Target {
  const char* parameter = nullptr;
  std::string name{};  ///< for operation ids
  std::vector<std::string> types{};
  std::vector<Json> requests{};
  std::vector<Json> answers{};
};

void add_once(std::vector<Json>& schemas, const Json& schema) {
  if (std::ranges::find(schemas, schema) == schemas.end()) schemas.push_back(schema);
}

Json content_of_any(const std::vector<Json>& schemas) {
  Json content;
  content["application/json"]["schema"] = schemas.size() == 1 ? schemas.front() : Json{{"anyOf", schemas}};
  return content;
}

Json reference(const std::string& to) { return {{"$ref", "#/components/" + to}}; }

Json operation(const std::string& verb, const Target& target) {
  Json out{{"tags", target.types}};
  out["parameters"].push_back(reference(std::string("parameters/") + target.parameter));
  if (verb != "cast") out["parameters"].push_back(reference("parameters/timeout"));
  if (verb == "send") out["parameters"].push_back(reference("parameters/after"));
  if (verb != "cast") out["parameters"].push_back(reference("parameters/idempotency_key"));
  out["requestBody"]["content"] = content_of_any(target.requests);
  out["responses"]["default"] = reference("responses/problem");
  if (verb == "call")
    out["responses"]["200"] = {{"description", "The handler's answer"},
                               {"content", content_of_any(target.answers)}};
  else
    out["responses"]["202"]["description"] =
        verb == "cast" ? "The message is on its way" : "The store has the message";
  return out;
}

/// `components`: what a reference may point to. Anything but an object reads as an empty one.
Json resolved(const Json& schema, const Json& components) {
  if (!schema.is_object()) return Json::object();
  if (!schema.contains("$ref") || components.empty()) return schema;
  const auto to = schema["$ref"].get<std::string>();
  return components.at(to.substr(to.rfind('/') + 1));
}

bool can_filter_on(const Json& given, const Json& components) {
  const auto schema = resolved(given, components);
  if (schema.contains("oneOf")) return false;
  if (schema.contains("anyOf"))
    return std::all_of(schema["anyOf"].begin(), schema["anyOf"].end(),
                       [&](const Json& one) { return can_filter_on(one, components); });
  return !schema.contains("type") || (schema["type"] != "object" && schema["type"] != "array");
}

class Document {
 public:
  Document(const WorkerTypes& types, const HubConfig& config, JsonTypes* lossless)
      : types_(types), lossless_(lossless) {
    if (auto declared = declared_entities(types, config)) entities_ = std::move(*declared);
    json_["info"] = {{"title", "ProcessHub: " + config.hub_id}, {"version", PROCESSHUB_VERSION}};
    if (lossless_ != nullptr) name_fixed_part();
    add_messages();
    add_views();
    if (lossless_ != nullptr)
      json_["paths"]["/v1/publish/{topic}/{message}"]["post"]["operationId"] = operation_ids_.take("publish");
    if (lossless_ != nullptr) json_["components"]["schemas"] = named_.components();
    if (config.gateway_tokens.empty()) return;
    json_["components"]["securitySchemes"]["token"] = {{"type", "http"}, {"scheme", "bearer"}};
    json_["security"][0]["token"] = Json::array();
  }
  const Json& json() const { return json_; }

 private:
  void name_fixed_part() {
    auto& subscribe = json_["paths"]["/v1/topics/{pattern}"]["get"];
    subscribe["operationId"] = operation_ids_.take("subscribe");
    subscribe["parameters"].push_back(
        {{"name", "Last-Event-ID"}, {"in", "header"}, {"schema", {{"type", "string"}}}});
    auto& problem = json_["components"]["responses"]["problem"]["content"].front()["schema"];
    problem = named_.add("Problem", problem);
  }

  void add(const std::string& path, const char* method, const std::string& id, Json operation) {
    if (lossless_ != nullptr) operation["operationId"] = operation_ids_.take(id);
    json_["paths"][path][method] = std::move(operation);
  }

  void add_messages() {
    std::map<std::string, Target> targets;  // by the path behind the verb
    for (const auto& name : types_.names()) {
      const bool is_entity = entities_.contains(name);
      const auto type = types_.find(name);
      const auto described = describe_type(*type);
      for (const auto& message : described.at("messages")) {
        const auto* handler = type->find(message.value("name", ""));
        auto& target = targets[(is_entity ? "/" + name + "/{key}/" : "/{id}/") + handler->name];
        target.parameter = is_entity ? "key" : "id";
        target.name = camel_case(is_entity ? name + ' ' + handler->name : handler->name);
        target.types.push_back(name);
        add_once(target.requests, lossless_ != nullptr ? named_.schema_of(lossless_->of_message(handler),
                                                                          name + ' ' + handler->name)
                                                       : message.at("schema"));
        add_once(target.answers, lossless_ != nullptr ? named_.schema_of(lossless_->of_answer(handler))
                                                      : message.at("answer"));
      }
    }
    for (const auto& [path, target] : targets)
      for (const std::string verb : {"call", "cast", "send"})
        add(std::string("/v1/").append(verb).append(path), "post", verb + target.name,
            operation(verb, target));
  }

  void add_views() {
    const auto views = view_types_of(types_);
    for (const auto& name : types_.names()) {
      const bool has_view = views.contains(name);
      if (!has_view && !(entities_.contains(name) && entities_.at(name).durable)) continue;
      const auto view = !has_view ? Json()
                        : lossless_ != nullptr
                            ? named_.schema_of(lossless_->of_view(types_.find(name)->view), name + " view")
                            : views.at(name)->schema();
      add(std::string(kViewsPath) + name, "get", "find" + camel_case(name), query_operation(name, view));
    }
  }

  /// `view`: its schema; null: the type has none, and the route lists its entities.
  Json query_operation(const std::string& type, const Json& view) {
    Json out{{"tags", Json::array({type})}};
    const auto fields = resolved(view, named_.components()).value("properties", Json::object());
    for (const auto& [field, of_field] : fields.items()) {
      auto schema = of_field;
      if (schema.is_object()) schema.erase("default");  // a generated client would filter by it
      if (can_filter_on(schema, named_.components()))
        out["parameters"].push_back(
            {{"name", parameter_of_field(field)}, {"in", "query"}, {"schema", schema}});
    }
    for (const std::string name : {"after_id", "limit", "timeout"})
      out["parameters"].push_back(reference("parameters/" + name));
    auto page = Json::parse(R"({"type": "object", "properties": {
      "rows": {"type": "array", "items": {"type": "object", "properties": {"id": {"type": "string"}}}},
      "next": {"type": "string", "description": "Empty on the last page"}}})");
    auto& row = page["properties"]["rows"]["items"];
    if (!view.is_null()) row["properties"]["view"] = view;
    if (lossless_ != nullptr) {
      row = named_.add(type + " row", row);
      page = named_.add(type + " page", page);
    }
    out["responses"]["200"] = {{"description", "One page, sorted by id"},
                               {"content", content_of_any(std::vector<Json>(1, page))}};
    out["responses"]["default"] = reference("responses/problem");
    return out;
  }

  const WorkerTypes& types_;
  EntityDeclarations entities_{};
  JsonTypes* const lossless_;
  Json json_ = Json::parse(kFixedPart);
  NamedSchemas named_{};
  UniqueNames operation_ids_{};
};

}  // namespace

std::string openapi_document(const WorkerTypes& types, const HubConfig& config, JsonTypes* lossless) {
  return json_line(Document(types, config, lossless).json()) + '\n';
}

}  // namespace processhub::gateway
