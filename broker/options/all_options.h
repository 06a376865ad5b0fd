// The registry of all options, from the tables of every folder.
#pragma once

#include <string>

#include "common/settings/options.h"

namespace barnabas::broker {

// The rows have static storage duration, so the registry can be copied freely.
OptionRegistry all_options();

// Generates docs/configuration.md from the option tables.
std::string configuration_page(const OptionRegistry& registry);

}  // namespace barnabas::broker
