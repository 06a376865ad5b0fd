// Validates configuration changes with Kafka's rules, error codes and messages.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/configs/config_layers.h"
#include "controller/config_schema.h"
#include "controller/image/metadata_image.h"
#include "protocol/error_code.h"

namespace barnabas::broker {

struct ConfigRefusal {
  protocol::ErrorCode error = protocol::ErrorCode::kInvalidConfig;
  std::string message;
};
using ConfigVerdict = std::optional<ConfigRefusal>;  // nullopt: accepted

inline ConfigRefusal invalid_request(std::string message) {
  return {protocol::ErrorCode::kInvalidRequest, std::move(message)};
}

// Returns the option for a key of a resource, or null. Used by APPEND and SUBTRACT, which need a list option.
const Option* config_option(const OptionRegistry& registry, controller::ConfigResourceType type,
                            std::string_view key);

// Each function takes all settings of the resource after the change, without settings that have no effect.
ConfigVerdict check_topic_configs(const ConfigLayers& layers, const ConfigTexts& all);
// What is wrong on every node, whatever its other settings are. `per_broker` is false for the cluster-wide
// defaults. `changed` contains only the keys that the change sets.
ConfigVerdict check_broker_values(const ConfigLayers& layers, bool per_broker, const ConfigTexts& changed);
// The same, and what is wrong on the node whose configuration before the change is `layers`. `named` contains
// the keys that the change sets: a rule that was already broken does not block a change of other keys.
ConfigVerdict check_broker_configs(const ConfigLayers& layers, bool per_broker, const ConfigTexts& all,
                                   const controller::ConfigNames& named);
ConfigVerdict check_group_configs(const ConfigLayers& layers, const ConfigTexts& all);
ConfigVerdict check_client_metrics_configs(const OptionRegistry& registry, std::string_view subscription,
                                           const ConfigTexts& all);
// Calls the function above that matches the resource type and rejects types without settings. Ignores
// settings that are not in `named` and are no longer valid, such as keys of Kafka 3 or values that an earlier
// version accepted.
ConfigVerdict check_configs(const ConfigLayers& layers, const controller::ConfigResource& resource,
                            const ConfigTexts& all, const controller::ConfigNames& named);

// Stored dynamic broker settings that have no effect, with the reason, as text for the log.
std::vector<std::string> ineffective_settings(const ConfigLayers& layers);

}  // namespace barnabas::broker
