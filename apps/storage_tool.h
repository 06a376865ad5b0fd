// The command `barnabas storage`, which is kafka-storage.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "broker/configs/config_layers.h"

namespace barnabas::apps {

// Returns the exit code. `words` follow the command's name. `overrides` replace settings of the file in
// --config.
int run_storage_tool(std::span<const std::string> words, const broker::ConfigTexts& overrides = {});

// The exit code if the directories were not examined. It is 0 without damage, and 1 with damage.
inline constexpr int kStorageNotChecked = 2;

// The command `barnabas storage check`: finds damage in the directories of a stopped node, and changes
// nothing. Prints the findings and returns the exit code. `node_id` is that of the settings, if they are
// known.
int check_storage(std::span<const std::string> directories, std::optional<std::int32_t> node_id);

// The command `barnabas storage restore`: brings topics from an object store into a running cluster.
// `words` follow "restore". `overrides` take precedence over the file of settings. Returns the exit code.
int run_storage_restore(std::span<const std::string> words, const broker::ConfigTexts& overrides);

}  // namespace barnabas::apps
