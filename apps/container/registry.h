// The image in place of confluentinc/cp-schema-registry and cp-kafka-rest.
#pragma once

#include <span>
#include <string>

#include "apps/container/variables.h"
#include "common/properties.h"

namespace barnabas::apps {

// PREFIX_A_B is a.b, with "__" for "_" and "___" for "-". Leaves out empty values.
Properties properties_of_variables(const Variables& variables, std::string_view prefix);

// Whether the variables name the cluster of a registry, and do not describe a broker.
bool describes_registry(const Variables& variables);
// The registry's settings in SCHEMA_REGISTRY_*.
Properties registry_properties(const Variables& variables);

// `arguments` are those of `barnabas registry`.
int start_registry(std::span<const std::string> arguments);

// The same for the REST Proxy, whose variables are KAFKA_REST_*.
bool describes_rest_proxy(const Variables& variables);
int start_rest_proxy(std::span<const std::string> arguments);

}  // namespace barnabas::apps
