#include "broker/handlers/cluster/apis.h"

#include <string>

#include "broker/access.h"
#include "broker/node_client_id.h"
#include "broker/refuse_request.h"
#include "common/strings/text.h"
#include "controller/features.h"
#include "controller/node_notes.h"
#include "protocol/error_code.h"

namespace barnabas::broker {
namespace {

using controller::MetadataImage;
using protocol::DescribeClusterRequest;
using protocol::DescribeClusterResponse;
using protocol::ErrorCode;

constexpr std::int8_t kBrokers = 1;
constexpr std::int8_t kControllers = 2;

std::string endpoint_name(std::int8_t type) {
  return type == kControllers ? "CONTROLLER" : "BROKER";
}

void refuse(DescribeClusterResponse& response, std::int8_t wanted, std::int8_t here) {
  if (wanted != kBrokers && wanted != kControllers) {
    response.error_code = static_cast<std::int16_t>(ErrorCode::kUnsupportedEndpointType);
    response.error_message = concat("Unsupported endpoint type ", static_cast<int>(wanted));
    return;
  }
  response.error_code = static_cast<std::int16_t>(ErrorCode::kMismatchedEndpointType);
  response.error_message = concat("The request was sent to an endpoint of type ", endpoint_name(here),
                                  ", but we wanted an endpoint of type ", endpoint_name(wanted));
}

void add_brokers(DescribeClusterResponse& response, const MetadataImage& image, const AdminService& service,
                 const dispatch::ClientConnection& client, bool with_fenced) {
  for (const auto& [id, broker] : image.brokers()) {
    const auto* endpoint = broker->endpoint(client.listener);
    const bool fenced = broker->fenced;
    if (endpoint == nullptr || (fenced && !with_fenced)) continue;
    auto& added = response.brokers.emplace_back();
    added.broker_id = id;
    Address address = service.addresses.of(id, *endpoint, client);
    added.host = std::move(address.host);
    added.port = address.port;
    added.rack = broker->rack;
    added.is_fenced = fenced;
    // Every broker forwards controller requests, so any active broker can be named.
    if (response.controller_id < 0 && broker->active()) response.controller_id = id;
  }
}

void add_controllers(DescribeClusterResponse& response, const MetadataImage& image,
                     const AdminService& service, const dispatch::ClientConnection& client) {
  response.controller_id = image.controller_id();
  for (const auto& [id, controller] : image.controllers()) {
    if (controller::was_removed(image, id, controller->incarnation_id)) continue;
    for (const auto& endpoint : controller->endpoints) {
      if (endpoint.listener != client.listener) continue;
      auto& added = response.brokers.emplace_back();
      added.broker_id = id;
      Address address = service.addresses.of(id, endpoint, client);
      added.host = std::move(address.host);
      added.port = address.port;
    }
  }
}

// A follower asks one question at a time.
void compare_range(const AdminService& service, const Access& access,
                   const DescribeClusterRequest::RangeToCompare& question,
                   dispatch::Reply<DescribeClusterResponse> reply) {
  auto send = [reply = std::move(reply)](DescribeClusterResponse::ComparedRange answer) mutable {
    DescribeClusterResponse response;
    response.compared_ranges.push_back(std::move(answer));
    reply.send(response);
  };
  if (access.allows_cluster(Operation::kClusterAction))
    return service.compare_range(question, std::move(send));
  DescribeClusterResponse::ComparedRange refusal;
  refusal.error_code = protocol::wire(ErrorCode::kClusterAuthorizationFailed);
  send(std::move(refusal));
}

}  // namespace

void handle_describe_cluster(const dispatch::RequestContext& context, const AdminService& service,
                             DescribeClusterRequest&& request,
                             dispatch::Reply<DescribeClusterResponse> reply) {
  const auto image = service.metadata.get();
  const bool on_controller = service.is_of_controller;
  const Access access(context);
  if (service.compare_range && !request.ranges_to_compare.empty())
    return compare_range(service, access, request.ranges_to_compare.front(), std::move(reply));
  // Such metadata does not list the controllers. A starting node asks only for the cluster's id.
  if (on_controller && image->metadata_version() > 0 &&
      image->metadata_version() < controller::kLevelControllerRegistration &&
      purpose_in(context.client_id_or_empty()).empty()) {
    DescribeClusterResponse response;
    response.error_code = protocol::wire(ErrorCode::kUnsupportedVersion);
    response.error_message = "metadata.version is too old for clients to connect to controllers.";
    return reply.send(response);
  }
  if (on_controller && !access.allows_cluster(Operation::kAlter))
    return refuse_request(reply, ErrorCode::kClusterAuthorizationFailed);
  const std::int8_t here = on_controller ? kControllers : kBrokers;
  DescribeClusterResponse response;
  if (request.endpoint_type != here) {
    refuse(response, request.endpoint_type, here);
    return reply.send(response);
  }
  response.endpoint_type = here;
  response.cluster_id = image->cluster_id();
  if (on_controller) {
    add_controllers(response, *image, service, *context.client);
  } else {
    add_brokers(response, *image, service, *context.client, request.include_fenced_brokers);
  }
  if (request.include_cluster_authorized_operations)
    response.cluster_authorized_operations = access.cluster_operations();
  if (service.add_observations) service.add_observations(access, request, response);
  reply.send(response);
}

}  // namespace barnabas::broker
