// The table of routes: finds the handler for a method and path.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "network/http/message.h"

namespace barnabas::http {

// Called on the server's thread; must not block. Keep the request pointer as long as the request is needed.
using Handler = std::function<void(RequestPtr, Responder)>;

struct QueryParameter {
  std::string_view name;
  std::string_view type;  // "string", "integer", "boolean"
  std::string_view description;
  bool required = false;
  bool repeated = false;
};

// Who may use a route. Except for kPrograms, every change also needs the token or a user.
enum class Audience : std::uint8_t {
  kReaders,       // see Access::readers and check_user
  kEverybody,     // the response has no data of users
  kMonitors,      // everybody, but the response has names; see Access::hides_names
  kProbes,        // as kEverybody without a query, and as kMonitors with one
  kTokenHolders,  // no user has a right to it
  kPrograms,      // as kReaders, but without Access::check_user, only browsers need the token
};

struct Route {
  std::string_view method;
  std::string_view path;  // segments are literal or {parameter}; a literal wins over a parameter
  std::string_view operation_id = {};
  std::string_view summary = {};
  Handler handler;
  Audience audience = Audience::kReaders;
  std::vector<QueryParameter> query = {};
  bool ignores_unknown_query = false;  // probes and scrapers may add parameters of their own

  // The rest only describes the route, for a document such as /openapi.json.
  std::string_view request_schema = {};   // empty: no body
  std::string_view response_schema = {};  // empty: no body, or not JSON
  int success_status = 200;
  std::string_view content_type = "application/json";  // of the response
  bool body_is_stream = false;                         // accepts several consecutive objects
};

// A GET that everybody may send, with any query.
Route open_route(std::string_view path, Handler handler, std::string_view id = {},
                 std::string_view summary = {}, std::string_view response_schema = {});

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
    Audience audience = Audience::kReaders;  // of the route, or else of another one with this path
  };
  // HEAD uses the route of GET.
  Match match(std::string_view method, std::string_view path) const;

  // Checks the query, which is as it was sent, and calls the handler. Answers itself if there is no route.
  void serve(Request request, std::string_view query, Responder responder, bool is_read_only = false) const;
  // The same for a caller in this process; `request.path` may have a query. Blocks, and returns only the
  // first part of a streamed body.
  Response ask(Request request) const;

 private:
  std::vector<Route> routes_;
};

std::vector<std::string_view> split_path(std::string_view path);

}  // namespace barnabas::http
