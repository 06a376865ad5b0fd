// The quotas of clients, and the SCRAM credentials of users.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "protocol/messages/describe_client_quotas_response.h"
#include "security/sasl/scram_keys.h"

namespace barnabas::client {

// Names by type: "user", "client-id" or "ip". No name stands for the default.
using QuotaEntity = std::map<std::string, std::optional<std::string>>;
using Quotas = std::vector<protocol::DescribeClientQuotasResponse::EntryData>;

// The quotas of all entities.
AdminCall<Quotas> describe_quotas();
// Of the entities that have exactly the parts of `named`, and any name for each of `other_types`.
AdminCall<Quotas> describe_quotas(const QuotaEntity& named, const std::vector<std::string>& other_types);
// No value removes the quota.
using QuotaChanges = std::vector<std::pair<std::string, std::optional<double>>>;
AdminCall<void> alter_quotas(const QuotaEntity& entity, const QuotaChanges& changes);

struct ScramUser {
  std::string name;
  std::map<std::string, std::int32_t> iterations;  // by mechanism: "SCRAM-SHA-256"
};
// These users as far as they have credentials; all without names.
AdminCall<std::vector<ScramUser>> describe_users(const std::vector<std::string>& names = {});

struct CredentialChange {
  security::ScramHash hash;
  std::optional<std::string> password = {};  // none: delete
  std::int32_t iterations = security::kScramIterations;
};
// Hashes the passwords, which takes milliseconds. Kafka accepts only one change of a user in a request.
AdminCall<void> alter_credentials(const std::string& user, const std::vector<CredentialChange>& changes);
// Sets the keys without the password. Only Barnabas accepts this; see controller/managers/scram.cc.
AdminCall<void> restore_credential(const std::string& user, std::int8_t mechanism, std::int32_t iterations,
                                   const Buffer& salt, const Buffer& stored_key, const Buffer& server_key);

}  // namespace barnabas::client
