// The settings of topics, brokers, loggers and groups.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/admin/admin.h"
#include "protocol/messages/describe_configs_response.h"

namespace barnabas::client {

// The values of both enums are those of requests.
enum class ConfigType : std::int8_t {
  kTopic = 2,
  kBroker = 4,
  kBrokerLogger = 8,
  kClientMetrics = 16,
  kGroup = 32
};
enum class ConfigSource : std::int8_t {
  kUnknown = 0,
  kTopic = 1,
  kBroker = 2,
  kDefaultBroker = 3,
  kStaticBroker = 4,
  kDefault = 5,
  kBrokerLogger = 6,
  kClientMetrics = 7,
  kGroup = 8
};

struct ConfigResource {
  ConfigType type = ConfigType::kTopic;
  std::string name = {};  // of a broker: its id, or empty for the defaults of all brokers

  auto operator<=>(const ConfigResource&) const = default;
  // The broker that alone knows these settings, if there is one.
  std::optional<std::int32_t> broker() const;
};

using ConfigEntry = protocol::DescribeConfigsResponse::DescribeConfigsResourceResult;
inline ConfigSource source_of(const ConfigEntry& entry) {
  return static_cast<ConfigSource>(entry.config_source);
}

struct ConfigQuestion {
  bool with_synonyms = false;
  std::optional<std::vector<std::string>> keys = {};  // all by default
};
using FoundConfigs = std::map<ConfigResource, Result<std::vector<ConfigEntry>, Error>>;
// Asks the broker of the first resource, if that has one. Entries are in the server's order.
AdminCall<FoundConfigs> describe_configs(const std::vector<ConfigResource>& resources,
                                         const ConfigQuestion& question = {});

struct ConfigChange {
  std::string name;
  std::optional<std::string> value = {};  // none: delete, so that the next lower level applies
};
// Makes all changes or none. Goes to the broker of the resource or to the controller, unless `to` is given.
AdminCall<void> alter_configs(const ConfigResource& resource, const std::vector<ConfigChange>& changes,
                              bool validate_only = false, std::optional<Target> to = {});

// The names of the resources of this type that have a configuration.
AdminCall<std::set<std::string>> list_config_resources(ConfigType type);

}  // namespace barnabas::client
