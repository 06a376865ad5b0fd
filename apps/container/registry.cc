#include "apps/container/registry.h"

#include <algorithm>
#include <cstdlib>

#include "apps/container/status.h"
#include "apps/container/user.h"
#include "apps/registry_program.h"
#include "apps/rest_proxy_program.h"
#include "common/joined.h"
#include "common/letter_case.h"
#include "common/logging.h"

namespace barnabas::apps {

Properties properties_of_variables(const Variables& variables, std::string_view prefix) {
  Properties properties;
  for (const auto& [name, value] : variables) {
    if (!name.starts_with(prefix) || value.empty()) continue;
    std::string key;
    for (std::string_view rest = std::string_view(name).substr(prefix.size()); !rest.empty();) {
      const std::size_t lines = std::min({rest.find_first_not_of('_'), rest.size(), std::size_t{3}});
      key += lines == 0 ? rest[0] : "._-"[lines - 1];
      rest.remove_prefix(std::max<std::size_t>(lines, 1));
    }
    properties.emplace_back(lower_case(key), value);
  }
  return properties;
}

namespace {

// The containers of a stack may share one file of variables.
bool describes_broker(const Variables& variables) {
  return std::ranges::any_of(variables, [](const auto& one) {
    const std::string key = meaning_of(one.first).target;
    return key == "listeners" || key == "advertised.listeners" || key == "process.roles";
  });
}

Properties service_properties(const Variables& variables, std::string_view prefix, std::uint16_t usual_port) {
  Properties properties = properties_of_variables(variables, prefix);
  // Kubernetes sets this variable to "tcp://..." for a service of that name.
  const std::string* port = find_property(properties, "port");
  const auto number = port != nullptr ? parse_number<std::uint16_t>(*port) : std::nullopt;
  properties.insert(properties.begin(),
                    {"listeners", concat("http://0.0.0.0:", number.value_or(usual_port))});
  return properties;
}

// The variable `options` may name the JAAS file.
int start_service(decltype(run_registry)& run, std::span<const std::string> arguments, Properties properties,
                  std::string_view options) {
  Status status;
  const Variables variables = process_variables();
  if (const auto given = variables.find(options); given != variables.end())
    ::setenv("KAFKA_OPTS", given->second.c_str(), 1);
  std::string paths = joined(arguments, " ");
  for (const auto& [name, value] : variables) paths += concat(" ", value);
  if (const auto done = become_owner_of({}, paths); !done) {
    Logger("apps.Container").fatal(done.error());
    return EXIT_FAILURE;
  }
  return run(arguments, std::move(properties), [&status](std::vector<std::string> addresses) {
    // The health check has no certificate for a listener that demands one.
    std::erase_if(addresses, [](const std::string& one) { return one.starts_with("https://"); });
    status.set_running(addresses);
  });
}

}  // namespace

bool describes_registry(const Variables& variables) {
  return !describes_broker(variables) &&
         (variables.contains("SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS") ||
          variables.contains("SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL"));
}

Properties registry_properties(const Variables& variables) {
  return service_properties(variables, "SCHEMA_REGISTRY_", 8081);
}

int start_registry(std::span<const std::string> arguments) {
  return start_service(run_registry, arguments, registry_properties(process_variables()),
                       "SCHEMA_REGISTRY_OPTS");
}

bool describes_rest_proxy(const Variables& variables) {
  return !describes_broker(variables) && (variables.contains("KAFKA_REST_BOOTSTRAP_SERVERS") ||
                                          variables.contains("KAFKA_REST_ZOOKEEPER_CONNECT"));
}

int start_rest_proxy(std::span<const std::string> arguments) {
  return start_service(run_rest_proxy, arguments,
                       service_properties(process_variables(), "KAFKA_REST_", 8082), "KAFKAREST_OPTS");
}

}  // namespace barnabas::apps
