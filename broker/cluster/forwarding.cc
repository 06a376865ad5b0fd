#include "broker/cluster/forwarding.h"

#include <arpa/inet.h>

#include <array>
#include <string_view>
#include <utility>

#include "broker/token_requests.h"
#include "common/strings/text.h"
#include "dispatch/facts.h"
#include "protocol/messages/alter_client_quotas_request.h"
#include "protocol/messages/alter_client_quotas_response.h"
#include "protocol/messages/alter_partition_reassignments_request.h"
#include "protocol/messages/alter_partition_reassignments_response.h"
#include "protocol/messages/alter_user_scram_credentials_request.h"
#include "protocol/messages/alter_user_scram_credentials_response.h"
#include "protocol/messages/create_acls_request.h"
#include "protocol/messages/create_acls_response.h"
#include "protocol/messages/create_partitions_request.h"
#include "protocol/messages/create_partitions_response.h"
#include "protocol/messages/create_topics_request.h"
#include "protocol/messages/create_topics_response.h"
#include "protocol/messages/default_principal_data.h"
#include "protocol/messages/delete_acls_request.h"
#include "protocol/messages/delete_acls_response.h"
#include "protocol/messages/delete_topics_request.h"
#include "protocol/messages/delete_topics_response.h"
#include "protocol/messages/describe_quorum_request.h"
#include "protocol/messages/describe_quorum_response.h"
#include "protocol/messages/elect_leaders_request.h"
#include "protocol/messages/elect_leaders_response.h"
#include "protocol/messages/envelope_response.h"
#include "protocol/messages/update_features_request.h"
#include "protocol/messages/update_features_response.h"
#include "protocol/wire/writer.h"

