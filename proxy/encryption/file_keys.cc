// Master keys in lines "key.NAME.VERSION=BASE64". A wrapped data key is "file:VERSION:" and a box of Cipher
// with a random nonce. The key of that box is the HMAC-SHA256 of NAME, so that a record cannot claim another
// name.
#include <map>

#include "common/encoding/base64.h"
#include "common/hashing/digest.h"
#include "common/strings/text.h"
#include "proxy/encryption/key_service.h"

namespace barnabas::proxy {
namespace {

using KeyVersions = std::map<std::uint32_t, Buffer>;

FoundKey make_file_key(const std::string& name, const KeyVersions& versions) {
  const auto& [version, master] = *versions.rbegin();
  Buffer box = secret_bytes(kNonceBytes + kKeyBytes + kTagBytes);
  Buffer bytes(box.begin() + kNonceBytes, box.end() - kTagBytes);
  Cipher(master).seal(box);
  return std::make_shared<DataKey>(KeyId{name, concat("file:", version, ":", as_text(box))},
                                   std::move(bytes));
}

FoundKey unwrap_file_key(const KeyId& id, const KeyVersions& versions) {
  using enum CryptError::Kind;
  constexpr std::string_view kStart = "file:";
  const std::string_view text = id.wrapped;
  const auto colon = text.starts_with(kStart) ? text.find(':', kStart.size()) : std::string_view::npos;
  const auto version = colon == std::string_view::npos
                           ? std::nullopt
                           : parse_number<std::uint32_t>(text.substr(kStart.size(), colon - kStart.size()));
  if (!version) return crypt_error(kKeyLost, "the record's key is not from a file");
  const auto master = versions.find(*version);
  // In a rotation, another instance may get the new file first.
  if (master == versions.end())
    return crypt_error(*version - 1 == versions.rbegin()->first ? kKeyDelayed : kKeyLost,
                       concat("the file lacks version ", *version));
  Buffer bytes;
  if (!Cipher(master->second).open(as_bytes(text.substr(colon + 1)), bytes) || bytes.size() != kKeyBytes)
    return crypt_error(kKeyLost, concat("version ", *version, " in the file does not fit the record"));
  return std::make_shared<DataKey>(id, std::move(bytes));
}

// If the "=" after a name is missing or mistyped, the name ends with the key itself.
std::string without_secret(const std::string& name) {
  constexpr std::size_t kKeyLetters = 43;
  return name.size() > kKeyLetters ? name.substr(0, name.size() - kKeyLetters) + "..." : name;
}

}  // namespace

Result<KeyService, std::string> open_file_keys(const SettingsReader& settings) {
  constexpr std::string_view kStart = "key.";
  std::map<std::string, KeyVersions> keys;
  for (const auto& line : settings.all()) {
    if (!line.first.starts_with(kStart)) continue;
    const std::string rest = line.first.substr(kStart.size());
    const auto dot = rest.rfind('.');
    const std::string name = rest.substr(0, dot);
    const auto version = parse_number<std::uint32_t>(rest.substr(dot + 1));
    if (!version || !is_key_name(name) || rest != concat(name, ".", *version))
      return unexpected(concat(without_secret(line.first), " is not like key.NAME.1=KEY"));
    const auto bytes = base64_decode(trim(*settings.find(line.first)), Base64::kStandard);
    if (!bytes || bytes->size() != kKeyBytes)
      return unexpected(concat(line.first, " is not 32 bytes in Base64, as from `openssl rand -base64 32`"));
    keys[name][*version] = hmac_sha256(*bytes, as_bytes(name));
  }
  if (keys.empty()) return unexpected("it has neither key.NAME.VERSION nor vault.url");
  return [keys = std::move(keys)](const KeyId& id) -> FoundKey {
    const auto found = keys.find(id.master);
    if (found == keys.end()) return crypt_error(CryptError::Kind::kKeyLost, "the file does not have it");
    return id.wrapped.empty() ? make_file_key(id.master, found->second) : unwrap_file_key(id, found->second);
  };
}

}  // namespace barnabas::proxy
