#include "broker/token_requests.h"

#include <algorithm>
#include <tuple>

#include "broker/refuse_request.h"
#include "common/strings/text.h"

namespace barnabas::broker {
namespace {

using protocol::ErrorCode;

// Tokens are only for clients that have proved who they are, and not by another token. Forwarded requests
// come over the broker's own connection.
bool may_use_tokens(const dispatch::ClientConnection& client) {
  if (client.has_token) return false;
  return client.is_forwarded || (client.login != nullptr && client.principal != "User:ANONYMOUS");
}

template <class Response>
bool refuse_change(const dispatch::RequestContext& context, dispatch::Reply<Response>& reply) {
  if (may_use_tokens(*context.client)) return false;
  Response response;
  response.expiry_timestamp_ms = -1;
  mark_refused(response, ErrorCode::kDelegationTokenRequestNotAllowed);
  reply.send(response);
  return true;
}

ErrorCode check(const dispatch::RequestContext& context,
                const protocol::CreateDelegationTokenRequest& request, const std::string& owner) {
  if (!may_use_tokens(*context.client)) return ErrorCode::kDelegationTokenRequestNotAllowed;
  if (owner != context.client->principal &&
      !context.allows(security::Operation::kCreateTokens, security::ResourceType::kUser, owner))
    return ErrorCode::kDelegationTokenAuthorizationFailed;
  const bool only_users =
      std::ranges::all_of(request.renewers, [](const auto& one) { return one.principal_type == "User"; });
  return only_users ? ErrorCode::kNone : ErrorCode::kInvalidPrincipalType;
}

}  // namespace

std::string owner_of(const dispatch::RequestContext& context,
                     const protocol::CreateDelegationTokenRequest& request) {
  if (request.owner_principal_name.value_or("").empty()) return context.client->principal;
  return concat(request.owner_principal_type.value_or(""), ":", *request.owner_principal_name);
}

protocol::CreateDelegationTokenResponse response_for(const std::string& owner, const std::string& requester) {
  protocol::CreateDelegationTokenResponse response;
  std::tie(response.principal_type, response.principal_name) = principal_parts(owner);
  std::tie(response.token_requester_principal_type, response.token_requester_principal_name) =
      principal_parts(requester);
  return response;
}

std::pair<std::string, std::string> principal_parts(const std::string& principal) {
  const auto colon = principal.find(':');
  return {principal.substr(0, colon), principal.substr(colon + 1)};
}

bool refuse_tokens(const dispatch::RequestContext& context,
                   const protocol::CreateDelegationTokenRequest& request,
                   dispatch::Reply<protocol::CreateDelegationTokenResponse>& reply) {
  const std::string owner = owner_of(context, request);
  const ErrorCode error = check(context, request, owner);
  if (error == ErrorCode::kNone) return false;
  auto response = response_for(owner, context.client->principal);
  response.issue_timestamp_ms = response.expiry_timestamp_ms = response.max_timestamp_ms = -1;
  mark_refused(response, error);
  reply.send(response);
  return true;
}

bool refuse_tokens(const dispatch::RequestContext& context, const protocol::RenewDelegationTokenRequest&,
                   dispatch::Reply<protocol::RenewDelegationTokenResponse>& reply) {
  return refuse_change(context, reply);
}

bool refuse_tokens(const dispatch::RequestContext& context, const protocol::ExpireDelegationTokenRequest&,
                   dispatch::Reply<protocol::ExpireDelegationTokenResponse>& reply) {
  return refuse_change(context, reply);
}

bool refuse_tokens(const dispatch::RequestContext& context, const protocol::DescribeDelegationTokenRequest&,
                   dispatch::Reply<protocol::DescribeDelegationTokenResponse>& reply) {
  if (may_use_tokens(*context.client)) return false;
  refuse_request(reply, ErrorCode::kDelegationTokenRequestNotAllowed);
  return true;
}

}  // namespace barnabas::broker
