// Reads the settings of a producer from properties.
#pragma once

#include <optional>
#include <string>

#include "common/settings/properties.h"
#include "tools/clients/producer.h"

namespace barnabas::tools {

// `bootstrap_servers` replaces the property of that name. Throws Failure for invalid values, and for a
// transactional id unless the tool `commits`: its records would be aborted.
ProducerSettings producer_settings(const Properties& properties, std::optional<std::string> bootstrap_servers,
                                   bool commits = false);

}  // namespace barnabas::tools
