#include "security/oauth/key_set.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <iterator>
#include <optional>

#include "common/base64.h"
#include "common/logging.h"
#include "common/text.h"
#include "security/oauth/json.h"

namespace barnabas::security {
namespace {

const Logger logger("security.KeySet");

using Json = nlohmann::json;
using NumberPtr = std::unique_ptr<BIGNUM, OpensslDeleter<BN_free>>;

// After an unknown key id, the keys are fetched again, but not for each token that somebody makes up.
constexpr std::int64_t kBetweenFetchesNs = 10'000'000'000;
constexpr std::chrono::seconds kAfterFailure(10);

Buffer bytes_of(const Json& object, const char* name) {
  return base64_decode(json_text(object, name), Base64::kUrlSafe).value_or(Buffer());
}

std::shared_ptr<EVP_PKEY> make_key(const char* type, OSSL_PARAM_BLD* builder) {
  const std::unique_ptr<OSSL_PARAM, OpensslDeleter<OSSL_PARAM_free>> parameters(
      OSSL_PARAM_BLD_to_param(builder));
  const std::unique_ptr<EVP_PKEY_CTX, OpensslDeleter<EVP_PKEY_CTX_free>> context(
      EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (!parameters || !context || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1) {
    take_openssl_error();
    return nullptr;
  }
  return {key, EVP_PKEY_free};
}

using BuilderPtr = std::unique_ptr<OSSL_PARAM_BLD, OpensslDeleter<OSSL_PARAM_BLD_free>>;

std::shared_ptr<EVP_PKEY> rsa_key(const Json& json) {
  const Buffer modulus = bytes_of(json, "n"), exponent = bytes_of(json, "e");
  if (modulus.empty() || exponent.empty()) return nullptr;
  const NumberPtr n(BN_bin2bn(modulus.data(), static_cast<int>(modulus.size()), nullptr));
  const NumberPtr e(BN_bin2bn(exponent.data(), static_cast<int>(exponent.size()), nullptr));
  const BuilderPtr builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, n.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, e.get());
  return make_key("RSA", builder.get());
}

struct Curve {
  std::string_view name;
  const char* group;
  std::size_t bytes;
};
constexpr Curve kCurves[] = {
    {"P-256", "prime256v1", 32}, {"P-384", "secp384r1", 48}, {"P-521", "secp521r1", 66}};

std::shared_ptr<EVP_PKEY> curve_key(const Json& json) {
  const auto* curve = std::ranges::find(kCurves, json_text(json, "crv"), &Curve::name);
  const Buffer x = bytes_of(json, "x"), y = bytes_of(json, "y");
  if (curve == std::end(kCurves) || x.size() != curve->bytes || y.size() != curve->bytes) return nullptr;
  Buffer point{4};  // uncompressed
  point.insert(point.end(), x.begin(), x.end());
  point.insert(point.end(), y.begin(), y.end());
  const BuilderPtr builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve->group, 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return make_key("EC", builder.get());
}

// A token has both numbers one after the other, OpenSSL expects them in DER.
Buffer as_der(ByteView signature) {
  const auto half = static_cast<int>(signature.size() / 2);
  const std::unique_ptr<ECDSA_SIG, OpensslDeleter<ECDSA_SIG_free>> pair(ECDSA_SIG_new());
  ECDSA_SIG_set0(pair.get(), BN_bin2bn(signature.data(), half, nullptr),
                 BN_bin2bn(signature.data() + half, half, nullptr));
  std::uint8_t* der = nullptr;
  const int size = i2d_ECDSA_SIG(pair.get(), &der);
  Buffer bytes(der, der + std::max(size, 0));
  OPENSSL_free(der);
  return bytes;
}

const EVP_MD* digest_of(std::string_view algorithm) {
  if (algorithm.ends_with("256")) return EVP_sha256();
  if (algorithm.ends_with("384")) return EVP_sha384();
  return algorithm.ends_with("512") ? EVP_sha512() : nullptr;
}

}  // namespace

Result<std::vector<PublicKey>, std::string> parse_key_set(std::string_view json) {
  const Json set = Json::parse(json, nullptr, false);
  const auto found = set.is_object() ? set.find("keys") : set.end();
  if (!set.is_object() || found == set.end() || !found->is_array())
    return unexpected(std::string("this is not a JSON Web Key Set"));
  std::vector<PublicKey> keys;
  for (const Json& each : *found) {
    if (!each.is_object() || json_text(each, "use") == "enc") continue;
    const std::string type = json_text(each, "kty");
    auto key = type == "RSA" ? rsa_key(each) : type == "EC" ? curve_key(each) : nullptr;
    if (key) keys.push_back({json_text(each, "kid"), std::move(key)});
  }
  if (keys.empty()) return unexpected(std::string("the key set has no key for signatures"));
  return keys;
}

std::string check_signature(const PublicKey& key, std::string_view algorithm, ByteView text,
                            ByteView signature) {
  const EVP_MD* digest = digest_of(algorithm);
  const bool is_curve = algorithm.starts_with("ES"), is_padded = algorithm.starts_with("PS");
  if (digest == nullptr || (!is_curve && !is_padded && !algorithm.starts_with("RS")))
    return concat("the token's signature algorithm '", algorithm.substr(0, 20), "' is not accepted");
  if (EVP_PKEY_is_a(key.key.get(), is_curve ? "EC" : "RSA") != 1)
    return "the token's signature algorithm does not fit its key";
  const Buffer der = is_curve ? as_der(signature) : Buffer(signature.begin(), signature.end());
  const std::unique_ptr<EVP_MD_CTX, OpensslDeleter<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;
  const bool ready = EVP_DigestVerifyInit(context.get(), &options, digest, nullptr, key.key.get()) == 1 &&
                     (!is_padded || EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) == 1);
  const bool right =
      ready && EVP_DigestVerify(context.get(), der.data(), der.size(), text.data(), text.size()) == 1;
  take_openssl_error();
  return right ? "" : "the token's signature is wrong";
}

