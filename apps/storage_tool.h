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

// The commands `barnabas storage restore`, `points` and `verify`. Returns the exit code, or nullopt if
// `words` begin with another command. `overrides` take precedence over the file of settings.
std::optional<int> run_storage_backup(std::span<const std::string> words,
                                      const broker::ConfigTexts& overrides);

}  // namespace barnabas::apps
