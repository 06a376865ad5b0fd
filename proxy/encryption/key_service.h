// Where the master keys are: in the file encryption_keys, or in the Vault that it names.
#pragma once

#include <functional>
#include <string>

#include "common/settings/settings_reader.h"
#include "proxy/encryption/data_key.h"
#include "proxy/encryption/rules.h"

namespace barnabas::proxy {

// Unwraps a data key, or makes a new one if KeyId::wrapped is empty. Blocks for up to 5 s.
using KeyService = std::function<FoundKey(const KeyId&)>;

// Reads the file, and sends no request. The error names the file.
Result<KeyService, std::string> open_key_service(const std::string& path);
// The vault.url of the file; empty if it has none.
std::string vault_named_in(const std::string& path);
// Also checks that a file with keys has those that the rules name. Returns an error or an empty string.
std::string check_keys(const EncryptionSettings& settings);

Result<KeyService, std::string> open_file_keys(const SettingsReader& settings);
Result<KeyService, std::string> open_vault_keys(const SettingsReader& settings);

}  // namespace barnabas::proxy
