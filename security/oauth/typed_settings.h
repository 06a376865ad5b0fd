// Reads the numbers and flags among the settings of a token source.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/strings/letter_case.h"
#include "security/setting_lookup.h"

namespace barnabas::security {

// Notes the first invalid value, so that the caller checks once. Lives for one call.
struct TypedSettings {
  const SettingLookup& find;
  std::string error = {};

  std::string text(std::string_view name) const { return std::string(trim(setting_or(find, name))); }

  // From 0 to 2^31 - 1.
  std::int64_t number(std::string_view name, std::int32_t otherwise) {
    const std::string value = text(name);
    const std::int32_t found = value.empty() ? otherwise : parse_number<std::int32_t>(value).value_or(-1);
    if (found < 0) refuse(name);
    return found;
  }

  bool flag(std::string_view name) {
    const std::string value = lower_case(text(name));
    if (!value.empty() && value != "true" && value != "false") refuse(name);
    return value == "true";
  }

  void refuse(std::string_view name) {
    if (error.empty()) error = concat("Invalid value ", text(name), " for configuration ", name);
  }
};

}  // namespace barnabas::security
