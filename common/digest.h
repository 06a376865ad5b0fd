// SHA-256, SHA-512 and their HMAC, computed by OpenSSL.
#pragma once

#include "common/bytes.h"

namespace barnabas {

// 32 bytes.
Buffer sha256(ByteView data);
// 64 bytes.
Buffer sha512(ByteView data);

Buffer hmac_sha256(ByteView key, ByteView message);
Buffer hmac_sha512(ByteView key, ByteView message);

}  // namespace barnabas
