#include "apps/passwords.h"

#include <openssl/des.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <string_view>

#include "common/bytes.h"
#include "common/encoding/base64.h"
#include "common/encoding/hex.h"
#include "common/hashing/digest.h"
#include "common/strings/letter_case.h"
#include "common/strings/text.h"
#include "network/http/gate.h"

namespace barnabas::apps {
namespace {

constexpr std::size_t kCryptLength = 13;  // of which the first two letters are the salt

// The crypt(3) of early Unix. It uses seven bits of each of the first eight characters, which in Jetty are
// those of UTF-16.
std::string unix_crypt(std::string_view password, const std::string& salt) {
  std::string key;
  for (const char byte : password) {
    // A continuation byte of UTF-8 adds six bits to its character. The eighth bit keeps a zero from ending
    // the key.
    if ((byte & 0xC0) == 0x80 && !key.empty())
      key.back() = static_cast<char>(0x80 | (key.back() & 1) << 6 | (byte & 0x3F));
    else
      key += static_cast<char>(0x80 | byte);
  }
  std::array<char, kCryptLength + 1> hash{};
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  return DES_fcrypt(key.c_str(), salt.c_str(), hash.data()) != nullptr ? hash.data() : "";
#pragma GCC diagnostic pop
}

// Each byte is a number of four digits in base 36. After a U, it is that number's upper byte. Otherwise it is
// the mean of the number's two bytes, minus 127.
std::optional<std::string> without_obfuscation(std::string_view digits) {
  constexpr std::size_t kDigits = 4;
  std::string password;
  for (; !digits.empty(); digits.remove_prefix(kDigits)) {
    const bool is_upper_byte = digits.starts_with('U');
    if (is_upper_byte) digits.remove_prefix(1);
    std::uint32_t number = 0;
    if (digits.size() < kDigits ||
        std::from_chars(digits.data(), digits.data() + kDigits, number, 36).ptr != digits.data() + kDigits)
      return std::nullopt;
    password += static_cast<char>(is_upper_byte ? number / 256 : (number / 256 + number % 256) / 2 - 127);
  }
  return password;
}

bool is_password(const Password& wanted, std::string_view given) {
  if (wanted.form == Password::Form::kPlain) return http::equal_in_constant_time(wanted.text, given);
  if (wanted.form == Password::Form::kCrypt)
    return http::equal_in_constant_time(wanted.text, unix_crypt(given, wanted.text));
  const bool is_md5 = wanted.form == Password::Form::kMd5;
  return http::equal_in_constant_time(
      lower_case(wanted.text), is_md5 ? to_hex(md5(as_bytes(given))) : to_hex(sha256(as_bytes(given))));
}

}  // namespace

std::optional<Password> jetty_password(std::string_view text) {
  std::string rest(text.substr(text.find(':') + 1));
  if (text.starts_with("MD:")) return std::nullopt;
  if (text.starts_with("MD5:")) return Password{Password::Form::kMd5, rest};
  if (text.starts_with("CRYPT:")) {
    if (rest.size() != kCryptLength) return std::nullopt;
    // The salt is the start of the user's name. Jetty takes a character that crypt(3) lacks for a dot.
    const auto is_foreign = [](unsigned char letter) { return std::isalnum(letter) == 0 && letter != '/'; };
    std::replace_if(rest.begin(), rest.begin() + 2, is_foreign, '.');
    return Password{Password::Form::kCrypt, rest};
  }
  const auto plain = text.starts_with("OBF:") ? without_obfuscation(rest) : std::string(text);
  return plain ? std::optional(Password{.text = *plain}) : std::nullopt;
}

Result<http::User, http::Response> user_of(const Passwords& passwords, const std::string& authorization) {
  constexpr std::string_view kBasic = "basic ";
  const auto decoded = lower_case(authorization).starts_with(kBasic)
                           ? base64_decode(trim(authorization.substr(kBasic.size())), Base64::kStandard)
                           : std::nullopt;
  const std::string_view login = decoded ? as_text(*decoded) : "";
  const auto user = passwords.find(login.substr(0, login.find(':')));
  if (login.contains(':') && user != passwords.end() &&
      is_password(user->second, login.substr(login.find(':') + 1)))
    return http::User{"User:" + user->first};
  return unexpected(login_request());
}

http::Response login_request() {
  http::Response refusal =
      http::error_response(401, "This request needs the name and the password of a user.");
  refusal.headers.emplace_back("WWW-Authenticate", R"(Basic realm="Barnabas", charset="UTF-8")");
  return refusal;
}

}  // namespace barnabas::apps
