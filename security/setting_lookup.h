// Where security settings come from: a broker's configuration, a client's properties or the proxy's file.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/strings/text.h"

namespace barnabas::security {

// Returns the value of a setting with Kafka's name, such as "ssl.keystore.location"; nullopt if it is not
// set.
using SettingLookup = std::function<std::optional<std::string>(std::string_view name)>;

inline std::string setting_or(const SettingLookup& settings, std::string_view name,
                              std::string_view otherwise = {}) {
  return settings(name).value_or(std::string(otherwise));
}

// Returns an error if the setting names a class that is not Kafka's own, and else an empty string. For
// classes that restrict access, since Barnabas cannot load them.
inline std::string check_java_class(const SettingLookup& settings, std::string_view name) {
  const std::string value(trim(setting_or(settings, name)));
  if (value.empty() || value.starts_with("org.apache.kafka.")) return {};
  return concat(name, " is ", value, ", a Java class, which cannot be loaded");
}

}  // namespace barnabas::security
