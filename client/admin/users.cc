#include "client/admin/users.h"

#include <algorithm>

#include "client/admin/first_error.h"
#include "protocol/messages/alter_client_quotas_request.h"
#include "protocol/messages/alter_client_quotas_response.h"
#include "protocol/messages/alter_user_scram_credentials_request.h"
#include "protocol/messages/alter_user_scram_credentials_response.h"
#include "protocol/messages/describe_client_quotas_request.h"
#include "protocol/messages/describe_user_scram_credentials_request.h"
#include "protocol/messages/describe_user_scram_credentials_response.h"

namespace barnabas::client {
namespace {

AdminCall<Quotas> quotas_call(protocol::DescribeClientQuotasRequest request) {
  return admin_call<protocol::DescribeClientQuotasResponse>(
      "describeClientQuotas", kAnyNode, std::move(request),
      [](auto& response) { return outcome_of(response, std::move(response.entries).value_or(Quotas())); });
}

// In requests, 1 is the first of kScramHashes and 2 the second.
std::int8_t mechanism_number(security::ScramHash hash) {
  return hash == security::kScramHashes[0] ? 1 : 2;
}

}  // namespace

AdminCall<Quotas> describe_quotas() {
  return quotas_call({});
}

AdminCall<Quotas> describe_quotas(const QuotaEntity& named, const std::vector<std::string>& other_types) {
  constexpr std::int8_t kExact = 0, kDefault = 1, kAnyName = 2;
  protocol::DescribeClientQuotasRequest request;
  request.strict = true;
  const auto add = [&request](const std::string& type, std::int8_t match,
                              const std::optional<std::string>& name) {
    auto& component = request.components.emplace_back();
    component.entity_type = type;
    component.match_type = match;
    component.match = name;
  };
  for (const auto& [type, name] : named) add(type, name ? kExact : kDefault, name);
  for (const std::string& type : other_types) add(type, kAnyName, std::nullopt);
  return quotas_call(std::move(request));
}

AdminCall<void> alter_quotas(const QuotaEntity& entity, const QuotaChanges& changes) {
  protocol::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : entity) {
    auto& part = entry.entity.emplace_back();
    part.entity_type = type;
    part.entity_name = name;
  }
  for (const auto& [key, value] : changes) {
    auto& change = entry.ops.emplace_back();
    change.key = key;
    change.remove = !value;
    change.value = value.value_or(0);
  }
  return admin_call<protocol::AlterClientQuotasResponse>(
      "alterClientQuotas", kController, std::move(request),
      [](const auto& response) { return first_error_in(response.entries); });
}

AdminCall<std::vector<ScramUser>> describe_users(const std::vector<std::string>& names) {
  protocol::DescribeUserScramCredentialsRequest request;
  request.users.emplace();
  for (const std::string& name : names) request.users->emplace_back().name = name;
  const auto read = [](const auto& response) -> Result<std::vector<ScramUser>, Error> {
    std::vector<ScramUser> users;
    for (const auto& result : response.results) {
      if (result.error_code == protocol::wire(protocol::ErrorCode::kResourceNotFound)) continue;
      if (result.error_code != 0) return outcome_of(result, users);
      ScramUser& user = users.emplace_back(ScramUser{result.user, {}});
      for (const auto& info : result.credential_infos) {
        const auto* hash = std::ranges::find(security::kScramHashes, info.mechanism, mechanism_number);
        const bool is_known = hash != std::end(security::kScramHashes);
        user.iterations[std::string(is_known ? mechanism_of(*hash) : "UNKNOWN")] = info.iterations;
      }
    }
    return outcome_of(response, std::move(users));
  };
  return admin_call<protocol::DescribeUserScramCredentialsResponse>("describeUserScramCredentials", kAnyNode,
                                                                    std::move(request), read);
}

AdminCall<void> alter_credentials(const std::string& user, const std::vector<CredentialChange>& changes) {
  protocol::AlterUserScramCredentialsRequest request;
  for (const CredentialChange& change : changes) {
    if (!change.password) {
      auto& deletion = request.deletions.emplace_back();
      deletion.name = user;
      deletion.mechanism = mechanism_number(change.hash);
      continue;
    }
    auto& upsertion = request.upsertions.emplace_back();
    upsertion.name = user;
    upsertion.mechanism = mechanism_number(change.hash);
    upsertion.iterations = change.iterations;
    upsertion.salt = security::random_salt();
    upsertion.salted_password =
        salted_password(change.hash, *change.password, upsertion.salt, change.iterations);
  }
  return admin_call<protocol::AlterUserScramCredentialsResponse>(
      "alterUserScramCredentials", kController, std::move(request),
      [](const auto& response) { return first_error_in(response.results); });
}

AdminCall<void> restore_credential(const std::string& user, std::int8_t mechanism, std::int32_t iterations,
                                   const Buffer& salt, const Buffer& stored_key, const Buffer& server_key) {
  protocol::AlterUserScramCredentialsRequest request;
  auto& added = request.upsertions.emplace_back();
  added.name = user;
  added.mechanism = mechanism;
  added.iterations = -iterations;
  added.salt = salt;
  added.salted_password = stored_key;
  added.salted_password.insert(added.salted_password.end(), server_key.begin(), server_key.end());
  return admin_call<protocol::AlterUserScramCredentialsResponse>(
      "alterUserScramCredentials", kController, std::move(request),
      [](const auto& response) { return first_error_in(response.results); });
}

}  // namespace barnabas::client
