// Files with Kafka's settings for one side of a virtual cluster. The errors name the file.
#pragma once

#include <memory>
#include <string>

#include "common/result.h"
#include "common/settings/settings_reader.h"
#include "security/client_security.h"
#include "security/setting_lookup.h"

namespace barnabas::proxy {

// Reads a file with a client's settings, and logs those without effect. Null for PLAINTEXT. Its certificates
// follow changes of the file, and stay while it cannot be read.
Result<std::shared_ptr<const security::ClientSecurity>, std::string> read_upstream_file(
    const std::string& path);

// The file client_security, which has the settings of one listener of a broker.
struct ListenerFile {
  static Result<ListenerFile, std::string> read(const std::string& path);

  // As a broker finds a setting: it may begin with "listener.name.NAME.", and that of a SASL mechanism may
  // lack the mechanism's name.
  security::SettingLookup lookup() const;
  bool has_sasl() const { return settings.find("sasl.enabled.mechanisms") != nullptr; }
  // Call this after the login was read. Logs the settings without effect, and fails if one of them would have
  // kept clients out.
  Result<void, std::string> review() const;

  std::string path;
  std::string prefix;       // "listener.name.NAME.", or empty
  SettingsReader settings;  // a view without it
};

// Differs after a change of the file's settings, or of a value that it refers to.
std::string digest_of_settings(const std::string& path);

}  // namespace barnabas::proxy
