#include "security/oauth/key_set.h"

#include <gtest/gtest.h>
#include <openssl/core_names.h>

#include <thread>

#include "common/encoding/base64.h"
#include "common/strings/text.h"
#include "network/io_threads.h"

namespace barnabas::security {
namespace {

std::string number_in(const EVP_PKEY* key, const char* name) {
  BIGNUM* number = nullptr;
  EVP_PKEY_get_bn_param(key, name, &number);
  Buffer bytes(static_cast<std::size_t>(BN_num_bytes(number)));
  BN_bn2bin(number, bytes.data());
  BN_free(number);
  return base64_encode(bytes, Base64::kUrlSafe);
}

std::string set_of(const EVP_PKEY* key) {
  return concat(R"({"keys":[{"kty":"oct","k":"AA"},{"kty":"RSA","use":"sig","kid":"one","n":")",
                number_in(key, OSSL_PKEY_PARAM_RSA_N), R"(","e":")", number_in(key, OSSL_PKEY_PARAM_RSA_E),
                "\"}]}");
}

Buffer signature_of(EVP_PKEY* key, std::string_view text) {
  const std::unique_ptr<EVP_MD_CTX, OpensslDeleter<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, key);
  std::size_t size = 0;
  EVP_DigestSign(context.get(), nullptr, &size, as_bytes(text).data(), text.size());
  Buffer signature(size);
  EVP_DigestSign(context.get(), signature.data(), &size, as_bytes(text).data(), text.size());
  signature.resize(size);
  return signature;
}

TEST(KeySetTest, ChecksSignaturesOfRsaKeys) {
  const KeyPtr key(EVP_RSA_gen(2048));
  const auto keys = parse_key_set(set_of(key.get()));
  ASSERT_TRUE(keys.has_value()) << keys.error();
  ASSERT_EQ(keys->size(), 1u);
  EXPECT_EQ(keys->front().id, "one");
  const Buffer signature = signature_of(key.get(), "text");
  const auto check = [&](std::string_view algorithm, std::string_view text) {
    return check_signature(keys->front(), algorithm, as_bytes(text), signature);
  };
  EXPECT_EQ(check("RS256", "text"), "");
  EXPECT_EQ(check("RS256", "other"), "the token's signature is wrong");
  EXPECT_EQ(check("RS512", "text"), "the token's signature is wrong");
  for (const char* algorithm : {"none", "", "RS1", "RSx256"})
    EXPECT_TRUE(check(algorithm, "text").contains("is not accepted")) << algorithm;
  // A public key must never serve as the secret of a symmetric algorithm.
  for (const char* algorithm : {"HS256", "ES256", "EdDSA"})
    EXPECT_TRUE(check(algorithm, "text").contains("does not fit")) << algorithm;
}

// Java's clients do not repeat a refused login, so the first one must not come before the keys.
TEST(KeySetTest, HasItsKeysFromTheStart) {
  const KeyPtr key(EVP_RSA_gen(2048));
  const ManualClock clock;
  network::IoThreads threads({.threads = 1});
  const auto slowly = [&] {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    return parse_key_set(set_of(key.get()));
  };
  const auto keys = KeySet::follow(slowly, std::chrono::hours(1), threads, clock);
  EXPECT_EQ(keys->check("RS256", "one", as_bytes("text"), signature_of(key.get(), "text")), "");
  threads.stop();
}

TEST(KeySetTest, RefusesOtherDocuments) {
  for (const char* text : {"", "[]", "{}", R"({"keys":1})"})
    EXPECT_FALSE(parse_key_set(text).has_value()) << text;
  for (const char* text :
       {R"({"keys":[]})", R"({"keys":[1,{"kty":"RSA"},{"kty":"OKP","crv":"Ed25519","x":"AA"}]})",
        R"({"keys":[{"kty":"EC","crv":"P-256","x":"AA","y":"AA"}]})"})
    EXPECT_TRUE(parse_key_set(text).value().empty()) << text;
}

}  // namespace
}  // namespace barnabas::security
