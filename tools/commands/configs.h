// The parts of kafka-configs.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/settings/properties.h"
#include "tools/admin/client.h"
#include "tools/admin/topics.h"
#include "tools/framework/options.h"

namespace barnabas::tools {

// What --entity-type and the like choose. `names` has no element for a type without a name; an empty name
// means the default entity.
struct Entities {
  std::vector<std::string> types;
  std::vector<std::string> names;
};

// Throws Failure or Exit if the options contradict each other.
Entities read_entities(const Options& options);

// From --add-config, --add-config-file and --delete-config.
ConfigChanges read_changes(const Options& options);

bool is_quota(std::string_view config);  // of a user or a client
bool is_ip_quota(std::string_view config);
bool is_scram(std::string_view config);

void print_quotas(AdminClient& admin, const Entities& entities);
void alter_quotas(AdminClient& admin, const Entities& entities, const ConfigChanges& changes);
// All users without names.
void print_scram_credentials(AdminClient& admin, const std::vector<std::string>& users);
void alter_scram_credentials(AdminClient& admin, const std::string& user, const ConfigChanges& changes);
// The keys for "password=secret", as ZooKeeper keeps them.
std::string stored_credential(std::string_view mechanism, std::string_view text);
// Changes the credentials of a user in ZooKeeper, where the brokers of older stacks find them. Returns false
// if no ZooKeeper answers.
bool alter_scram_in_zookeeper(const std::string& servers, const Properties& settings, const std::string& user,
                              const ConfigChanges& changes);

}  // namespace barnabas::tools
