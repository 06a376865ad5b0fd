// An HTTP request to a cluster, with its user and the links of its response. Include only in .cc files.
#pragma once

#include <memory>
#include <string>

#include "services/admin/json.h"
#include "services/admin/service.h"
#include "services/rights.h"

namespace barnabas::services {

// A value that streamed lists and live tails copy. The service outlives the response.
struct Call {
  Call(Service& of, RequestPtr asked)
      : service(of), kept(std::move(asked)), request(*kept), rights(of.authorizer(), request) {}

  Service& service;
  const RequestPtr kept;
  const Request& request;
  const Rights rights;
  std::shared_ptr<const JsonBody> json = {};  // of a route that declares a body
  ClusterInfo cluster = {};                   // of a node, or of a route with {cluster_id}

  const std::string& parameter(std::string_view name) const { return request.parameter(name); }
  // False unless the query has this flag as true.
  bool flag(std::string_view name) const {
    return parse_flag(request.query_value(name).value_or("")).value_or(false);
  }
  // As Request::lapse, also for a virtual cluster that has ended.
  std::optional<Response> lapse() const;
  // The checked body, or the first object of a stream; an empty object for a route without one.
  const Json& document() const;

  // The URL of a resource of this cluster. Escapes the segments: {"topics", name}.
  std::string url(std::initializer_list<std::string_view> segments) const;
  Json related(std::initializer_list<std::string_view> segments) const {
    return {{"related", url(segments)}};
  }
  // An item with kind, metadata and cluster_id; `name` follows "crn:///kafka=<id>".
  Json item(std::string_view kind, std::initializer_list<std::string_view> segments,
            const std::string& name) const;
  Json list(std::string_view kind, std::initializer_list<std::string_view> segments, Json data) const;
};

// Converts Kafka's "PreparingRebalance" to the form of REST v3: "PREPARING_REBALANCE".
std::string upper_snake(std::string_view text);

}  // namespace barnabas::services
