#include "proxy/encryption/key_service.h"

#include "common/settings/file_reader.h"
#include "common/strings/text.h"

namespace barnabas::proxy {
namespace {

// `rules` are those whose keys must exist.
Result<KeyService, std::string> read_key_service(const std::string& path,
                                                 const std::vector<EncryptRule>& rules) {
  // A pipe could be read only once.
  if (const auto bytes = read_file_bytes(path, FileKind::kRegular); !bytes) return unexpected(bytes.error());
  const auto settings = SettingsReader::read(path);
  if (!settings) return unexpected(settings.error());
  const auto failure = [&](const auto&... why) { return unexpected(concat(path, ": ", why...)); };
  const bool is_vault = settings->find("vault.url") != nullptr;
  auto service = is_vault ? open_vault_keys(*settings) : open_file_keys(*settings);
  if (const auto resolved = settings->check_references(); !resolved) return failure(resolved.error());
  if (!service) return failure(service.error());
  if (const auto unused = settings->unused(); !unused.empty()) {
    // Any other name may be a secret on a line of its own.
    const std::string& name = unused.front();
    const bool is_setting =
        name.starts_with("key.") || name.starts_with("vault.") || name.starts_with("ssl.");
    return failure(is_setting ? name : "a line", " has no effect; the file has either key.NAME.VERSION, or ",
                   "vault.url, vault.token and for https ssl.*");
  }
  const auto repeated = settings->review([](std::string_view, std::string_view) { return std::string(); });
  if (repeated && !repeated->empty()) return failure(repeated->front());
  for (const EncryptRule& rule : rules)
    if (!is_vault && is_key_name(rule.key) && !(*service)({rule.key}))
      return failure("'", rule.text, "' needs a line key.", rule.key, ".1");
  return service;
}

}  // namespace

Result<KeyService, std::string> open_key_service(const std::string& path) {
  return read_key_service(path, {});
}

std::string vault_named_in(const std::string& path) {
  if (!read_file_bytes(path, FileKind::kRegular)) return {};
  const auto settings = SettingsReader::read(path);
  return settings ? std::string((*settings)("vault.url").value_or("")) : std::string();
}

std::string check_keys(const EncryptionSettings& settings) {
  if (!settings.is_active()) return {};
  const auto service = read_key_service(settings.keys_file, settings.rules);
  return service ? std::string() : service.error();
}

}  // namespace barnabas::proxy
