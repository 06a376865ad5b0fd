// The command `barnabas storage restore`: brings topics from an object store into a running cluster.
#pragma once

#include <span>
#include <string>

#include "broker/configs/config_layers.h"

namespace barnabas::apps {

// `words` follow "restore". `overrides` take precedence over the file of settings. Returns the exit code.
int run_storage_restore(std::span<const std::string> words, const broker::ConfigTexts& overrides);

}  // namespace barnabas::apps
