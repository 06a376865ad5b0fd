#include "security/oauth/assertion.h"

#include <openssl/ecdsa.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/clock.h"
#include "common/encoding/base64.h"
#include "common/encoding/hex.h"
#include "common/settings/file_reader.h"
#include "common/uuid.h"
#include "security/oauth/document.h"
#include "security/oauth/json.h"
#include "security/oauth/token.h"
#include "security/oauth/typed_settings.h"
#include "security/tls/key_material.h"
#include "security/tls/openssl.h"

namespace barnabas::security {
namespace {

std::string assertion_setting(std::string_view name) {
  return concat("sasl.oauthbearer.assertion.", name);
}

struct AssertionRecipe {
  std::string algorithm = {};  // RS256 or ES256
  std::string key_file = {};
  std::string passphrase = {};
  std::string template_file = {};  // may be empty
  Json claims = Json::object();
  std::int64_t seconds_before = 0;
  std::int64_t seconds_after = 0;
  bool has_id = false;
};

bool fits_algorithm(const EVP_PKEY& key, std::string_view algorithm) {
  if (algorithm == "RS256") return EVP_PKEY_is_a(&key, "RSA") == 1;
  std::array<char, 32> curve{};
  return EVP_PKEY_get_group_name(&key, curve.data(), curve.size(), nullptr) == 1 &&
         std::string_view(curve.data()) == SN_X9_62_prime256v1;
}

// OpenSSL writes the two numbers of an ECDSA signature in DER; a token has them side by side. Empty after an
// error.
Buffer side_by_side(const Buffer& der) {
  constexpr int kNumberBytes = 32;
  const std::uint8_t* from = der.data();
  const std::unique_ptr<ECDSA_SIG, OpensslDeleter<ECDSA_SIG_free>> pair(
      d2i_ECDSA_SIG(nullptr, &from, static_cast<long>(der.size())));
  Buffer numbers(std::size_t{2} * kNumberBytes);
  const bool is_written =
      pair && BN_bn2binpad(ECDSA_SIG_get0_r(pair.get()), numbers.data(), kNumberBytes) > 0 &&
      BN_bn2binpad(ECDSA_SIG_get0_s(pair.get()), &numbers[kNumberBytes], kNumberBytes) > 0;
  return is_written ? numbers : Buffer();
}

Result<std::string, std::string> with_signature(const std::string& content, const AssertionRecipe& recipe) {
  const auto text = read_file_text(recipe.key_file, FileKind::kRegular);
  if (!text) return unexpected(text.error());
  const auto key = private_key_in_pem(*text, recipe.passphrase, assertion_setting("private.key.passphrase"));
  if (!key) return unexpected(concat(recipe.key_file, ": ", key.error()));
  if (!fits_algorithm(**key, recipe.algorithm))
    return unexpected(concat("the key in ", recipe.key_file, " does not fit ", assertion_setting("algorithm"),
                             "=", recipe.algorithm));
  const std::unique_ptr<EVP_MD_CTX, OpensslDeleter<EVP_MD_CTX_free>> signer(EVP_MD_CTX_new());
  auto size = static_cast<std::size_t>(EVP_PKEY_get_size(key->get()));
  Buffer signature(size);
  if (!signer || EVP_DigestSignInit(signer.get(), nullptr, EVP_sha256(), nullptr, key->get()) != 1 ||
      EVP_DigestSign(signer.get(), signature.data(), &size, as_bytes(content).data(), content.size()) != 1)
    size = 0;
  signature.resize(size);
  if (recipe.algorithm == "ES256") signature = side_by_side(signature);
  if (signature.empty()) return unexpected(concat("cannot sign the assertion: ", take_openssl_error()));
  return concat(content, ".", base64_encode(signature, Base64::kUrlSafe));
}

Result<std::string, std::string> signed_assertion(const AssertionRecipe& recipe) {
  Json header = Json::object(), claims = recipe.claims;
  if (!recipe.template_file.empty()) {
    const auto text = read_file_text(recipe.template_file, FileKind::kRegular);
    if (!text) return unexpected(text.error());
    const Json given = json::parse_or_null(*text);
    for (const auto& [name, part] : {std::pair("header", &header), std::pair("payload", &claims)}) {
      const Json* more = json::member(given, name);
      if (!given.is_object() || (more != nullptr && !more->is_object()))
        return unexpected(concat(recipe.template_file, " must be JSON with the objects header and payload"));
      if (more != nullptr) part->update(*more);
    }
  }
  header["alg"] = recipe.algorithm;
  header["typ"] = "JWT";
  const std::int64_t now = SystemClock().wall_ms() / 1000;
  claims["iat"] = now;
  claims["exp"] = now + recipe.seconds_after;
  claims["nbf"] = now - recipe.seconds_before;
  if (recipe.has_id) claims["jti"] = with_uuid_dashes(to_hex(Uuid::random(*system_random()).bytes));
  return with_signature(concat(token_part(header), ".", token_part(claims)), recipe);
}

// A file with anything else may hold another secret, which must not go to the provider.
Result<std::string, std::string> assertion_in_file(const std::string& file) {
  const auto text = read_file_text(file, FileKind::kRegular);
  if (!text) return unexpected(text.error());
  const std::string_view token = trim(*text);
  const auto header = base64_decode(token.substr(0, token.find('.')), Base64::kUrlSafe);
  if (std::ranges::count(token, '.') != 2 || !header || !json::parse_or_null(as_text(*header)).is_object())
    return unexpected(concat(file, " does not contain a JSON Web Token"));
  return std::string(token);
}

}  // namespace

Result<MakeAssertion, std::string> read_assertions(const SettingLookup& settings) {
  TypedSettings given{settings};
  const auto file_of = [&given](std::string_view name) {
    std::string file = given.text(assertion_setting(name));
    if (!file.empty() && !is_allowed_for_oauth("files", file))
      given.error = concat(file, " is not allowed: add it to -D", kAllowedPrefix, "files in KAFKA_OPTS");
    return file;
  };
  if (std::string file = file_of("file"); !file.empty()) {
    if (!given.error.empty()) return unexpected(given.error);
    return MakeAssertion([file = std::move(file)] { return assertion_in_file(file); });
  }
  AssertionRecipe recipe{.algorithm = upper_case(given.text(assertion_setting("algorithm"))),
                         .key_file = file_of("private.key.file"),
                         .passphrase = setting_or(settings, assertion_setting("private.key.passphrase")),
                         .template_file = file_of("template.file"),
                         .seconds_before = given.number(assertion_setting("claim.nbf.seconds"), 60),
                         .seconds_after = given.number(assertion_setting("claim.exp.seconds"), 300),
                         .has_id = given.flag(assertion_setting("claim.jti.include"))};
  for (const char* claim : {"iss", "sub", "aud"})
    if (std::string value = given.text(assertion_setting(concat("claim.", claim))); !value.empty())
      recipe.claims[claim] = std::move(value);
  if (recipe.algorithm.empty()) recipe.algorithm = "RS256";
  if (recipe.algorithm != "RS256" && recipe.algorithm != "ES256")
    given.refuse(assertion_setting("algorithm"));
  if (!given.error.empty()) return unexpected(given.error);
  if (recipe.key_file.empty())
    return unexpected(concat("an assertion needs ", assertion_setting("file"), " or ",
                             assertion_setting("private.key.file")));
  return MakeAssertion([recipe = std::move(recipe)] { return signed_assertion(recipe); });
}

}  // namespace barnabas::security
