#include "transport/gateway/openapi.hpp"

#include <algorithm>
#include <map>

#include "core/api/entity_declarations.hpp"
#include "core/api/schemas.hpp"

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
      "after": {"name": "after", "in": "query", "schema": {"type": "string", "default": "0s"}}},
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

Json operation(const std::string& verb, const Target& target) {
  const auto reference = [](const std::string& to) { return Json{{"$ref", "#/components/" + to}}; };
  Json out{{"tags", target.types}};
  out["parameters"].push_back(reference(std::string("parameters/") + target.parameter));
  if (verb != "cast") out["parameters"].push_back(reference("parameters/timeout"));
  if (verb == "send") out["parameters"].push_back(reference("parameters/after"));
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
  if (!config.gateway_tokens.empty()) {
    document["components"]["securitySchemes"]["token"] = {{"type", "http"}, {"scheme", "bearer"}};
    document["security"][0]["token"] = Json::array();
  }
  return json_line(document) + '\n';
}

}  // namespace processhub::gateway
