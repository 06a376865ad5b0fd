#include "security/oauth/token_source.h"

#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include "common/base64.h"
#include "common/json.h"
#include "common/logging.h"
#include "common/text.h"
#include "network/http/urls.h"
#include "security/oauth/document.h"
#include "security/oauth/json.h"
#include "security/oauth/token.h"
#include "security/renewed.h"

namespace barnabas::security {
namespace {

const Logger token_logger("security.TokenSource");

constexpr std::int64_t kDefaultSeconds = 300;  // if the provider does not say how long a token lasts

using IssuedToken = Issued<std::string>;

Result<IssuedToken, std::string> ask_for_token(const http::ClientRequest& request) {
  const auto document = read_document(request);
  if (!document) return unexpected(concat("cannot get a token: ", document.error()));
  const Json json = json::parse_or_null(*document);
  IssuedToken token;
  if (json.is_object()) token.secret = json_text(json, "access_token");
  if (token.secret.empty())
    return unexpected(std::string("the identity provider's answer has no access_token"));
  const auto lasts = json.find("expires_in");
  const std::chrono::seconds seconds(lasts != json.end() && lasts->is_number_unsigned()
                                         ? static_cast<std::int64_t>(lasts->get<std::uint32_t>())
                                         : kDefaultSeconds);
  token.ends_at = std::chrono::steady_clock::now() + seconds;
  token.renew_at = token.ends_at - seconds / 5;
  return token;
}

BeginLogin logins_with(GetToken get, Extensions extensions) {
  return [get = std::move(get), extensions = std::move(extensions)](const std::string&, LoginBegun done) {
    done(oauthbearer_client(get, extensions));
  };
}

// The options whose names begin with `prefix`, without it.
std::map<std::string, std::string> options_with(const JaasEntry& entry, std::string_view prefix) {
  std::map<std::string, std::string> found;
  for (const auto& [name, value] : entry.options)
    if (name.starts_with(prefix)) found[name.substr(prefix.size())] = value;
  return found;
}

Result<BeginLogin, std::string> from_provider(http::ClientRequest request, Extensions extensions,
                                              const SettingLookup& settings, const JaasEntry& entry) {
  const auto setting = [&](std::string_view name, std::string_view option) {
    const std::string value = setting_or(settings, name);
    return value.empty() ? entry.option(option) : value;
  };
  const std::string id = setting("sasl.oauthbearer.client.credentials.client.id", "clientId");
  const std::string secret = setting("sasl.oauthbearer.client.credentials.client.secret", "clientSecret");
  const std::string scope = setting("sasl.oauthbearer.scope", "scope");
  if (id.empty()) return unexpected(std::string("sasl.oauthbearer.client.credentials.client.id is not set"));
  request.method = "POST";
  request.body = "grant_type=client_credentials";
  if (!scope.empty()) request.body += concat("&scope=", http::percent_encode(scope));
  request.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
  request.headers.emplace_back(
      "Authorization", concat("Basic ", base64_encode(as_bytes(concat(id, ":", secret)), Base64::kStandard)));
  auto first = ask_for_token(request);
  if (!first) return unexpected(std::move(first.error()));
  const auto ask = [request = std::move(request)] {
    auto token = ask_for_token(request);
    if (!token) token_logger.warn(token.error());
    return token;
  };
  const auto tokens = std::make_shared<Renewed<std::string>>(ask, std::move(*first));
  return BeginLogin([tokens, extensions = std::move(extensions)](const std::string&, LoginBegun done) {
    tokens->get([extensions, done = std::move(done)](const Result<std::string, std::string>& token) mutable {
      if (!token) return done(unexpected(token.error()));
      done(oauthbearer_client([token] { return token; }, extensions));
    });
  });
}

std::int64_t now_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

Result<BeginLogin, std::string> unsecured(const JaasEntry& entry, Extensions extensions) {
  constexpr std::string_view kClaim = "unsecuredLoginStringClaim_";
  const auto claims = options_with(entry, kClaim);
  if (claims.empty())
    return unexpected(concat("a login with OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url, or ",
                             kClaim, "sub=\"USER\" in the JAAS entry"));
  const std::int64_t seconds =
      parse_number<std::int64_t>(entry.option("unsecuredLoginLifetimeSeconds")).value_or(3600);
  return logins_with([claims, seconds] { return make_unsecured(claims, now_ms(), seconds * 1000); },
                     std::move(extensions));
}

}  // namespace

Result<BeginLogin, std::string> oauthbearer_logins(const SettingLookup& settings, const JaasEntry& entry) {
  const std::string url = setting_or(settings, "sasl.oauthbearer.token.endpoint.url");
  Extensions extensions = options_with(entry, url.empty() ? "unsecuredLoginExtension_" : "extension_");
  for (const auto& [name, value] : extensions)
    if (name == "auth" || !is_extension(name, value))
      return unexpected(concat("the extension ", name, " in the JAAS entry is invalid"));
  if (url.empty()) return unsecured(entry, std::move(extensions));
  auto request = request_to_provider(url, settings, entry);
  if (!request) return unexpected(std::move(request.error()));
  if (!http::path_of_file_url(url))
    return from_provider(std::move(*request), std::move(extensions), settings, entry);
  const auto read = [file = std::move(*request)]() -> Result<std::string, std::string> {
    const auto text = read_document(file);
    if (!text) return unexpected(text.error());
    return std::string(trim(*text));
  };
  return logins_with(read, std::move(extensions));
}

}  // namespace barnabas::security
