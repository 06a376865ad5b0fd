// Files with Kafka's settings for one side of a virtual cluster.
#pragma once

#include <string>

#include "common/properties.h"
#include "common/result.h"
#include "security/setting_lookup.h"

namespace barnabas::proxy {

// The error names the file.
Result<Properties, std::string> read_properties(const std::string& path);

// As they are. Keeps a copy.
security::SettingLookup settings_in(Properties properties);
// The same, but follows changes of the file, and keeps the last settings while it cannot be read. Any thread.
Result<security::SettingLookup, std::string> follow_settings(const std::string& path);
// As a broker finds them for its listener: a setting may begin with "listener.name.NAME.", if the file names
// one listener only, and those of a SASL mechanism may lack its name.
security::SettingLookup listener_settings_in(Properties properties);

}  // namespace barnabas::proxy
