// Options of logs and log directories: log.*, compression.* and all topic options.
#pragma once

#include "common/settings/options.h"

namespace barnabas::storage {

OptionTable broker_options();
OptionTable topic_options();

}  // namespace barnabas::storage
