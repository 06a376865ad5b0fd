// Helpers for the routes: cluster check, links, errors. Include only in .cc files.
#pragma once

#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>

#include "services/admin/backend.h"
#include "services/admin/json.h"
#include "services/admin/router.h"

namespace barnabas::admin {

Response backend_error(const BackendError& error);

// A request in progress. Move-only: it is moved into the callbacks.
struct Call {
  RequestPtr request;
  Responder responder;
  Backend& backend;
  std::unique_ptr<Backend> own = {};  // `backend`, if the user's rights are limited
  ClusterInfo cluster = {};

  void fail(const BackendError& error) { responder.send(backend_error(error)); }
  void bad_request(std::string_view message) { responder.send(error_response(400, message)); }
  void not_found(std::string_view message) { responder.send(error_response(404, message)); }
  void send(int status, const Json& json) { responder.send(json_response(status, json)); }
  void send_nothing() { responder.send({.status = 204}); }

  const std::string& parameter(std::string_view name) const { return request->parameter(name); }
  // A parameter of the path as a number; if it is not one, sends 404 and returns nothing.
  std::optional<std::int32_t> number(std::string_view name);
  // The checked body of a route that declares one: the object, or the first one of a stream.
  const Json& body() const { return request->json->values.front(); }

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

// A call with the rights of the request's user. Use only its backend from then on.
Call begin_call(Backend& backend, RequestPtr request, Responder responder);

// Converts Kafka's "PreparingRebalance" to the form of REST v3: "PREPARING_REBALANCE".
std::string upper_snake(std::string_view text);

// Wraps a handler below /v3/clusters/{cluster_id}: sends 404 unless the id is that of this cluster. A path
// without an id means this cluster.
Handler in_cluster(Backend& backend, std::function<void(Call)> handler);

// Returns a callback that sends the error, or continues with the call and the value.
template <class T, class Next>
Answer<T> then(Call call, Next next) {
  return [call = std::move(call), next = std::move(next)](Result<T, BackendError> result) mutable {
    if (!result) return call.fail(result.error());
    next(std::move(call), std::move(*result));
  };
}

}  // namespace barnabas::admin
