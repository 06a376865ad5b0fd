#include "broker/handlers/security/apis.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/configs/component_settings.h"
#include "broker/refuse_request.h"
#include "common/strings/text.h"
#include "controller/managers/delegation_tokens.h"

namespace barnabas::broker {
namespace {

using controller::ApiResult;
using controller::DelegationToken;
using protocol::DescribeDelegationTokenResponse;
using protocol::ErrorCode;

controller::ChangeTokenCommand change_of(const dispatch::RequestContext& context, Buffer hmac,
                                         std::int64_t period_ms) {
  controller::ChangeTokenCommand command;
  command.requester = context.client->principal;
  command.hmac = std::move(hmac);
  command.period_ms = period_ms;
  return command;
}

template <class Response>
auto answer_change(dispatch::Reply<Response> reply) {
  return [reply = std::move(reply)](ApiResult<std::int64_t> expiry_ms) mutable {
    Response response;
    if (expiry_ms)
      response.expiry_timestamp_ms = *expiry_ms;
    else
      mark_refused(response, expiry_ms.error().code);
    reply.send(response);
  };
}

// Whether a request that names these owners means the token. Without a list it means all tokens.
bool is_meant(const DelegationToken& token, const std::optional<std::vector<std::string>>& owners) {
  return !owners || std::ranges::any_of(*owners, [&](const auto& owner) { return token.belongs_to(owner); });
}

bool may_see(const dispatch::RequestContext& context, const std::string& id, const DelegationToken& token) {
  using enum security::Operation;
  using enum security::ResourceType;
  return token.belongs_to(context.client->principal) || context.allows(kDescribe, kDelegationToken, id) ||
         context.allows(kDescribeTokens, kUser, token.owner);
}

void add_token(DescribeDelegationTokenResponse& response, const std::string& id, const DelegationToken& token,
               const std::string& secret) {
  auto& shown = response.tokens.emplace_back();
  std::tie(shown.principal_type, shown.principal_name) = principal_parts(token.owner);
  std::tie(shown.token_requester_principal_type, shown.token_requester_principal_name) =
      principal_parts(token.requester);
  shown.issue_timestamp = token.issue_ms;
  shown.expiry_timestamp = token.expiration_ms;
  shown.max_timestamp = token.max_ms;
  shown.token_id = id;
  shown.hmac = controller::token_hmac(secret, id);
  for (const std::string& renewer : token.renewers) {
    auto& added = shown.renewers.emplace_back();
    std::tie(added.principal_type, added.principal_name) = principal_parts(renewer);
  }
}

}  // namespace

void handle_create_delegation_token(const dispatch::RequestContext& context, const AdminService& service,
                                    protocol::CreateDelegationTokenRequest&& request,
                                    dispatch::Reply<protocol::CreateDelegationTokenResponse> reply) {
  if (refuse_tokens(context, request, reply)) return;
  controller::CreateTokenCommand command;
  command.owner = owner_of(context, request);
  command.requester = context.client->principal;
  command.lifetime_ms = request.max_lifetime_ms;
  for (const auto& renewer : request.renewers)
    command.renewers.push_back(concat(renewer.principal_type, ":", renewer.principal_name));
  auto response = response_for(command.owner, command.requester);
  service.controller.create_token(
      std::move(command), [response = std::move(response),
                           reply = std::move(reply)](ApiResult<controller::NewToken> created) mutable {
        if (created) {
          response.issue_timestamp_ms = created->token.issue_ms;
          response.expiry_timestamp_ms = created->token.expiration_ms;
          response.max_timestamp_ms = created->token.max_ms;
          response.token_id = std::move(created->id);
          response.hmac = std::move(created->hmac);
        } else {
          mark_refused(response, created.error().code);
        }
        reply.send(response);
      });
}

void handle_renew_delegation_token(const dispatch::RequestContext& context, const AdminService& service,
                                   protocol::RenewDelegationTokenRequest&& request,
                                   dispatch::Reply<protocol::RenewDelegationTokenResponse> reply) {
  if (refuse_tokens(context, request, reply)) return;
  service.controller.renew_token(change_of(context, std::move(request.hmac), request.renew_period_ms),
                                 answer_change(std::move(reply)));
}

void handle_expire_delegation_token(const dispatch::RequestContext& context, const AdminService& service,
                                    protocol::ExpireDelegationTokenRequest&& request,
                                    dispatch::Reply<protocol::ExpireDelegationTokenResponse> reply) {
  if (refuse_tokens(context, request, reply)) return;
  service.controller.expire_token(change_of(context, std::move(request.hmac), request.expiry_time_period_ms),
                                  answer_change(std::move(reply)));
}

void handle_describe_delegation_token(const dispatch::RequestContext& context, const AdminService& service,
                                      protocol::DescribeDelegationTokenRequest&& request,
                                      dispatch::Reply<DescribeDelegationTokenResponse> reply) {
  if (refuse_tokens(context, request, reply)) return;
  const std::string secret = token_secret(*service.configs.layers());
  if (secret.empty()) return refuse_request(reply, ErrorCode::kDelegationTokenAuthDisabled);
  std::optional<std::vector<std::string>> owners;
  if (request.owners) {
    owners.emplace();
    for (const auto& owner : *request.owners)
      owners->push_back(concat(owner.principal_type, ":", owner.principal_name));
  }
  DescribeDelegationTokenResponse response;
  const auto image = service.metadata.get();
  for (const auto& [id, token] : image->delegation_tokens())
    if (is_meant(token, owners) && may_see(context, id, token)) add_token(response, id, token, secret);
  reply.send(response);
}

}  // namespace barnabas::broker
