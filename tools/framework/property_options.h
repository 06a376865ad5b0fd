// Properties on the command line: files, and options such as `--property print.key=true`.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/properties.h"
#include "tools/framework/options.h"

namespace barnabas::tools {

// Those of the files that the options `files` name, then those of the options `pairs`, which win. Throws
// Failure if a file cannot be read.
Properties property_options(const Options& options, Names files, Names pairs);

bool flag_property(const Properties& properties, std::string_view name, bool otherwise);
std::string text_property(const Properties& properties, std::string_view name, std::string_view otherwise);
// Throws Failure for a value that is not a number from `least` on.
std::int64_t number_property(const Properties& properties, std::string_view name, std::int64_t otherwise,
                             std::int64_t least = 0);
// The same in milliseconds, up to kLongestTime: a longer time could overflow a deadline.
inline constexpr std::chrono::milliseconds kLongestTime{INT32_MAX};
std::chrono::milliseconds time_property(const Properties& properties, std::string_view name,
                                        std::chrono::milliseconds otherwise, std::int64_t least = 0);
// The same up to INT32_MAX.
std::int32_t int_property(const Properties& properties, std::string_view name, std::int32_t otherwise,
                          std::int32_t least = 0);

}  // namespace barnabas::tools
