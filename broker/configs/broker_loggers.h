// Log levels as a configuration resource (BROKER_LOGGER, KIP-412): one key for each logger, and "root" for
// loggers without a level of their own. Levels are not persisted.
#pragma once

#include <vector>

#include "broker/configs/config_describer.h"
#include "broker/configs/config_validation.h"
#include "controller/commands.h"

namespace barnabas::broker {

std::vector<DescribedConfig> describe_broker_loggers();

// Validates a change. A change of kind SET must have a value.
ConfigVerdict check_logger_change(const controller::ConfigChange& change);
// Applies a change that check_logger_change accepted.
void apply_logger_change(const controller::ConfigChange& change);

}  // namespace barnabas::broker
