// Properties on the command line: files, and options such as `--property print.key=true`.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/settings/properties.h"
#include "common/settings/settings_reader.h"
#include "tools/framework/options.h"

namespace barnabas::tools {

// Those of the files that the options `files` name, then those of the options `pairs`, which win. Throws
// Failure if a file cannot be read.
Properties property_options(const Options& options, Names files, Names pairs);

// Where the functions below find a value. Refers to its argument.
class PropertySource {
 public:
  PropertySource(const Properties& properties) : properties_(&properties) {}  // NOLINT: a view
  PropertySource(const SettingsReader& reader) : reader_(&reader) {}          // NOLINT: a view

  const std::string* find(std::string_view name) const {
    return reader_ != nullptr ? reader_->find(name) : find_property(*properties_, name);
  }

 private:
  const Properties* properties_ = nullptr;
  const SettingsReader* reader_ = nullptr;
};

bool flag_property(PropertySource properties, std::string_view name, bool otherwise);
std::string text_property(PropertySource properties, std::string_view name, std::string_view otherwise);
// Throws Failure for a value that is not a number from `least` on.
std::int64_t number_property(PropertySource properties, std::string_view name, std::int64_t otherwise,
                             std::int64_t least = 0);
// The same in milliseconds, up to kMaxTime: a longer time could overflow a deadline.
inline constexpr std::chrono::milliseconds kMaxTime{INT32_MAX};
std::chrono::milliseconds time_property(PropertySource properties, std::string_view name,
                                        std::chrono::milliseconds otherwise, std::int64_t least = 0);
// The same up to INT32_MAX.
std::int32_t int_property(PropertySource properties, std::string_view name, std::int32_t otherwise,
                          std::int32_t least = 0);

// The group of --group and of group.id. Refuses the command line if they differ, and names `file_option`
// then.
std::optional<std::string> group_option(const Options& options, const Properties& properties,
                                        std::string_view file_option);

}  // namespace barnabas::tools
