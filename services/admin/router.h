// Finds the handler for a method and path. /openapi.json is generated from the same table.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "services/admin/http.h"

namespace barnabas::admin {

// Called on the server's thread; must not block. Keep the request pointer as long as the request is needed.
using Handler = std::function<void(RequestPtr, Responder)>;

struct QueryParameter {
  std::string_view name;
  std::string_view type;  // "string", "integer", "boolean"
  std::string_view description;
  bool required = false;
  bool repeated = false;
};

struct Route {
  std::string_view method;
  std::string_view path;  // segments are literal or {parameter}; a literal wins over a parameter
  std::string_view operation_id;
  std::string_view summary;
  Handler handler;
  std::vector<QueryParameter> query = {};
  // A name of openapi_schemas(); empty: no body. The handler gets the parsed body, which has only fields that
  // the schema lists.
  std::string_view request_schema = {};
  std::string_view response_schema = {};  // empty: no body, or not JSON
  int success_status = 200;
  std::string_view content_type = "application/json";  // of the response
  bool body_is_stream = false;                         // accepts several consecutive objects
  bool ignores_unknown_query = false;                  // probes and scrapers may add parameters of their own
  bool checks_itself = false;                          // the handler gets query and body as they were sent
};

// Constant once the server runs; thread-safe.
class Router {
 public:
  void add(Route route);
  const std::vector<Route>& routes() const { return routes_; }

  struct Match {
    const Route* route = nullptr;  // null: see `allowed`
    std::map<std::string, std::string, std::less<>> parameters;
    std::string allowed;  // the path's methods, "GET, HEAD, OPTIONS"; empty: no such path
    bool broken_path = false;
  };
  // HEAD uses the route of GET.
  Match match(std::string_view method, std::string_view path) const;

 private:
  std::vector<Route> routes_;
};

std::vector<std::string_view> split_path(std::string_view path);

}  // namespace barnabas::admin
