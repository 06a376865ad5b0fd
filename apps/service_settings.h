// Reads the settings of the registry and the REST Proxy, and judges those that neither has asked for.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/logging.h"
#include "common/settings/settings_reader.h"

namespace barnabas::apps {

// Resolves references. config.providers may also follow `client_prefix`, as after --command-config. Throws
// tools::Failure for an unresolved reference in a setting of TLS or SASL.
SettingsReader service_settings(const Properties& properties, std::string_view client_prefix);

// Call this after all settings were read. Logs the unused ones. Throws tools::Failure if one of them
// restricts access or changes records. The settings of the Kafka client begin with one of `client_prefixes`.
void review_service_settings(const SettingsReader& settings, const std::vector<std::string>& client_prefixes,
                             const Logger& logger);

}  // namespace barnabas::apps
