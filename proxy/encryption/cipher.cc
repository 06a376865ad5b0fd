#include "proxy/encryption/cipher.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include "common/assert.h"

namespace barnabas::proxy {

Buffer secret_bytes(std::size_t count) {
  Buffer bytes(count);
  const bool is_random = RAND_priv_bytes(bytes.data(), static_cast<int>(count)) == 1;
  ASSERT(is_random);
  return bytes;
}

Cipher::Cipher(ByteView key) : context_(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free) {
  const bool is_ready =
      context_ && key.size() == kKeyBytes &&
      EVP_EncryptInit_ex(context_.get(), EVP_aes_256_gcm(), nullptr, key.data(), nullptr) == 1;
  ASSERT(is_ready);
}

void Cipher::seal(std::span<std::uint8_t> box) {
  EVP_CIPHER_CTX* const context = context_.get();
  std::uint8_t* const text = box.data() + kNonceBytes;
  std::uint8_t* const tag = box.last(kTagBytes).data();
  int written = 0;
  const bool is_sealed =
      EVP_EncryptInit_ex(context, nullptr, nullptr, nullptr, box.data()) == 1 &&
      EVP_EncryptUpdate(context, text, &written, text, static_cast<int>(tag - text)) == 1 &&
      EVP_EncryptFinal_ex(context, tag, &written) == 1 &&
      EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag) == 1;
  ASSERT(is_sealed);
}

bool Cipher::open(ByteView box, Buffer& text) {
  if (box.size() <= kNonceBytes + kTagBytes) return false;
  EVP_CIPHER_CTX* const context = context_.get();
  text.resize(box.size() - kNonceBytes - kTagBytes);
  auto* const tag = const_cast<std::uint8_t*>(box.last(kTagBytes).data());  // is only read
  int written = 0;
  return EVP_DecryptInit_ex(context, nullptr, nullptr, nullptr, box.data()) == 1 &&
         EVP_DecryptUpdate(context, text.data(), &written, box.data() + kNonceBytes,
                           static_cast<int>(text.size())) == 1 &&
         EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag) == 1 &&
         EVP_DecryptFinal_ex(context, text.data(), &written) == 1;
}

}  // namespace barnabas::proxy
