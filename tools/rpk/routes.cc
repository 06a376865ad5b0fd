#include "tools/rpk/routes.h"

#include <chrono>
#include <nlohmann/json.hpp>

#include "network/http/urls.h"
#include "tools/framework/moment.h"

namespace barnabas::tools::rpk {

ForeignCluster routes_of(const Call& call, client::RegistryTransport registry) {
  return {call.admin(), "", std::chrono::seconds(10), std::move(registry), "-"};
}

client::RegistryTransport registry_if_found(const Call& call) {
  return call.own().finds_registry() ? call.own().registry_transport() : nullptr;
}

Query selection_of(const Call& call, std::int64_t now_ms, bool decodes) {
  Query query;
  for (const char* name : {"where", "text"})
    if (call.has(name)) query.emplace_back(name, call.value(name));
  if (call.has("text")) query.emplace_back("ignore_case", "true");
  for (const auto& [flag, parameter] : {std::pair("since", "time"), std::pair("until", "end_time")}) {
    if (!call.has(flag)) continue;
    const auto ms = parse_moment(call.value(flag), now_ms);
    if (!ms) refuse(concat("--", flag, " must be ", kMomentForms));
    query.emplace_back(parameter, concat(*ms));
  }
  if (query.empty()) return query;
  for (const char* part : {"key", "value"}) query.emplace_back(part, decodes ? "auto" : "text");
  return query;
}

std::string with_query(const std::string& path, const Query& query) {
  std::string target = path;
  for (const auto& [name, value] : query)
    target += concat(target.size() == path.size() ? '?' : '&', name, '=', http::percent_encode(value));
  return target;
}

json::Value body_of(const http::Response& response) {
  if (response.status != 200) refuse(reason_of(response));
  return json::parse_or_null(response.body);
}

}  // namespace barnabas::tools::rpk
