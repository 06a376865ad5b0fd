// What a key store or trust store contains, whatever its format.
#pragma once

#include <string>
#include <vector>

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

}  // namespace barnabas::security
