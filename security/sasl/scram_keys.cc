#include "security/sasl/scram_keys.h"

#include <openssl/evp.h>
#include <sys/random.h>

#include <algorithm>
#include <array>
#include <map>

#include "common/assert.h"
#include "common/encoding/base64.h"
#include "common/hashing/digest.h"
#include "common/strings/text.h"

namespace barnabas::security {
namespace {

using SaltBits = std::array<std::uint8_t, 17>;

std::size_t key_bytes(ScramHash hash) {
  return hash == ScramHash::kSha256 ? 32 : 64;
}

}  // namespace

std::string_view mechanism_of(ScramHash hash) {
  return hash == ScramHash::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
}

Buffer scram_digest(ScramHash hash, ByteView bytes) {
  return hash == ScramHash::kSha256 ? sha256(bytes) : sha512(bytes);
}

Buffer scram_hmac(ScramHash hash, ByteView key, std::string_view message) {
  return hash == ScramHash::kSha256 ? hmac_sha256(key, as_bytes(message))
                                    : hmac_sha512(key, as_bytes(message));
}

Buffer salted_password(ScramHash hash, std::string_view password, ByteView salt, std::int32_t iterations) {
  Buffer salted(key_bytes(hash));
  PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), salt.data(),
                    static_cast<int>(salt.size()), iterations,
                    hash == ScramHash::kSha256 ? EVP_sha256() : EVP_sha512(), static_cast<int>(salted.size()),
                    salted.data());
  return salted;
}

Buffer salt_from(ByteView entropy) {
  SaltBits number{};
  ASSERT(entropy.size() >= number.size());
  std::ranges::copy(entropy.first(number.size()), number.begin());
  number[0] &= 3;
  Buffer salt;
  while (salt.empty() || number != SaltBits{}) {
    unsigned rest = 0;
    for (std::uint8_t& byte : number) {
      rest = rest << 8 | byte;
      byte = static_cast<std::uint8_t>(rest / 36);
      rest %= 36;
    }
    salt.push_back(static_cast<std::uint8_t>("0123456789abcdefghijklmnopqrstuvwxyz"[rest]));
  }
  std::ranges::reverse(salt);
  return salt;
}

Buffer random_salt() {
  SaltBits entropy{};
  // OpenSSL's generator would load 3 MiB of its library into a broker that has no other use for it.
  const ssize_t size = ::getrandom(entropy.data(), entropy.size(), 0);
  ASSERT(size == std::ssize(entropy));
  return salt_from(entropy);
}

ScramKeys make_scram_keys(ScramHash hash, std::string_view password, std::int32_t iterations) {
  ScramKeys keys{.salt = random_salt(), .iterations = iterations};
  const Buffer salted = salted_password(hash, password, keys.salt, iterations);
  keys.stored_key = scram_digest(hash, scram_hmac(hash, salted, "Client Key"));
  keys.server_key = scram_hmac(hash, salted, "Server Key");
  return keys;
}

std::string scram_keys_text(const ScramKeys& keys) {
  const auto text = [](const Buffer& bytes) { return base64_encode(bytes, Base64::kStandard); };
  return concat("salt=", text(keys.salt), ",stored_key=", text(keys.stored_key),
                ",server_key=", text(keys.server_key), ",iterations=", keys.iterations);
}

std::optional<ScramKeys> parse_scram_keys(ScramHash hash, std::string_view text) {
  constexpr std::int32_t kMaxIterations = 1'000'000;
  std::map<std::string, std::string, std::less<>> parts;
  for (const std::string& part : split(text, ',')) {
    const auto equals = part.find('=');
    if (equals != std::string::npos) parts[part.substr(0, equals)] = part.substr(equals + 1);
  }
  const auto salt = base64_decode(parts["salt"], Base64::kStandard);
  const auto stored = base64_decode(parts["stored_key"], Base64::kStandard);
  const auto server = base64_decode(parts["server_key"], Base64::kStandard);
  const auto iterations = parse_number<std::int32_t>(parts["iterations"]);
  if (!salt || salt->empty() || !stored || stored->size() != key_bytes(hash) || !server ||
      server->size() != key_bytes(hash) || !iterations || *iterations < kScramIterations ||
      *iterations > kMaxIterations)
    return std::nullopt;
  return ScramKeys{*salt, *stored, *server, *iterations};
}

}  // namespace barnabas::security
