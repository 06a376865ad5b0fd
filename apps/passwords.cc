#include "apps/passwords.h"

#include <string_view>

#include "common/base64.h"
#include "common/bytes.h"
#include "common/digest.h"
#include "common/hex.h"
#include "common/letter_case.h"
#include "common/text.h"
#include "network/http/gate.h"

namespace barnabas::apps {
namespace {

bool is_password(const Password& wanted, std::string_view given) {
  if (wanted.form == Password::Form::kPlain) return http::equal_in_constant_time(wanted.text, given);
  const bool is_md5 = wanted.form == Password::Form::kMd5;
  return http::equal_in_constant_time(
      lower_case(wanted.text), is_md5 ? to_hex(md5(as_bytes(given))) : to_hex(sha256(as_bytes(given))));
}

}  // namespace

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
