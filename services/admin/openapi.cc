#include "services/admin/openapi.h"

#include <memory>
#include <mutex>
#include <set>
#include <utility>

#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "protocol/acl_names.h"
#include "services/admin/json.h"
#include "services/admin/row.h"

namespace barnabas::services {
namespace {

constexpr std::string_view kBrokerDescription =
    "State and changes of a broker. Paths under /v3 have the names and resources of the Confluent REST API; "
    "paths under /barnabas/v1 are additions of Barnabas. Changes need a bearer token: the value of the "
    "setting admin.token or, if it is not set, the content of the file admin.token in the broker's data "
    "directory. If the setting is set, other machines need the token for reading as well, except for health, "
    "metrics and this document.";

Json reference(std::string_view schema) {
  return {{"$ref", concat("#/components/schemas/", schema)}};
}

Json type_json(std::string_view type) {
  if (type == "string" || type == "integer" || type == "boolean" || type == "number") return {{"type", type}};
  if (type == "int64") return {{"type", "integer"}, {"format", "int64"}};
  if (type == "datetime") return {{"type", "string"}, {"format", "date-time"}};
  if (type == "bytes") return {{"type", "string"}, {"format", "byte"}};
  if (type == "scalar") {
    return {{"oneOf", Json::array({type_json("string"), type_json("number"), type_json("boolean")})},
            {"description", "Numbers and booleans are converted to text."}};
  }
  if (type == "any") return {{"description", "Any JSON value."}};
  if (type == "map") return {{"type", "object"}, {"additionalProperties", true}};
  return reference(type);
}

Json field_json(const SchemaField& field) {
  Json schema = type_json(field.type);
  if (field.list) schema = Json{{"type", "array"}, {"items", std::move(schema)}};
  if (field.nullable) schema["nullable"] = true;
  return schema;
}

// `strict`: fields that are not listed are rejected.
Json schema_json(const SchemaRow& row, bool strict) {
  Json properties = Json::object(), required = Json::array();
  for_each_field(row, [&](const SchemaField& field) {
    properties[std::string(field.name)] = field_json(field);
    if (field.required) required.push_back(field.name);
  });
  for (const std::string& name : split(row.unsupported, ' ')) {
    properties[name] = Json{{"nullable", true},
                            {"enum", Json::array({nullptr})},
                            {"description", concat("Not supported: ", row.unsupported_reason, ".")}};
  }
  Json schema{{"type", "object"}, {"description", row.description}, {"properties", std::move(properties)}};
  if (!required.empty()) schema["required"] = std::move(required);
  if (strict) schema["additionalProperties"] = false;
  return schema;
}

void add_with_parts(std::string_view schema, std::set<std::string_view>& names) {
  const SchemaRow* row = find_schema(schema);
  if (!row || !names.insert(row->name).second) return;
  for_each_field(*row, [&](const SchemaField& field) { add_with_parts(field.type, names); });
}

// The schemas of all requests, nested ones included.
std::set<std::string_view> request_schemas(const Router& router) {
  std::set<std::string_view> names;
  for (const Route& route : router.routes()) add_with_parts(route.request_schema, names);
  return names;
}

Json parameters_json(const Route& route) {
  Json parameters = Json::array();
  for (const std::string_view segment : split_path(route.path)) {
    if (!segment.starts_with('{')) continue;
    const std::string_view name = segment.substr(1, segment.size() - 2);
    const bool number = name == "partition_id" || name == "broker_id";
    parameters.push_back({{"name", name},
                          {"in", "path"},
                          {"required", true},
                          {"schema", type_json(number ? "integer" : "string")}});
  }
  for (const QueryParameter& parameter : route.query) {
    Json schema = type_json(parameter.type);
    if (parameter.repeated) schema = Json{{"type", "array"}, {"items", std::move(schema)}};
    parameters.push_back({{"name", parameter.name},
                          {"in", "query"},
                          {"required", parameter.required},
                          {"description", parameter.description},
                          {"schema", std::move(schema)}});
  }
  return parameters;
}

Json content(std::string_view type, Json schema) {
  Json media = Json::object();
  media[std::string(type)] = Json{{"schema", std::move(schema)}};
  return media;
}

Json error_json(std::string_view description) {
  return {{"description", description}, {"content", content("application/json", reference("Error"))}};
}

// The names are those that the routes for ACLs take.
std::string describe_right(const Right& right) {
  if (right.is_for_each) return "A user needs an ACL for each resource that the request names or lists.";
  if (!right.operation) return "A user needs no ACL.";
  return concat("A user needs the ACL ",
                protocol::acl_name(protocol::kAclOperations, std::to_underlying(*right.operation)),
                " on the ", protocol::acl_name(protocol::kAclResourceTypes, std::to_underlying(right.type)),
                right.or_on_cluster ? " or on the CLUSTER." : ".");
}

// Returns null for a route that knows no ACLs, such as a probe or a test control.
const Right* right_of(const Route& route) {
  for (const Rows* rows : {&all_rows(), &redpanda_rows()})
    if (const auto row = std::ranges::find(*rows, route.operation_id, &Row::id); row != rows->end())
      return &row->right;
  return nullptr;
}

Json operation_json(const Route& route) {
  Json operation{{"operationId", route.operation_id}, {"summary", route.summary}};
  if (const Right* right = right_of(route)) operation["description"] = describe_right(*right);
  if (Json parameters = parameters_json(route); !parameters.empty())
    operation["parameters"] = std::move(parameters);
  if (!route.request_schema.empty()) {
    operation["requestBody"] =
        Json{{"description", route.body_is_stream ? "One object, or several in a row." : "One object."},
             {"required", true},
             {"content", content("application/json", reference(route.request_schema))}};
  }
  Json success{{"description", route.success_status == 204 ? "Done." : "The answer."}};
  if (!route.response_schema.empty()) {
    const std::string_view name = route.response_schema.substr(0, route.response_schema.find("[]"));
    success["content"] = content(
        route.content_type, field_json({.name = {}, .type = name, .list = name != route.response_schema}));
  } else if (route.success_status != 204) {
    const bool document = route.content_type == "application/json";
    success["content"] =
        content(route.content_type, document ? Json{{"type", "object"}} : type_json("string"));
  }
  Json responses = Json::object();
  responses[std::to_string(route.success_status)] = std::move(success);
  if (route.operation_id == "getReadiness") {
    responses["503"] =
        Json{{"description", "Not ready."}, {"content", content("application/json", reference("Readiness"))}};
  }
  if (!route.request_schema.empty()) {
    responses["400"] = error_json(
        "Invalid JSON (with line and column), a field or query parameter that is unknown or given twice, "
        "or an invalid value.");
    responses["415"] = error_json("The Content-Type is not application/json.");
    responses["422"] = error_json("The body is empty.");
  } else if (!route.ignores_unknown_query) {
    responses["400"] = error_json("A query parameter that is unknown or given twice, or an invalid value.");
  }
  responses["default"] = error_json("The request was rejected or failed.");
  operation["responses"] = std::move(responses);
  if (route.audience == Audience::kReaders || route.audience == Audience::kTokenHolders)
    operation["security"] =
        Json::array({Json::object(), Json{{"token", Json::array()}}, Json{{"user", Json::array()}}});
  return operation;
}

}  // namespace

std::string make_openapi(const Router& router, std::string_view description) {
  Json paths = Json::object();
  for (const Route& route : router.routes())
    paths[std::string(route.path)][lower_case(route.method)] = operation_json(route);
  Json schemas = Json::object();
  const auto strict = request_schemas(router);
  for (const SchemaRow& row : openapi_schemas())
    schemas[std::string(row.name)] = schema_json(row, strict.contains(row.name));
  const Json document{{"openapi", "3.0.3"},
                      {"info",
                       {{"title", "Barnabas"},
                        {"version", "1"},
                        {"description", description.empty() ? kBrokerDescription : description}}},
                      {"paths", std::move(paths)},
                      {"components",
                       {{"schemas", std::move(schemas)},
                        {"securitySchemes",
                         {{"token", {{"type", "http"}, {"scheme", "bearer"}}},
                          {"user", {{"type", "http"}, {"scheme", "basic"}}}}}}}};
  return to_text(document);
}

void add_openapi_route(Router& router, std::string_view description) {
  // Generated for the first request, because it would be half of a start's work.
  struct Document {
    Router described;  // without the handlers, one of which owns this document
    std::once_flag is_made;
    std::string text;
  };
  const auto document = std::make_shared<Document>();
  router.add(http::open_route(
      "/openapi.json",
      [document, own = std::string(description)](RequestPtr, Responder responder) {
        std::call_once(document->is_made, [&] { document->text = make_openapi(document->described, own); });
        responder.send({.status = 200, .body = document->text});
      },
      "getOpenApi", "This document."));
  for (Route route : router.routes()) {
    route.handler = [](RequestPtr, Responder) {};
    document->described.add(std::move(route));
  }
}

}  // namespace barnabas::services
