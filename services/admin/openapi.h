// Generates /openapi.json, an OpenAPI 3.0 document, from the route table and the schemas.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "common/function_ref.h"
#include "services/http.h"

namespace barnabas::services {

// A JSON object in a request or response. In requests, also in nested objects, fields that are not listed are
// rejected (request_check.h).
struct SchemaRow {
  std::string_view name;
  std::string_view description;
  // "name:type" separated by spaces. The type is string, integer, int64, number, boolean, datetime, bytes,
  // scalar (a string, or a number or boolean that is converted to text), any, map, or the name of a schema;
  // "[]" makes it a list, "!" required, "?" nullable, in this order.
  std::string_view fields;
  bool resource = false;  // adds kind, metadata and cluster_id
  std::string_view more_fields = {};
  // Fields that the Confluent REST API has here but Barnabas does not support, separated by spaces. Only null
  // is accepted; other values are rejected with the reason.
  std::string_view unsupported = {};
  std::string_view unsupported_reason = {};
};

struct SchemaField {
  std::string_view name;
  std::string_view type;
  bool list = false;
  bool required = false;
  bool nullable = false;
};

std::span<const SchemaRow> openapi_schemas();
const SchemaRow* find_schema(std::string_view name);  // null: a simple type
// Visits all fields of the row in order, without allocating memory.
void for_each_field(const SchemaRow& row, FunctionRef<void(const SchemaField&)> visit);
std::string make_openapi(const Router& router, std::string_view description = {});
// Adds /openapi.json, which describes the routes of `router` and itself. Call it after adding all other
// routes. An empty description stands for that of a broker.
void add_openapi_route(Router& router, std::string_view description = {});

}  // namespace barnabas::services
