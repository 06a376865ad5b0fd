#include "security/sasl/digest_md5.h"

#include <openssl/evp.h>

#include <array>
#include <utility>

#include "common/encoding/base64.h"
#include "common/encoding/hex.h"
#include "common/strings/text.h"
#include "security/sasl/message.h"
#include "security/sasl/scram_keys.h"

namespace barnabas::security {
namespace {

std::string md5_of(std::string_view text) {
  std::array<std::uint8_t, 16> digest{};
  EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_md5(), nullptr);
  return std::string(as_text(digest));
}

std::string md5_in_hex(std::string_view text) {
  return to_hex(as_bytes(md5_of(text)));
}

// The RFC hashes a text as ISO-8859-1 if that has all its letters.
std::string as_hashed(std::string_view utf8) {
  std::string latin;
  for (std::size_t i = 0; i < utf8.size(); ++i) {
    const auto byte = static_cast<std::uint8_t>(utf8[i]);
    if (byte >= 0x80 && (byte >> 1 != 0x61 || i + 1 == utf8.size())) return std::string(utf8);
    latin += byte < 0x80 ? utf8[i] : static_cast<char>(byte << 6 | (utf8[++i] & 0x3F));
  }
  return latin;
}

// The value of NAME in `name="value",name=value`; empty if it is missing.
std::string directive(ByteView message, std::string_view name) {
  for (const std::string& one : split(as_text(message), ',')) {
    if (!one.starts_with(concat(name, "="))) continue;
    std::string value = one.substr(name.size() + 1);
    std::erase(value, '"');
    return value;
  }
  return {};
}

class DigestClient final : public SaslClient {
 public:
  DigestClient(std::string user, std::string password, std::string service)
      : user_(std::move(user)), password_(std::move(password)), service_(std::move(service)) {}

  Result<Buffer, std::string> answer(ByteView challenge) override {
    if (!std::exchange(has_begun_, true)) return Buffer();  // the server speaks first
    if (!proof_.empty())
      return unexpected(std::string("the server has not proved that it knows the password"));
    const std::string realm = directive(challenge, "realm"), nonce = directive(challenge, "nonce");
    if (nonce.empty()) return unexpected(std::string("the server does not offer DIGEST-MD5"));
    const std::string own_nonce = base64_encode(random_salt(), Base64::kUrlSafe);
    const std::string secret = md5_of(concat(as_hashed(user_), ":", realm, ":", as_hashed(password_)));
    const std::string start = concat(md5_in_hex(concat(secret, ":", nonce, ":", own_nonce)), ":", nonce,
                                     ":00000001:", own_nonce, ":auth:");
    proof_ = md5_in_hex(start + md5_in_hex(concat(":", service_)));
    return message_of(concat(
        "charset=utf-8,username=", in_quotes(user_), ",realm=", in_quotes(realm), ",nonce=", in_quotes(nonce),
        ",nc=00000001,cnonce=", in_quotes(own_nonce), ",digest-uri=", in_quotes(service_),
        ",qop=auth,response=", md5_in_hex(start + md5_in_hex(concat("AUTHENTICATE:", service_)))));
  }
  bool is_complete(ByteView challenge) override {
    return !proof_.empty() && directive(challenge, "rspauth") == proof_;
  }

 private:
  const std::string user_, password_, service_;
  bool has_begun_ = false;
  std::string proof_;  // which the server must send last
};

}  // namespace

std::unique_ptr<SaslClient> digest_md5_client(std::string user, std::string password, std::string service) {
  return std::make_unique<DigestClient>(std::move(user), std::move(password), std::move(service));
}

}  // namespace barnabas::security
