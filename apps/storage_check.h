// The command `barnabas storage check`: finds damage in the directories of a stopped node, and changes
// nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

namespace barnabas::apps {

// The exit code if the directories were not examined. It is 0 without damage, and 1 with damage.
inline constexpr int kStorageNotChecked = 2;

// Prints the findings and returns the exit code. `node_id` is that of the settings, if they are known.
int check_storage(std::span<const std::string> directories, std::optional<std::int32_t> node_id);

}  // namespace barnabas::apps
