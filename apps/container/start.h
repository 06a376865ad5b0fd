// The ways in which a container starts its server. Each function returns the exit code.
#pragma once

#include <span>
#include <string>

#include "node/server_config.h"

namespace barnabas::apps {

inline constexpr const char* kOwnFile = "/etc/barnabas/server.properties";

// With the settings in the environment and in the owner's file.
int start_with_variables();
// As kafka-server-start, which ignores the environment.
int start_with_arguments(node::ConfigSources sources);
// `words` follow "redpanda start".
int start_as_redpanda(std::span<const std::string> words);

// The two steps of confluentinc/cp-kafka and bitnami/kafka: writes the variables to a file; starts with it.
int configure(const std::string& path);
int launch(const std::string& path);

}  // namespace barnabas::apps
