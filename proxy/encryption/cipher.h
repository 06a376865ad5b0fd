// AES-256-GCM, computed by OpenSSL.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "common/bytes.h"

struct evp_cipher_ctx_st;

namespace barnabas::proxy {

constexpr std::size_t kKeyBytes = 32, kNonceBytes = 12, kTagBytes = 16;

// From OpenSSL's generator for secrets.
Buffer secret_bytes(std::size_t count);

// Works on a *box*: a nonce, a text below 2 GiB, and a tag. Single-threaded.
class Cipher {
 public:
  // `key` has kKeyBytes.
  explicit Cipher(ByteView key);

  // Encrypts the text in place, and fills in the tag.
  void seal(std::span<std::uint8_t> box);
  // False if the box was not sealed with this key, or was changed.
  [[nodiscard]] bool open(ByteView box, Buffer& text);

 private:
  std::unique_ptr<evp_cipher_ctx_st, void (*)(evp_cipher_ctx_st*)> context_;
};

}  // namespace barnabas::proxy
