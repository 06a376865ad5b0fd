// What a server keeps of a password for SCRAM (RFC 5802, 7677).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/bytes.h"

namespace barnabas::security {

enum class ScramHash : std::uint8_t { kSha256, kSha512 };

inline constexpr ScramHash kScramHashes[] = {ScramHash::kSha256, ScramHash::kSha512};
inline constexpr std::int32_t kScramIterations = 4096;  // Kafka's default and minimum

std::string_view mechanism_of(ScramHash hash);

struct ScramKeys {
  Buffer salt = {};
  Buffer stored_key = {};
  Buffer server_key = {};
  std::int32_t iterations = 0;
};

// H(), HMAC() and Hi() of RFC 5802. The last one makes each attempt to guess a password expensive.
Buffer scram_digest(ScramHash hash, ByteView bytes);
Buffer scram_hmac(ScramHash hash, ByteView key, std::string_view message);
Buffer salted_password(ScramHash hash, std::string_view password, ByteView salt, std::int32_t iterations);

// A salt as Kafka's tools make it: 130 bits of `entropy` (17 bytes or more) in base 36. The salts of unknown
// users have this form, too, so that a client cannot tell them from real ones.
Buffer salt_from(ByteView entropy);
Buffer random_salt();

// With a new salt.
ScramKeys make_scram_keys(ScramHash hash, std::string_view password,
                          std::int32_t iterations = kScramIterations);

// The format in which Kafka kept keys in ZooKeeper: "salt=...,stored_key=...,server_key=...,iterations=4096".
std::string scram_keys_text(const ScramKeys& keys);
std::optional<ScramKeys> parse_scram_keys(ScramHash hash, std::string_view text);

}  // namespace barnabas::security
