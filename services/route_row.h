// A route as one row: what it is called, the right that it needs, and the function that answers it.
#pragma once

#include <utility>
#include <variant>
#include <vector>

#include "services/http.h"
#include "services/rights.h"

namespace barnabas::services {

struct TokenOnly {};  // the traits of a service that refuses all users

// Each service has its own type of function, and runs it on its own threads. `Traits` has what only that
// service needs.
template <class Function, class Traits = std::monostate>
struct RouteRow {
  using Text = std::string_view;  // of a literal
  using Query = std::vector<QueryParameter>;

  // A route that /openapi.json describes.
  RouteRow(Text verb, Text pattern, Text name, Text purpose, Right needed, Function function, Text response,
           Text request = {}, Query parameters = {}, Traits more = {})
      : method(verb),
        path(pattern),
        id(name),
        summary(purpose),
        right(needed),
        run(std::move(function)),
        response_schema(response),
        request_schema(request),
        query(std::move(parameters)),
        traits(more) {}
  // The same without a right and schemas.
  RouteRow(Text verb, Text pattern, Text name, Text purpose, Function function, Query parameters = {})
    requires std::same_as<Traits, TokenOnly>
      : RouteRow(verb, pattern, name, purpose, {}, std::move(function), {}, {}, std::move(parameters)) {}
  // A route of another product's API, which that product describes.
  RouteRow(Text verb, Text pattern, Right needed, Function function, Traits more = {})
      : RouteRow(verb, pattern, {}, {}, needed, std::move(function), {}, {}, {}, more) {}

  // The entry for a router. `handler` must check the right, and call the function.
  Route route(Handler handler, Audience audience = Audience::kReaders) const {
    return {method,   path,  id,    summary,        std::move(handler),
            audience, query, false, request_schema, response_schema};
  }

  Text method, path, id, summary;
  Right right;
  Function run;
  // Names in openapi_schemas(), with "[]" for an array. The body of a request may have only the fields that
  // its schema lists.
  Text response_schema, request_schema;
  Query query;
  Traits traits;
};

}  // namespace barnabas::services
