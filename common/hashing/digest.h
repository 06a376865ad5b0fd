// SHA-256, SHA-512, their HMAC and MD5, computed by OpenSSL.
#pragma once

#include "common/bytes.h"

namespace barnabas {

// 32 bytes.
Buffer sha256(ByteView data);
// 64 bytes.
Buffer sha512(ByteView data);
// 16 bytes. Only for names that a format derives from it.
Buffer md5(ByteView data);

Buffer hmac_sha256(ByteView key, ByteView message);
Buffer hmac_sha512(ByteView key, ByteView message);

}  // namespace barnabas
