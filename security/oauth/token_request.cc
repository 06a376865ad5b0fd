#include "security/oauth/token_request.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "common/clock.h"
#include "common/encoding/base64.h"
#include "network/http/urls.h"
#include "security/oauth/assertion.h"
#include "security/oauth/json.h"
#include "security/oauth/token.h"
#include "security/oauth/typed_settings.h"

namespace barnabas::security {
namespace {

using IssuedToken = Result<Issued<std::string>, std::string>;

struct TokenRequest {
  http::ClientRequest http;
  MakeAssertion assertion = {};  // completes the body; may be empty
  std::chrono::milliseconds first_pause{0};
  std::chrono::milliseconds total_timeout{0};  // for all attempts
};

// As Java's URLEncoder does it.
std::string form_encoded(std::string_view text) {
  std::string encoded;
  for (const char letter : text) {
    encoded += letter == ' '   ? "+"
               : letter == '*' ? "*"
               : letter == '~' ? "%7E"
                               : http::percent_encode({&letter, 1});
  }
  return encoded;
}

bool is_final_status(int status) {
  return (status >= 400 && status <= 415 && status != 408) || status == 501 || status == 505;
}

// The earlier of the token's own end and the one in the provider's answer.
std::chrono::milliseconds lifetime_of(const std::string& token, const Json& answer) {
  constexpr std::int64_t kUnknownMs = 30'000, kMaxMs = 86'400'000;
  std::optional<std::int64_t> left_ms;
  if (const Json* given = json::member(answer, "expires_in")) {
    // Some providers send the number as a text.
    const auto seconds =
        given->is_string() ? parse_number<double>(given->get<std::string>()) : json::number_of(*given);
    if (seconds && *seconds >= 0) left_ms = static_cast<std::int64_t>(std::min(*seconds, 1e9) * 1000);
  }
  if (const auto end_ms = expiration_ms(token))
    left_ms = std::min(left_ms.value_or(kMaxMs), *end_ms - SystemClock().wall_ms());
  return std::chrono::milliseconds(std::clamp<std::int64_t>(left_ms.value_or(kUnknownMs), 0, kMaxMs));
}

IssuedToken token_in(std::string_view body, std::chrono::steady_clock::time_point asked_at) {
  const Json answer = json::parse_or_null(body);
  for (const char* name : {"access_token", "id_token"}) {
    std::string token(trim(json_text(answer, name)));
    if (token.empty()) continue;
    const std::chrono::milliseconds left = lifetime_of(token, answer);
    // The last part of the lifetime is left for the login itself.
    return Issued<std::string>{std::move(token), asked_at + left * 4 / 5, asked_at + left * 19 / 20};
  }
  return unexpected(std::string("the identity provider's answer has no access_token"));
}

// With the error code of RFC 6749. The description is left out, since it may repeat a secret.
std::string refusal_in(const http::Response& response) {
  constexpr std::size_t kMaxCodeBytes = 60;
  const std::string code = json_text(json::parse_or_null(response.body), "error").substr(0, kMaxCodeBytes);
  return concat("the identity provider answers with status ", response.status, code.empty() ? "" : ", ",
                code);
}

IssuedToken ask_for_token(const TokenRequest& request) {
  using Steady = std::chrono::steady_clock;
  const Steady::time_point deadline = Steady::now() + request.total_timeout;
  for (auto pause = std::max(request.first_pause, std::chrono::milliseconds(1));; pause *= 2) {
    http::ClientRequest attempt = request.http;
    if (request.assertion) {
      // Each attempt has its own, since a provider may accept an assertion only once.
      const auto assertion = request.assertion();
      if (!assertion) return unexpected(concat("cannot get a token: ", assertion.error()));
      attempt.body += form_encoded(*assertion);
    }
    const Steady::time_point asked_at = Steady::now();
    const auto response = http::fetch(std::move(attempt));
    if (response && (response->status == 200 || response->status == 201) && !response->body.empty())
      return token_in(response->body, asked_at);
    const Steady::duration left = deadline - Steady::now();
    if ((response && is_final_status(response->status)) || left <= Steady::duration::zero())
      return unexpected(concat("cannot get a token: ", response ? refusal_in(*response) : response.error()));
    std::this_thread::sleep_for(std::min<Steady::duration>(pause, left));
  }
}

// Sets the body, and the header Authorization or the assertion. Returns an error or an empty string.
std::string set_grant(TokenRequest& request, TypedSettings& given, const JaasEntry& entry) {
  const auto setting = [&](std::string_view name, std::string_view option) {
    const std::string value = given.text(concat("sasl.oauthbearer.", name));
    return value.empty() ? std::string(trim(entry.option(option))) : value;
  };
  const std::string id = setting("client.credentials.client.id", "clientId");
  const std::string secret = setting("client.credentials.client.secret", "clientSecret");
  std::string scope = setting("scope", "scope");
  const bool encodes = given.flag("sasl.oauthbearer.header.urlencode");
  const bool is_bearer = given.text(kRetrieverSetting).ends_with(".JwtBearerJwtRetriever");
  const auto has = [&](std::string_view name) { return !setting(concat("assertion.", name), {}).empty(); };
  const bool asserts =
      is_bearer || has("file") || has("claim.iss") || (secret.empty() && has("private.key.file"));

  std::string& body = request.http.body;
  body = concat("grant_type=", is_bearer ? form_encoded("urn:ietf:params:oauth:grant-type:jwt-bearer")
                                         : "client_credentials");
  // Java sends the scope beside a secret as it is written, so it may have escapes and further fields.
  if (asserts || encodes) scope = form_encoded(scope);
  std::ranges::replace(scope, ' ', '+');
  if (!scope.empty()) body += concat("&scope=", scope);
  if (!asserts) {
    if (id.empty()) return "sasl.oauthbearer.client.credentials.client.id is not set";
    const std::string login =
        encodes ? concat(form_encoded(id), ":", form_encoded(secret)) : concat(id, ":", secret);
    request.http.headers.emplace_back("Authorization",
                                      concat("Basic ", base64_encode(as_bytes(login), Base64::kStandard)));
    return {};
  }
  auto assertion = read_assertions(given.find);
  if (!assertion) return std::move(assertion.error());
  request.assertion = std::move(*assertion);
  if (!is_bearer && !id.empty()) body += concat("&client_id=", form_encoded(id));
  body += is_bearer ? "&assertion="
                    : concat("&client_assertion_type=",
                             form_encoded("urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
                             "&client_assertion=");
  return {};
}

}  // namespace

Result<Renewed<std::string>::Ask, std::string> token_requests(http::ClientRequest request,
                                                              const SettingLookup& settings,
                                                              const JaasEntry& entry) {
  using std::chrono::milliseconds;
  TypedSettings given{settings};
  request.method = "POST";
  request.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
  request.headers.emplace_back("Cache-Control", "no-cache");
  // The HTTP client has one time limit. In Java, 0 is no limit.
  request.timeout = {};
  for (const char* name : {"sasl.login.connect.timeout.ms", "sasl.login.read.timeout.ms"}) {
    const std::int64_t limit_ms = given.number(name, 5000);
    request.timeout += milliseconds(limit_ms > 0 ? limit_ms : 60'000);
  }
  TokenRequest made{.http = std::move(request),
                    .first_pause = milliseconds(given.number("sasl.login.retry.backoff.ms", 100)),
                    .total_timeout = milliseconds(given.number("sasl.login.retry.backoff.max.ms", 10'000))};
  if (std::string error = set_grant(made, given, entry); !error.empty()) return unexpected(std::move(error));
  if (!given.error.empty()) return unexpected(given.error);
  return [made = std::move(made)] { return ask_for_token(made); };
}

}  // namespace barnabas::security
