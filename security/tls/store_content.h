// What a key store or trust store contains, and the readers of its formats.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"
#include "security/tls/openssl.h"

namespace barnabas::security {

struct KeyMaterial {
  std::string alias;
  KeyPtr key;                         // null if it was not decrypted
  std::vector<CertificatePtr> chain;  // the key's own certificate first
};

struct StoreContent {
  std::vector<KeyMaterial> keys;
  std::vector<CertificatePtr> trusted;  // entries of their own, without a key
  std::string key_error;                // why a key could not be decrypted
};

// Java's own formats of key stores: JKS, which keytool wrote by default before Java 9, and JCEKS.
bool is_java_key_store(ByteView file);
// Without `password`, the file's digest is not checked, as in Java. Without `key_password`, the keys stay
// encrypted.
Result<StoreContent, std::string> read_java_key_store(ByteView file, std::string_view password,
                                                      const std::optional<std::string>& key_password);

// PKCS #12 stores, with the entries that Java finds in them.
// Without `password`, the file's MAC is not checked, and encrypted certificates are left out. Without
// `key_password`, the keys stay encrypted.
//
// Trusted are the certificates that keytool has marked so. In a store without such marks and without keys,
// as `openssl pkcs12 -nokeys` writes it, all are.
Result<StoreContent, std::string> read_pkcs12_store(ByteView file, const std::string& password,
                                                    const std::optional<std::string>& key_password);

}  // namespace barnabas::security
