#include "security/oauth/key_set.h"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/hmac.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <iterator>

#include "common/encoding/base64.h"
#include "common/encoding/json.h"
#include "common/logging.h"
#include "common/strings/text.h"
#include "security/oauth/json.h"

namespace barnabas::security {
namespace {

const Logger key_set_logger("security.KeySet");

using NumberPtr = std::unique_ptr<BIGNUM, OpensslDeleter<BN_free>>;

// After an unknown key id, the keys are fetched again, but not for each token that somebody makes up.
constexpr std::int64_t kBetweenFetchesNs = 10'000'000'000;
constexpr std::chrono::seconds kAfterFailure(10);

Buffer bytes_of(const Json& object, const char* name) {
  // Some providers write padding, or the standard alphabet.
  std::string text = json_text(object, name);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return base64_decode(text, Base64::kUrlSafe).value_or(Buffer());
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
  std::string_view algorithm;
};
constexpr Curve kCurves[] = {{"P-256", "prime256v1", 32, "ES256"},
                             {"P-384", "secp384r1", 48, "ES384"},
                             {"P-521", "secp521r1", 66, "ES512"}};

std::shared_ptr<EVP_PKEY> curve_key(const Json& json) {
  const auto* curve = std::ranges::find(kCurves, json_text(json, "crv"), &Curve::name);
  if (curve == std::end(kCurves)) return nullptr;
  Buffer point{4};  // uncompressed
  for (const char* name : {"x", "y"}) {
    Buffer number = bytes_of(json, name);  // some providers write too few or too many leading zeros
    number.erase(number.begin(), std::ranges::find_if(number, [](std::uint8_t byte) { return byte != 0; }));
    if (number.size() > curve->bytes) return nullptr;
    point.resize(point.size() + curve->bytes - number.size());
    point.insert(point.end(), number.begin(), number.end());
  }
  const BuilderPtr builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve->group, 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return make_key("EC", builder.get());
}

std::shared_ptr<EVP_PKEY> edwards_key(const Json& json) {
  const std::string curve = json_text(json, "crv");
  const Buffer point = bytes_of(json, "x");
  if ((curve != "Ed25519" && curve != "Ed448") || point.empty()) return nullptr;
  const BuilderPtr builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return make_key(curve.c_str(), builder.get());
}

bool is_for_signatures(const Json& key) {
  const auto operations = key.find("key_ops");
  return (!key.contains("use") || json_text(key, "use") == "sig") &&
         (operations == key.end() || std::ranges::count(*operations, Json("verify")) > 0);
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

const EVP_MD* digest_of(std::string_view bits) {
  if (bits == "256") return EVP_sha256();
  if (bits == "384") return EVP_sha384();
  return bits == "512" ? EVP_sha512() : nullptr;
}

bool fits(const PublicKey& key, std::string_view algorithm, const EVP_MD* digest) {
  if (algorithm.starts_with("HS")) return std::ssize(key.secret) >= EVP_MD_get_size(digest);
  const auto is = [&key](const char* type) { return key.key && EVP_PKEY_is_a(key.key.get(), type) == 1; };
  if (algorithm == "EdDSA") return is("ED25519") || is("ED448");
  if (!algorithm.starts_with("ES")) return is("RSA");
  const auto* curve = std::ranges::find(kCurves, algorithm, &Curve::algorithm);
  return is("EC") && static_cast<std::size_t>(EVP_PKEY_get_bits(key.key.get()) + 7) / 8 == curve->bytes;
}

bool is_right_hmac(const Buffer& secret, const EVP_MD* digest, ByteView text, ByteView signature) {
  Buffer code(static_cast<std::size_t>(EVP_MD_get_size(digest)));
  return HMAC(digest, secret.data(), static_cast<int>(secret.size()), text.data(), text.size(), code.data(),
              nullptr) != nullptr &&
         code.size() == signature.size() && CRYPTO_memcmp(code.data(), signature.data(), code.size()) == 0;
}

bool is_right_signature(EVP_PKEY& key, std::string_view algorithm, const EVP_MD* digest, ByteView text,
                        ByteView signature) {
  const bool is_curve = algorithm.starts_with("ES");
  if (is_curve && std::ssize(signature) != (EVP_PKEY_get_bits(&key) + 7) / 8 * std::ptrdiff_t{2})
    return false;
  const Buffer der = is_curve ? as_der(signature) : Buffer(signature.begin(), signature.end());
  const std::unique_ptr<EVP_MD_CTX, OpensslDeleter<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;
  if (EVP_DigestVerifyInit(context.get(), &options, digest, nullptr, &key) != 1) return false;
  if (algorithm.starts_with("PS") && (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) != 1 ||
                                      EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) != 1))
    return false;
  return EVP_DigestVerify(context.get(), der.data(), der.size(), text.data(), text.size()) == 1;
}

}  // namespace

