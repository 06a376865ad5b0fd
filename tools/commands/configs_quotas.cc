// The quotas of users, clients and addresses.
#include <algorithm>

#include "client/admin/users.h"
#include "common/strings/java_number.h"
#include "tools/admin/misspellings.h"
#include "tools/commands/configs.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

struct EntityType {
  std::string_view name;     // of the tool
  std::string_view wire;     // in requests
  std::string_view in_text;  // in the tool's output
};
constexpr EntityType kEntityTypes[] = {
    {"users", "user", "user-principal"}, {"clients", "client-id", "client-id"}, {"ips", "ip", "ip"}};

std::string wire_type(std::string_view type) {
  const auto* found = std::ranges::find(kEntityTypes, type, &EntityType::name);
  if (found == std::end(kEntityTypes)) throw illegal_argument("Unexpected entity type ", type);
  return std::string(found->wire);
}

// The types that have a name. An empty one stands for the default.
client::QuotaEntity named_part(const Entities& entities) {
  if (entities.names.size() > entities.types.size())
    throw illegal_argument("Each --entity-name needs an --entity-type");
  client::QuotaEntity entity;
  for (std::size_t i = 0; i < entities.names.size(); ++i)
    entity[wire_type(entities.types[i])] =
        entities.names[i].empty() ? std::nullopt : std::optional(entities.names[i]);
  return entity;
}

client::Quotas describe(AdminClient& admin, const Entities& entities) {
  std::vector<std::string> other_types;
  for (std::size_t i = entities.names.size(); i < entities.types.size(); ++i)
    other_types.push_back(wire_type(entities.types[i]));
  return admin.call(client::describe_quotas(named_part(entities), other_types));
}

}  // namespace

bool is_quota(std::string_view config) {
  return config == "producer_byte_rate" || config == "consumer_byte_rate" || config == "request_percentage" ||
         config == "controller_mutation_rate";
}

bool is_ip_quota(std::string_view config) {
  return config == "connection_creation_rate";
}

void print_quotas(AdminClient& admin, const Entities& entities) {
  for (const auto& entry : describe(admin, entities)) {
    std::vector<std::string> parts;
    for (const EntityType& type : kEntityTypes) {
      for (const auto& entity : entry.entity) {
        if (entity.entity_type != type.wire) continue;
        parts.push_back(entity.entity_name ? concat(type.in_text, " '", *entity.entity_name, "'")
                                           : concat("the default ", type.in_text));
      }
    }
    std::vector<std::string> values;
    for (const auto& value : entry.values) values.push_back(concat(value.key, "=", java_double(value.value)));
    print_line("Quota configs for ", joined(parts, ", "), " are ", joined(values, ", "));
  }
}

void alter_quotas(AdminClient& admin, const Entities& entities, const ConfigChanges& changes) {
  const client::Quotas before = describe(admin, entities);
  std::vector<std::string> unknown;
  for (const std::string& key : changes.removed) {
    const auto has_key = [&key](const auto& value) { return value.key == key; };
    if (before.empty() || std::ranges::none_of(before.front().values, has_key)) unknown.push_back(key);
  }
  if (!unknown.empty()) {
    throw Failure("org.apache.kafka.common.errors.InvalidConfigurationException",
                  concat("Invalid config(s): ", joined(unknown)));
  }
  client::QuotaChanges all;
  for (const auto& [key, text] : changes.set) {
    const auto value = parse_number<double>(text);
    if (!value) {
      throw illegal_argument("A number is needed for the quota ", key, ": ", text);
    }
    all.emplace_back(key, value);
  }
  for (const std::string& key : changes.removed) all.emplace_back(key, std::nullopt);
  admin.call(client::alter_quotas(named_part(entities), all));
  for (const auto& [type, name] : named_part(entities))
    if (name && !changes.set.empty()) warn_of_misspelling(client::misspelling_in_quota(type, *name));
}

}  // namespace barnabas::tools
