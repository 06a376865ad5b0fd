// Checks whether a node can start with a static configuration: Kafka's rules across keys, and the supported
// features: local storage, and either no authorizer or StandardAuthorizer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/configs/config_layers.h"
#include "common/result.h"

namespace barnabas::broker {

// Minimum share of log.cleaner.dedupe.buffer.size for each cleaner thread.
inline constexpr std::int64_t kMinDedupeBytesPerCleaner = (1 << 20) + 1;

// Checks Kafka's rules across dynamic keys. Returns Kafka's message for each rule that the current values
// break.
std::vector<std::string> broken_rules(const ConfigLayers& layers);
// The message of the first broken rule that concerns a single key, and so holds on every node.
std::optional<std::string> broken_bounds(const ConfigLayers& layers);

// The error is Kafka's message if Kafka also rejects the configuration. Otherwise returns warnings for the
// log: unknown keys with the closest known key, and keys that are set but have no effect.
Result<std::vector<std::string>, std::string> check_static_configs(const OptionRegistry& registry,
                                                                   const ConfigTexts& texts);

}  // namespace barnabas::broker
