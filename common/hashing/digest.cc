#include "common/hashing/digest.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "common/assert.h"

namespace barnabas {
namespace {

Buffer digest_with(const EVP_MD* kind, ByteView data) {
  Buffer digest(static_cast<std::size_t>(EVP_MD_get_size(kind)));
  const int done = EVP_Digest(data.data(), data.size(), digest.data(), nullptr, kind, nullptr);
  ASSERT(done == 1);
  return digest;
}

Buffer hmac_with(const EVP_MD* kind, ByteView key, ByteView message) {
  Buffer code(static_cast<std::size_t>(EVP_MD_get_size(kind)));
  const void* secret = key.empty() ? static_cast<const void*>("") : key.data();  // null means "as before"
  const void* done =
      HMAC(kind, secret, static_cast<int>(key.size()), message.data(), message.size(), code.data(), nullptr);
  ASSERT(done != nullptr);
  return code;
}

}  // namespace

Buffer sha256(ByteView data) {
  return digest_with(EVP_sha256(), data);
}

Buffer sha512(ByteView data) {
  return digest_with(EVP_sha512(), data);
}

Buffer md5(ByteView data) {
  return digest_with(EVP_md5(), data);
}

Buffer hmac_sha256(ByteView key, ByteView message) {
  return hmac_with(EVP_sha256(), key, message);
}

Buffer hmac_sha512(ByteView key, ByteView message) {
  return hmac_with(EVP_sha512(), key, message);
}

}  // namespace barnabas
