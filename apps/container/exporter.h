// Takes the place of Prometheus' JMX exporter, which stacks load into Kafka as a Java agent.
#pragma once

#include <span>
#include <string>

#include "apps/container/settings.h"

namespace barnabas::apps {

// Returns the addresses of the exporters among the JVM's options, for barnabas.metrics.listeners. Leaves out
// those that demand a login or TLS. Adds a sentence to `warnings` for each agent without an effect.
std::string exporter_addresses(std::span<const std::string> java_options, const ContainerFacts& facts,
                               std::vector<std::string>& warnings);

}  // namespace barnabas::apps
