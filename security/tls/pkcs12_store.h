// PKCS #12 stores, with the entries that Java finds in them.
#pragma once

#include <optional>
#include <string>

#include "common/bytes.h"
#include "common/result.h"
#include "security/tls/store_content.h"

namespace barnabas::security {

// Without `password`, the file's MAC is not checked, and encrypted certificates are left out. Without
// `key_password`, the keys stay encrypted.
//
// Trusted are the certificates that keytool has marked so. In a store without such marks and without keys,
// as `openssl pkcs12 -nokeys` writes it, all are.
Result<StoreContent, std::string> read_pkcs12_store(ByteView file, const std::string& password,
                                                    const std::optional<std::string>& key_password);

}  // namespace barnabas::security
