#include "security/tls/key_material.h"

#include <openssl/pem.h>

#include <algorithm>
#include <cstring>
#include <iterator>

#include "common/encoding/text_encoding.h"
#include "common/settings/file_reader.h"
#include "common/strings/text.h"
#include "security/tls/pem.h"
#include "security/tls/store_content.h"

namespace barnabas::security {
namespace {

constexpr std::size_t kMaxBytes = 16 * 1024 * 1024;

int give_password(char* to, int size, int /*writes*/, void* password) {
  const auto& text = *static_cast<const std::string*>(password);
  const auto length = std::min(text.size(), static_cast<std::size_t>(size));
  std::memcpy(to, text.data(), length);
  return static_cast<int>(length);
}

bool is_key(const PemBlock& block) {
  return block.label.ends_with("PRIVATE KEY");
}

Result<void, std::string> take_certificates(const std::vector<PemBlock>& blocks,
                                            std::vector<CertificatePtr>& certificates) {
  for (const PemBlock& block : blocks) {
    if (is_key(block) || !block.label.contains("CERTIFICATE")) continue;
    CertificatePtr certificate(
        PEM_read_bio_X509_AUX(bio_of(as_bytes(block.text)).get(), nullptr, nullptr, nullptr));
    if (!certificate) return unexpected(concat("a certificate cannot be read: ", take_openssl_error()));
    certificates.push_back(std::move(certificate));
  }
  if (certificates.empty()) return unexpected(std::string("there is no certificate in PEM"));
  return {};
}

Result<StoreContent, std::string> from_pem(std::string_view key, std::string_view certificates,
                                           const std::string& password) {
  StoreContent content;
  KeyMaterial& material = content.keys.emplace_back();
  auto read = private_key_in_pem(key, password, "ssl.key.password");
  if (!read) return unexpected(std::move(read.error()));
  material.key = std::move(*read);
  if (auto taken = take_certificates(parse_pem(certificates), material.chain); !taken)
    return unexpected(std::move(taken.error()));
  return content;
}

Result<StoreContent, std::string> trusted_in_pem(std::string_view text) {
  StoreContent content;
  if (auto taken = take_certificates(parse_pem(text), content.trusted); !taken)
    return unexpected(std::move(taken.error()));
  return content;
}

// A trust store has no `key_password`.
Result<StoreContent, std::string> from_bytes(std::string bytes, const StoreSettings& store,
                                             const std::optional<std::string>& key_password) {
  if (bytes.empty()) return unexpected(std::string("the file is empty"));
  auto secret = key_password;
  if (secret && secret->empty()) secret = store.password;
  if (is_java_key_store(as_bytes(bytes))) return read_java_key_store(as_bytes(bytes), store.password, secret);
  if (store.type != "PEM" && !bytes.contains("-----BEGIN "))
    return read_pkcs12_store(as_bytes(bytes), store.password, secret);
  if (store.type != "PEM" && !store.type.empty())
    return unexpected(concat("the file is in PEM, but its type is set to ", store.type));
  const auto text = text_of_file(std::move(bytes));
  if (!text) return unexpected(text.error());
  return secret ? from_pem(*text, *text, *secret) : trusted_in_pem(*text);
}

std::unexpected<std::string> about(const std::string& where, const std::string& error) {
  return unexpected(concat(where, ": ", error));
}

Result<StoreContent, std::string> read_store(const StoreSettings& store,
                                             const std::optional<std::string>& key_password) {
  if (store.location.empty()) {
    auto content = key_password ? from_pem(store.key, store.certificates, *key_password)
                                : trusted_in_pem(store.certificates);
    if (content) return content;
    return about(key_password ? "ssl.keystore.key" : "ssl.truststore.certificates", content.error());
  }
  auto bytes = read_file_bytes(store.location, FileKind::kAny, kMaxBytes);
  if (!bytes) return about(key_password ? "the key store" : "the trust store", bytes.error());
  auto content = from_bytes(std::move(*bytes), store, key_password);
  return content ? std::move(content) : about(store.location, content.error());
}

// Java's key manager tries the keys in the order of a HashMap of their aliases.
void order_as_in_java(std::vector<KeyMaterial>& keys) {
  std::uint32_t buckets = 16;
  while (keys.size() > buckets / 4 * 3) buckets *= 2;
  std::ranges::stable_sort(keys, {}, [buckets](const KeyMaterial& one) {
    std::uint32_t hash = 0;
    for (const char letter : one.alias) hash = 31 * hash + static_cast<std::uint8_t>(letter);
    return (hash ^ hash >> 16) % buckets;
  });
}

}  // namespace

Result<KeyPtr, std::string> private_key_in_pem(std::string_view text, const std::string& password,
                                               std::string_view password_setting) {
  const std::vector<PemBlock> blocks = parse_pem(text);
  const auto found = std::ranges::find_if(blocks, is_key);
  if (found == blocks.end()) return unexpected(std::string("there is no private key in PEM"));
  if (found->text.contains("ENCRYPTED")) load_legacy_algorithms();
  KeyPtr key(PEM_read_bio_PrivateKey(bio_of(as_bytes(found->text)).get(), nullptr, give_password,
                                     const_cast<std::string*>(&password)));
  if (key) return key;
  const std::string reason = take_openssl_error();
  return unexpected(found->text.contains("ENCRYPTED")
                        ? concat("the private key cannot be decrypted with ", password_setting, ": ", reason)
                        : concat("the private key cannot be read: ", reason));
}

Result<std::vector<KeyMaterial>, std::string> load_key_store(const TlsSettings& settings) {
  auto content = read_store(settings.own, settings.key_password);
  if (!content) return unexpected(std::move(content.error()));
  const std::string where = settings.own.location.empty() ? "ssl.keystore.key" : settings.own.location;
  std::vector<KeyMaterial>& keys = content->keys;
  std::erase_if(keys, [](const KeyMaterial& one) { return !one.key || one.chain.empty(); });
  if (keys.empty())
    return about(where, content->key_error.empty() ? "the key store has no private key with a certificate"
                                                   : content->key_error);
  for (const KeyMaterial& one : keys) {
    if (X509_check_private_key(one.chain.front().get(), one.key.get()) == 1) continue;
    take_openssl_error();
    return about(where, "the private key does not belong to the first certificate");
  }
  order_as_in_java(keys);
  return std::move(keys);
}

Result<std::vector<CertificatePtr>, std::string> load_trust_store(const StoreSettings& settings) {
  auto content = read_store(settings, std::nullopt);
  if (!content) return unexpected(std::move(content.error()));
  for (KeyMaterial& one : content->keys)
    if (!one.chain.empty()) content->trusted.push_back(std::move(one.chain.front()));
  if (content->trusted.empty()) return about(settings.location, "the trust store has no certificate");
  return std::move(content->trusted);
}

}  // namespace barnabas::security