namespace barnabas::broker {
namespace {

constexpr std::chrono::milliseconds kForwardTimeout(30'000);

// The client's principal, after a version.
Buffer principal_bytes(const dispatch::ClientConnection& client) {
  const std::string_view principal = client.principal;
  const auto colon = principal.find(':');
  protocol::DefaultPrincipalData data;
  data.type = principal.substr(0, colon);
  data.name = principal.substr(colon + 1);
  data.token_authenticated = client.has_token;
  protocol::Writer writer;
  writer.int16(0);
  data.encode(writer, 0);
  return writer.finish().to_buffer();
}

Buffer address_bytes(const std::string& address) {
  std::array<std::uint8_t, 16> bytes{};
  if (::inet_pton(AF_INET, address.c_str(), bytes.data()) == 1) return {bytes.begin(), bytes.begin() + 4};
  if (::inet_pton(AF_INET6, address.c_str(), bytes.data()) == 1) return {bytes.begin(), bytes.end()};
  return {127, 0, 0, 1};
}

void forward(ControllerClient& client, const dispatch::RequestContext& context, dispatch::RawReply reply) {
  client.ask<protocol::EnvelopeResponse>(
      envelope_of(*context.client, context.frame.view), kForwardTimeout,
      [reply = std::move(reply)](Result<protocol::EnvelopeResponse, client::Error> response) mutable {
        if (!response)
          return reply.close(concat("the controller does not answer: ", response.error().to_string()));
        if (response->error_code != 0 || !response->response_data)
          return reply.close(concat("the controller refuses the request: ",
                                    protocol::error_name(protocol::error_from_wire(response->error_code))));
        reply.relay(Payload::own(std::move(*response->response_data)));
      });
}

// The controller does not see how the client is connected.
template <class Request, class Response>
void add_token_api(dispatch::ApiTable& apis, ControllerClient& client) {
  apis.add<Request, Response>([&client](const dispatch::RequestContext& context, const Request& request,
                                        dispatch::Reply<Response> reply) {
    if (!refuse_tokens(context, request, reply)) forward(client, context, std::move(reply).take());
  });
}

// Kafka's clients expect to wait for a controller. Our doctor and console would then get no answer to the
// later requests on their connection, which explain the outage.
void add_quorum_api(dispatch::ApiTable& apis, ControllerClient& client, const QuorumContact& contact) {
  apis.add<protocol::DescribeQuorumRequest, protocol::DescribeQuorumResponse>(
      [&client, &contact](const dispatch::RequestContext& context, const protocol::DescribeQuorumRequest&,
                          dispatch::Reply<protocol::DescribeQuorumResponse> reply) {
        if (!context.client_id_or_empty().starts_with("barnabas-") || contact.outage().empty())
          return forward(client, context, std::move(reply).take());
        protocol::DescribeQuorumResponse response;
        response.error_code = protocol::wire(protocol::ErrorCode::kNotLeaderOrFollower);
        reply.send(response);
      });
}

template <class Request, class Response>
void ask_as_broker(ControllerClient& client, const dispatch::RequestContext& context, Request request,
                   dispatch::Reply<Response> reply) {
  auto answered = [reply = std::move(reply)](Result<Response, client::Error> response) mutable {
    if (response) return reply.send(*response);
    reply.close(concat("the controller does not answer: ", response.error().to_string()));
  };
  client.ask<Response>(std::move(request), kForwardTimeout, std::move(answered), context.api_version);
}

template <class Request, class Response>
void add_own_api(dispatch::ApiTable& apis, ControllerClient& client) {
  apis.add<Request, Response>(
      [&client](const dispatch::RequestContext& context, Request&& request, dispatch::Reply<Response> reply) {
        ask_as_broker(client, context, std::move(request), std::move(reply));
      });
}

}  // namespace

protocol::EnvelopeRequest envelope_of(const dispatch::ClientConnection& asker, ByteView request) {
  protocol::EnvelopeRequest envelope;
  envelope.request_data.assign(request.begin(), request.end());
  envelope.request_principal = principal_bytes(asker);
  envelope.client_host_address = address_bytes(asker.peer_address);
  return envelope;
}

void add_own_change_apis(dispatch::ApiTable& apis, ControllerClient& client) {
  add_own_api<protocol::CreateTopicsRequest, protocol::CreateTopicsResponse>(apis, client);
  add_own_api<protocol::DeleteTopicsRequest, protocol::DeleteTopicsResponse>(apis, client);
  add_own_api<protocol::CreatePartitionsRequest, protocol::CreatePartitionsResponse>(apis, client);
  add_own_api<protocol::CreateAclsRequest, protocol::CreateAclsResponse>(apis, client);
  add_own_api<protocol::DeleteAclsRequest, protocol::DeleteAclsResponse>(apis, client);
  add_own_api<protocol::ElectLeadersRequest, protocol::ElectLeadersResponse>(apis, client);
  add_own_api<protocol::AlterPartitionReassignmentsRequest, protocol::AlterPartitionReassignmentsResponse>(
      apis, client);
  add_own_api<protocol::AlterClientQuotasRequest, protocol::AlterClientQuotasResponse>(apis, client);
  add_own_api<protocol::AlterUserScramCredentialsRequest, protocol::AlterUserScramCredentialsResponse>(
      apis, client);
  add_own_api<protocol::DescribeQuorumRequest, protocol::DescribeQuorumResponse>(apis, client);
  add_own_api<protocol::UpdateFeaturesRequest, protocol::UpdateFeaturesResponse>(apis, client);
}

void add_own_reassignment_list(dispatch::ApiTable& apis, ControllerClient& client, ListReassignments local) {
  apis.add<protocol::ListPartitionReassignmentsRequest, protocol::ListPartitionReassignmentsResponse>(
      [&client, local = std::move(local)](const dispatch::RequestContext& context, auto request, auto reply) {
        if (!request.include_nodes) return local(context, std::move(request), std::move(reply));
        ask_as_broker(client, context, std::move(request), std::move(reply));
      });
}

void add_forwarded_apis(dispatch::ApiTable& apis, ControllerClient& client, const QuorumContact& contact) {
  for (const dispatch::ApiFacts& facts : dispatch::facts_table::kRows)
    if (facts.has_any(dispatch::kRelayed) && facts.key != protocol::ApiKey::kDescribeQuorum)
      apis.relay(facts.key, [&client](const dispatch::RequestContext& context, dispatch::RawReply reply) {
        forward(client, context, std::move(reply));
      });
  add_quorum_api(apis, client, contact);
  add_token_api<protocol::CreateDelegationTokenRequest, protocol::CreateDelegationTokenResponse>(apis,
                                                                                                 client);
  add_token_api<protocol::RenewDelegationTokenRequest, protocol::RenewDelegationTokenResponse>(apis, client);
  add_token_api<protocol::ExpireDelegationTokenRequest, protocol::ExpireDelegationTokenResponse>(apis,
                                                                                                 client);
}

}  // namespace barnabas::broker
