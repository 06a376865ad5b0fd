#include "network/http/router.h"

#include <algorithm>
#include <future>

#include "common/assert.h"
#include "common/strings/name_hint.h"
#include "common/strings/text.h"
#include "network/http/urls.h"

namespace barnabas::http {
namespace {

bool is_parameter(std::string_view segment) {
  return segment.size() > 2 && segment.front() == '{' && segment.back() == '}';
}

bool fits(const std::vector<std::string_view>& pattern, const std::vector<std::string_view>& path) {
  if (pattern.size() != path.size()) return false;
  for (std::size_t at = 0; at < path.size(); ++at) {
    if (is_parameter(pattern[at]) ? path[at].empty() : pattern[at] != path[at]) return false;
  }
  return true;
}

// Of two patterns that match the same path, prefers the one with a literal segment further left.
bool more_literal(const std::vector<std::string_view>& left, const std::vector<std::string_view>& right) {
  for (std::size_t at = 0; at < left.size(); ++at) {
    if (is_parameter(left[at]) != is_parameter(right[at])) return is_parameter(right[at]);
  }
  return false;
}

// Empty if the route accepts the parameter.
std::string check_parameter(const Route& route, const Request& request, const std::string& name,
                            const std::string& value) {
  constexpr std::size_t kShownNameBytes = 80;
  const auto declared = std::ranges::find(route.query, name, &QueryParameter::name);
  if (declared == route.query.end()) {
    if (route.ignores_unknown_query) return "";
    std::vector<std::string_view> known;
    for (const QueryParameter& parameter : route.query) known.push_back(parameter.name);
    return concat("Unrecognized query parameter: ", name.substr(0, kShownNameBytes),
                  name.size() > kShownNameBytes ? "..." : "", ". ",
                  known.empty() ? "This path takes none." : name_hint(name, known, "parameters"));
  }
  if (!declared->repeated && request.query_values(name).size() > 1)
    return concat("The query parameter '", name, "' is given more than once.");
  if (declared->type == "boolean" && !parse_flag(value)) return concat("'", name, "' must be true or false.");
  return "";
}

}  // namespace

std::vector<std::string_view> split_path(std::string_view path) {
  std::vector<std::string_view> segments;
  if (!path.empty() && path.front() == '/') path.remove_prefix(1);
  for (;;) {
    const auto slash = path.find('/');
    segments.push_back(path.substr(0, slash));
    if (slash == std::string_view::npos) return segments;
    path.remove_prefix(slash + 1);
  }
}

Route open_route(std::string_view path, Handler handler, std::string_view id, std::string_view summary,
                 std::string_view response_schema) {
  return {.method = "GET",
          .path = path,
          .operation_id = id,
          .summary = summary,
          .handler = std::move(handler),
          .audience = Audience::kEverybody,
          .ignores_unknown_query = true,
          .response_schema = response_schema};
}

void Router::add(Route route) {
  ASSERT(route.handler != nullptr && route.path.starts_with('/'));
  routes_.push_back(std::move(route));
}

Router::Match Router::match(std::string_view method, std::string_view path) const {
  Match match;
  const auto segments = split_path(path);
  const std::string_view wanted = method == "HEAD" ? "GET" : method;
  std::vector<std::string_view> best;
  std::vector<std::string_view> methods;
  for (const Route& route : routes_) {
    auto pattern = split_path(route.path);
    if (!fits(pattern, segments)) continue;
    if (!best.empty() && more_literal(best, pattern)) continue;
    if (best.empty() || more_literal(pattern, best)) {
      best = pattern;
      methods.clear();
      match.route = nullptr;
    }
    methods.push_back(route.method);
    if (route.method == wanted) match.route = &route;
    match.audience = (match.route != nullptr ? *match.route : route).audience;
  }
  if (best.empty()) return match;
  if (std::find(methods.begin(), methods.end(), "GET") != methods.end()) methods.push_back("HEAD");
  methods.push_back("OPTIONS");
  for (const std::string_view one : methods)
    match.allowed += (match.allowed.empty() ? "" : ", ") + std::string(one);
  for (std::size_t at = 0; at < best.size(); ++at) {
    if (!is_parameter(best[at])) continue;
    auto decoded = percent_decode(segments[at]);
    if (!decoded) {
      match.broken_path = true;
      return match;
    }
    match.parameters.emplace(best[at].substr(1, best[at].size() - 2), std::move(*decoded));
  }
  return match;
}

void Router::serve(Request request, std::string_view query, Responder responder, bool is_read_only) const {
  auto parsed = parse_query(query);
  Match found = match(request.method, request.path);
  if (!parsed || found.broken_path)
    return responder.send(error_response(400, "The URL has an invalid escape."));
  if (found.allowed.empty()) return responder.send(error_response(404, "HTTP 404 Not Found"));
  if (found.route == nullptr) {
    if (is_read_only) found.allowed = found.allowed.contains("GET") ? "GET, HEAD, OPTIONS" : "OPTIONS";
    Response response = request.method == "OPTIONS" ? Response{.status = 204}
                                                    : error_response(405, "HTTP 405 Method Not Allowed");
    response.headers.emplace_back("Allow", found.allowed);
    return responder.send(std::move(response));
  }
  request.query = std::move(*parsed);
  request.parameters = std::move(found.parameters);
  for (const auto& [name, value] : request.query)
    if (const std::string error = check_parameter(*found.route, request, name, value); !error.empty())
      return responder.send(error_response(400, error));
  found.route->handler(std::make_shared<const Request>(std::move(request)), std::move(responder));
}

Response Router::ask(Request request) const {
  const std::size_t question = std::min(request.path.find('?'), request.path.size());
  const std::string query = request.path.substr(std::min(question + 1, request.path.size()));
  request.path.resize(question);
  std::promise<Response> promise;
  auto response = promise.get_future();
  serve(std::move(request), query,
        Responder([own = std::move(promise)](Response answer) mutable { own.set_value(std::move(answer)); }));
  return response.get();
}

}  // namespace barnabas::http
