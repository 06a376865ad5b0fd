// The command `barnabas storage`, which is kafka-storage.
#pragma once

#include <span>
#include <string>

#include "broker/configs/config_layers.h"

namespace barnabas::apps {

// Returns the exit code. `words` follow the command's name. `overrides` replace settings of the file in
// --config.
int run_storage_tool(std::span<const std::string> words, const broker::ConfigTexts& overrides = {});

}  // namespace barnabas::apps
