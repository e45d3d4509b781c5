#include "transport/gateway/openapi.hpp"

#include <algorithm>
#include <map>

#include "core/api/entity_declarations.hpp"
#include "core/api/schemas.hpp"
#include "core/api/views.hpp"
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
                          "description": "A durable receiver handles one request for each key",
                          "schema": {"type": "string", "minLength": 1, "maxLength": 255}}},
    "headers": {"key_ignored": {"description": "The request was carried out without its Idempotency-Key",
                                "schema": {"type": "boolean"}}},
    "responses": {"problem": {"description": "A problem document (RFC 9457)", "content": {"application/problem+json": {
      "schema": {"type": "object", "properties": {
        "title": {"type": "string"}, "status": {"type": "integer"}, "detail": {"type": "string"},
        "code": {"type": "string"}, "reason": {"type": "string"},
        "delivered": {"enum": ["no", "yes", "unknown"]}}}}}}}}
})json";

/// The path of an ordinary child does not show its type, so several types can share one.
struct Target {
  const char* parameter = nullptr;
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
  out["responses"][verb == "call" ? "200" : "202"]["headers"]["Idempotency-Key-Ignored"] =
      reference("headers/key_ignored");
  return out;
}

bool can_filter_on(const Json& schema) {
  if (schema.contains("anyOf"))
    return std::all_of(schema["anyOf"].begin(), schema["anyOf"].end(), can_filter_on);
  return !schema.contains("type") || (schema["type"] != "object" && schema["type"] != "array");
}

/// `view`: its schema; null: the type has none, and the route lists its entities.
Json query_operation(const std::string& type, const Json& view) {
  Json out{{"tags", Json::array({type})}};
  if (view.contains("properties"))
    for (const auto& [field, schema] : view["properties"].items())
      if (can_filter_on(schema))
        out["parameters"].push_back(
            {{"name", parameter_of_field(field)}, {"in", "query"}, {"schema", schema}});
  for (const std::string name : {"after_id", "limit", "timeout"})
    out["parameters"].push_back(reference("parameters/" + name));
  auto page = Json::parse(R"({"type": "object", "properties": {
    "rows": {"type": "array", "items": {"type": "object", "properties": {"id": {"type": "string"}}}},
    "next": {"type": "string", "description": "Empty on the last page"}}})");
  if (!view.is_null()) page["properties"]["rows"]["items"]["properties"]["view"] = view;
  out["responses"]["200"] = {{"description", "One page, sorted by id"},
                             {"content", content_of_any(std::vector<Json>(1, page))}};
  out["responses"]["default"] = reference("responses/problem");
  return out;
}

}  // namespace

std::string openapi_document(const WorkerTypes& types, const HubConfig& config) {
  const auto entities = declared_entities(types, config);
  std::map<std::string, Target> targets;  // by the path behind the verb
  for (const auto& name : types.names()) {
    const bool is_entity = entities && entities->contains(name);
    const auto described = describe_type(*types.find(name));
    for (const auto& message : described.at("messages")) {
      auto& target = targets[(is_entity ? "/" + name + "/{key}/" : "/{id}/") + message.value("name", "")];
      target.parameter = is_entity ? "key" : "id";
      target.types.push_back(name);
      add_once(target.requests, message.at("schema"));
      add_once(target.answers, message.at("answer"));
    }
  }
  auto document = Json::parse(kFixedPart);
  document["info"] = {{"title", "ProcessHub: " + config.hub_id}, {"version", PROCESSHUB_VERSION}};
  for (const auto& [path, target] : targets)
    for (const std::string verb : {"call", "cast", "send"})
      document["paths"][std::string("/v1/").append(verb).append(path)]["post"] = operation(verb, target);
  const auto views = view_types_of(types);
  for (const auto& name : types.names())
    if (views.contains(name) || (entities && entities->contains(name) && entities->at(name).durable))
      document["paths"][std::string(kViewsPath) + name]["get"] =
          query_operation(name, views.contains(name) ? views.at(name)->schema() : Json());
  if (!config.gateway_tokens.empty()) {
    document["components"]["securitySchemes"]["token"] = {{"type", "http"}, {"scheme", "bearer"}};
    document["security"][0]["token"] = Json::array();
  }
  return json_line(document) + '\n';
}

}  // namespace processhub::gateway
