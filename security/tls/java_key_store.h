// Java's own formats of key stores: JKS, which keytool wrote by default before Java 9, and JCEKS.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "common/result.h"
#include "security/tls/store_content.h"

namespace barnabas::security {

bool is_java_key_store(ByteView file);
// Without `password`, the file's digest is not checked, as in Java. Without `key_password`, the keys stay
// encrypted.
Result<StoreContent, std::string> read_java_key_store(ByteView file, std::string_view password,
                                                      const std::optional<std::string>& key_password);

}  // namespace barnabas::security