Result<std::vector<PublicKey>, std::string> parse_key_set(std::string_view json, bool with_secrets) {
  const Json set = json::parse_or_null(json);
  const auto found = set.is_object() ? set.find("keys") : set.end();
  if (!set.is_object() || found == set.end() || !found->is_array())
    return unexpected(std::string("this is not a JSON Web Key Set"));
  std::vector<PublicKey> keys;
  for (const Json& each : *found) {
    if (!each.is_object() || !is_for_signatures(each)) continue;
    const std::string type = json_text(each, "kty");
    PublicKey key{json_text(each, "kid"), nullptr};
    if (type == "RSA") key.key = rsa_key(each);
    if (type == "EC") key.key = curve_key(each);
    if (type == "OKP") key.key = edwards_key(each);
    if (type == "oct" && with_secrets) key.secret = bytes_of(each, "k");
    if (key.key || !key.secret.empty()) keys.push_back(std::move(key));
  }
  return keys;
}

std::string check_signature(const PublicKey& key, std::string_view algorithm, ByteView text,
                            ByteView signature) {
  constexpr std::string_view kFamilies[] = {"RS", "PS", "ES", "HS"};
  constexpr int kMinRsaBits = 2048;
  const bool has_digest = std::ranges::count(kFamilies, algorithm.substr(0, 2)) > 0;
  const EVP_MD* digest = has_digest ? digest_of(algorithm.substr(2)) : nullptr;
  if (digest == nullptr && algorithm != "EdDSA")
    return concat("the token's signature algorithm '", algorithm.substr(0, 20), "' is not accepted");
  if (!fits(key, algorithm, digest)) return "the token's signature algorithm does not fit its key";
  if (key.key && EVP_PKEY_is_a(key.key.get(), "RSA") == 1 && EVP_PKEY_get_bits(key.key.get()) < kMinRsaBits)
    return concat("the token's RSA key has fewer than ", kMinRsaBits, " bits");
  const bool is_right = key.key ? is_right_signature(*key.key, algorithm, digest, text, signature)
                                : is_right_hmac(key.secret, digest, text, signature);
  take_openssl_error();
  return is_right ? "" : "the token's signature is wrong";
}

struct KeySet::State : std::enable_shared_from_this<State> {
  State(Fetch from, std::chrono::milliseconds interval, Scheduler& on, const Clock& time)
      : fetch(std::move(from)), refresh(interval), scheduler(on), clock(time) {}

  // False if it gets no keys. The old ones stay only if the set cannot be fetched.
  bool load() {
    auto found = fetch();
    if (!found) {
      key_set_logger.warn("Cannot get the keys that check tokens: ", found.error());
      return false;
    }
    if (found->empty())
      key_set_logger.warn("The key set has no key for signatures, so all tokens are refused");
    const MutexLock lock(mutex);
    keys = std::move(*found);
    return !keys.empty();
  }
  // Blocks for the first time.
  void load_regularly() {
    const auto soon = std::min<std::chrono::milliseconds>(kAfterFailure, refresh);
    scheduler.after(load() ? refresh : soon, [self = shared_from_this()] {
      self->scheduler.run_blocking(work::kLogins, [self] { self->load_regularly(); });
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
    scheduler.run_blocking(work::kLogins, [self = shared_from_this()] { self->load(); });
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
