// Files that are named on the command line.
#pragma once

#include <optional>
#include <string>

#include "common/settings/properties.h"

namespace barnabas::tools {

// A file of at most 256 MiB, as UTF-8 without byte order marks. Throws Failure if it cannot be read.
std::string read_text_file(const std::string& path);
// The properties in a file of at most 1 MiB; none without a file. Throws Failure if it cannot be read.
Properties read_command_config(const std::optional<std::string>& file);

}  // namespace barnabas::tools
