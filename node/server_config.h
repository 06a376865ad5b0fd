// The static configuration of a server: the program's defaults, a properties file and overrides.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/configs/config_layers.h"
#include "common/result.h"
#include "common/settings/options.h"
#include "node/zookeeper/settings.h"

namespace barnabas::node {

struct ConfigSources {
  std::optional<std::string> properties_file = {};                  // server.properties
  std::vector<std::pair<std::string, std::string>> overrides = {};  // --override KEY=VALUE, in their order
};

struct ServerConfig {
  broker::ConfigTexts texts;                    // every key that is set, also unknown ones
  std::vector<std::string> warnings;            // sentences for the log
  std::string directories;                      // a sentence with the absolute path of each log directory
  std::optional<ZooKeeperSettings> stack = {};  // if other brokers are found through ZooKeeper
};

// The configuration of a broker without a properties file: one node that is broker and controller, data in
// ./data, and no delay for the first members of a group.
broker::ConfigTexts embedded_defaults();

// Reads the file as Kafka does, in ISO-8859-1, and resolves references to configuration providers; an
// unresolved reference is an error. Overrides take precedence over the file, and later overrides over earlier
// ones. A known key with an invalid value is an error that names key, value and range in Kafka's words. An
// unknown key is kept, with a warning that names the closest known one.
Result<ServerConfig, std::string> read_server_config(const ConfigSources& sources,
                                                     const OptionRegistry& options);

// A value as a .properties file has it, which every reader understands.
std::string property_text(std::string_view value);

}  // namespace barnabas::node
