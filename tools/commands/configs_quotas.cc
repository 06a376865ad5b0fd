// The quotas of users, clients and addresses.
#include <algorithm>

#include "common/java_number.h"
#include "protocol/messages/alter_client_quotas_request.h"
#include "protocol/messages/alter_client_quotas_response.h"
#include "protocol/messages/describe_client_quotas_request.h"
#include "protocol/messages/describe_client_quotas_response.h"
#include "tools/commands/configs.h"
#include "tools/framework/print.h"

namespace barnabas::tools {
namespace {

using protocol::DescribeClientQuotasResponse;
using Entries = std::vector<DescribeClientQuotasResponse::EntryData>;

// How a component of DescribeClientQuotas matches.
enum class Match : std::int8_t { kExact = 0, kDefault = 1, kAny = 2 };

struct EntityType {
  std::string_view name;     // of the tool
  std::string_view wire;     // in requests
  std::string_view in_text;  // in the tool's output
};
constexpr EntityType kEntityTypes[] = {
    {"users", "user", "user-principal"}, {"clients", "client-id", "client-id"}, {"ips", "ip", "ip"}};

std::string wire_type(std::string_view type) {
  const auto* found = std::ranges::find(kEntityTypes, type, &EntityType::name);
  if (found == std::end(kEntityTypes))
    throw Failure(std::string(kIllegalArgument), concat("Unexpected entity type ", type));
  return std::string(found->wire);
}

Entries describe(AdminClient& admin, const Entities& entities) {
  protocol::DescribeClientQuotasRequest request;
  request.strict = true;
  if (entities.names.size() > entities.types.size())
    throw Failure(std::string(kIllegalArgument), "More entity names specified than entity types");
  for (std::size_t i = 0; i < entities.types.size(); ++i) {
    auto& component = request.components.emplace_back();
    component.entity_type = wire_type(entities.types[i]);
    component.match = std::nullopt;
    Match match = Match::kAny;
    if (i < entities.names.size()) {
      match = entities.names[i].empty() ? Match::kDefault : Match::kExact;
      if (match == Match::kExact) component.match = entities.names[i];
    }
    component.match_type = static_cast<std::int8_t>(match);
  }
  auto response = admin.ask<DescribeClientQuotasResponse>("describeClientQuotas", kAnyNode, request);
  throw_if_error(response.error_code, response.error_message);
  return std::move(response.entries).value_or(Entries());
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
  const Entries before = describe(admin, entities);
  std::vector<std::string> unknown;
  for (const std::string& key : changes.removed) {
    const auto has_key = [&key](const auto& value) { return value.key == key; };
    if (before.empty() || std::ranges::none_of(before.front().values, has_key)) unknown.push_back(key);
  }
  if (!unknown.empty()) {
    throw Failure("org.apache.kafka.common.errors.InvalidConfigurationException",
                  concat("Invalid config(s): ", joined(unknown)));
  }
  protocol::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (std::size_t i = 0; i < entities.types.size(); ++i) {
    auto& entity = entry.entity.emplace_back();
    entity.entity_type = wire_type(entities.types[i]);
    entity.entity_name = entities.names[i].empty() ? std::nullopt : std::optional(entities.names[i]);
  }
  for (const auto& [key, text] : changes.set) {
    const auto value = parse_number<double>(text);
    if (!value) {
      throw Failure(std::string(kIllegalArgument),
                    concat("Cannot parse quota configuration value for ", key, ": ", text));
    }
    auto& change = entry.ops.emplace_back();
    change.key = key;
    change.value = *value;
  }
  for (const std::string& key : changes.removed) {
    auto& change = entry.ops.emplace_back();
    change.key = key;
    change.remove = true;
  }
  const auto response =
      admin.ask<protocol::AlterClientQuotasResponse>("alterClientQuotas", kController, request);
  for (const auto& result : response.entries) throw_if_error(result.error_code, result.error_message);
}

}  // namespace barnabas::tools
