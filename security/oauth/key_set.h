// The public keys of an identity provider: a JSON Web Key Set (RFC 7517).
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "common/result.h"
#include "common/scheduler.h"
#include "security/tls/openssl.h"

namespace barnabas::security {

struct PublicKey {
  std::string id;  // kid
  std::shared_ptr<EVP_PKEY> key;
  Buffer secret = {};  // for HMAC, instead of a key
};

// The keys for signatures: RSA, the curves P-256, P-384 and P-521, Ed25519 and Ed448. Secrets for HMAC count
// only `with_secrets`, since everybody could read them from a provider. Other keys are left out.
Result<std::vector<PublicKey>, std::string> parse_key_set(std::string_view json, bool with_secrets = false);
// The algorithms RS256, PS256, ES256, HS256, their longer forms, and EdDSA. As in Kafka, RSA needs 2048 bits.
// Empty if the signature is right, else the reason.
std::string check_signature(const PublicKey& key, std::string_view algorithm, ByteView text,
                            ByteView signature);

// Keeps the keys up to date. Any thread.
class KeySet {
 public:
  using Fetch = std::function<Result<std::vector<PublicKey>, std::string>()>;  // blocks

  // Fetches the keys before it returns, then each `refresh`, and sooner when a token names an unknown key.
  // After a failure, the last keys stay. Until there are keys, no token is accepted. The references outlive
  // the object's tasks, which run until the scheduler stops.
  static std::shared_ptr<KeySet> follow(Fetch fetch, std::chrono::milliseconds refresh, Scheduler& scheduler,
                                        const Clock& clock);
  KeySet(Fetch fetch, std::chrono::milliseconds refresh, Scheduler& scheduler, const Clock& clock);

  // Empty if one of the keys has made the signature, else the reason.
  std::string check(std::string_view algorithm, std::string_view key_id, ByteView text,
                    ByteView signature) const;

 private:
  struct State;
  const std::shared_ptr<State> state_;
};

}  // namespace barnabas::security