struct KeySet::State : std::enable_shared_from_this<State> {
  State(Fetch from, std::chrono::milliseconds interval, Scheduler& on, const Clock& time)
      : fetch(std::move(from)), refresh(interval), scheduler(on), clock(time) {}

  // False if the keys cannot be fetched; the old ones stay.
  bool load() {
    const auto json = fetch();
    auto found = json ? parse_key_set(*json) : unexpected(json.error());
    if (!found) {
      logger.warn("Cannot get the keys that check tokens: ", found.error());
      return false;
    }
    const MutexLock lock(mutex);
    keys = std::move(*found);
    return true;
  }
  // Blocks for the first time.
  void load_regularly() {
    const auto soon = std::min<std::chrono::milliseconds>(kAfterFailure, refresh);
    scheduler.after(load() ? refresh : soon, [self = shared_from_this()] {
      self->scheduler.run_blocking([self] { self->load_regularly(); });
    });
  }
  // For a token with an unknown key, which the provider may have added.
  void load_for_unknown() {
    {
      const MutexLock lock(mutex);
      const std::int64_t now = clock.monotonic_ns();
      if (asked_at_ns != 0 && now - asked_at_ns < kBetweenFetchesNs) return;
      asked_at_ns = now;
    }
    scheduler.run_blocking([self = shared_from_this()] { self->load(); });
  }

  const Fetch fetch;
  const std::chrono::milliseconds refresh;
  Scheduler& scheduler;
  const Clock& clock;
  Mutex mutex;
  std::vector<PublicKey> keys GUARDED_BY(mutex);
  std::int64_t asked_at_ns GUARDED_BY(mutex) = 0;
};

KeySet::KeySet(Fetch fetch, std::chrono::milliseconds refresh, Scheduler& scheduler, const Clock& clock)
    : state_(std::make_shared<State>(std::move(fetch), refresh, scheduler, clock)) {}

std::shared_ptr<KeySet> KeySet::follow(Fetch fetch, std::chrono::milliseconds refresh, Scheduler& scheduler,
                                       const Clock& clock) {
  auto set = std::make_shared<KeySet>(std::move(fetch), refresh, scheduler, clock);
  set->state_->load_regularly();
  return set;
}

std::string KeySet::check(std::string_view algorithm, std::string_view key_id, ByteView text,
                          ByteView signature) const {
  std::vector<PublicKey> fitting;
  {
    const MutexLock lock(state_->mutex);
    std::ranges::copy_if(state_->keys, std::back_inserter(fitting),
                         [&](const PublicKey& key) { return key_id.empty() || key.id == key_id; });
  }
  if (fitting.empty()) {
    state_->load_for_unknown();
    return concat("no key is known for the token, whose key id is '", key_id.substr(0, 100), "'");
  }
  std::string reason;
  for (const PublicKey& key : fitting) {
    reason = check_signature(key, algorithm, text, signature);
    if (reason.empty()) break;
  }
  return reason;
}

}  // namespace barnabas::security
