// Which operation on which resource each API performs, as Kafka's access control lists name them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/api_key.h"
#include "security/operation.h"

namespace barnabas::dispatch {

using security::Operation;
using Resource = security::ResourceType;

// Kafka's name, such as "DescribeConfigs".
std::string_view operation_name(Operation operation);

// nullopt if the API does not need a permission for this kind of resource.
std::optional<Operation> required_operation(protocol::ApiKey api, Resource resource);

}  // namespace barnabas::dispatch
