#include "client/admin/tokens.h"

#include "client/admin/first_error.h"
#include "protocol/messages/create_delegation_token_request.h"
#include "protocol/messages/create_delegation_token_response.h"
#include "protocol/messages/describe_delegation_token_request.h"
#include "protocol/messages/describe_delegation_token_response.h"
#include "protocol/messages/expire_delegation_token_request.h"
#include "protocol/messages/expire_delegation_token_response.h"
#include "protocol/messages/renew_delegation_token_request.h"
#include "protocol/messages/renew_delegation_token_response.h"

namespace barnabas::client {
namespace {

template <class Entry>
void put_principals(const TokenPrincipals& principals, std::vector<Entry>& entries) {
  for (const TokenPrincipal& principal : principals) {
    Entry& added = entries.emplace_back();
    added.principal_type = principal.type;
    added.principal_name = principal.name;
  }
}

// Without renewers and times, whose fields differ between the responses.
template <class Part>
DelegationToken token_in(const Part& part) {
  return {.id = part.token_id,
          .hmac = part.hmac,
          .owner = {part.principal_type, part.principal_name},
          .requester = {part.token_requester_principal_type, part.token_requester_principal_name},
          .renewers = {}};
}

template <class Response>
Result<std::int64_t, Error> expiry_in(const Response& response) {
  return outcome_of(response, response.expiry_timestamp_ms);
}

}  // namespace

AdminCall<DelegationToken> create_token(const std::optional<TokenPrincipal>& owner,
                                        const TokenPrincipals& renewers, std::int64_t max_lifetime_ms) {
  using Response = protocol::CreateDelegationTokenResponse;
  protocol::CreateDelegationTokenRequest request;
  request.max_lifetime_ms = max_lifetime_ms;
  put_principals(renewers, request.renewers);
  if (owner) {
    request.owner_principal_type = owner->type;
    request.owner_principal_name = owner->name;
  }
  const auto read = [renewers](const Response& response) {
    DelegationToken token = token_in(response);
    token.renewers = renewers;
    token.issued = response.issue_timestamp_ms;
    token.expires = response.expiry_timestamp_ms;
    token.last = response.max_timestamp_ms;
    return outcome_of(response, std::move(token));
  };
  return admin_call<Response>("createDelegationToken", kAnyNode, std::move(request), read);
}

AdminCall<std::int64_t> renew_token(Buffer hmac, std::int64_t period_ms) {
  using Response = protocol::RenewDelegationTokenResponse;
  protocol::RenewDelegationTokenRequest request;
  request.hmac = std::move(hmac);
  request.renew_period_ms = period_ms;
  return admin_call<Response>("renewDelegationToken", kAnyNode, std::move(request), expiry_in<Response>);
}

AdminCall<std::int64_t> expire_token(Buffer hmac, std::int64_t period_ms) {
  using Response = protocol::ExpireDelegationTokenResponse;
  protocol::ExpireDelegationTokenRequest request;
  request.hmac = std::move(hmac);
  request.expiry_time_period_ms = period_ms;
  return admin_call<Response>("expireDelegationToken", kAnyNode, std::move(request), expiry_in<Response>);
}

AdminCall<std::vector<DelegationToken>> describe_tokens(const TokenPrincipals& owners) {
  using Response = protocol::DescribeDelegationTokenResponse;
  protocol::DescribeDelegationTokenRequest request;
  put_principals(owners, request.owners.emplace());
  const auto read = [](const Response& response) {
    std::vector<DelegationToken> tokens;
    for (const auto& one : response.tokens) {
      DelegationToken& token = tokens.emplace_back(token_in(one));
      for (const auto& renewer : one.renewers)
        token.renewers.push_back({renewer.principal_type, renewer.principal_name});
      token.issued = one.issue_timestamp;
      token.expires = one.expiry_timestamp;
      token.last = one.max_timestamp;
    }
    return outcome_of(response, std::move(tokens));
  };
  return admin_call<Response>("describeDelegationToken", kAnyNode, std::move(request), read);
}

}  // namespace barnabas::client
